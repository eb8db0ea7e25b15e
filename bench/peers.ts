// Membership beside memberlist and serf, with the same work for all.
//
//   --runs 3           the first run measures everything, later runs what the goals are about
//   --peers 10,50      other sizes; every contender then runs at each size, in every run
//   --contender NAME   only this contender; can be repeated
//   --stops 1          how often some members are paused; 0 saves 20 s a cluster
//
// A crash closes the member's port. A host that vanishes sends nothing more, and its packets are dropped.
// Byte counts and vanished hosts need root, iproute2 and nftables.

import { parseArgs } from "node:util";
import { type Progress, startProgress } from "../src/agent/cli/output/progress.js";
import { buildHosts, CONTENDERS, type Contender, versions } from "./peers/contenders.js";
import { plan, type Session, type Wanted } from "./peers/plan.js";
import { bareNodeMb } from "./peers/process-figures.js";
import { goalTable, type Report, sizeTables, type TextTable } from "./peers/tables.js";
import { type Findings, measureContender } from "./peers/work.js";
import { canMakeNamespaces } from "./support/namespace.js";
import { printTable } from "./support/report.js";

const DEFAULT_RUNS = 3;
const DEFAULT_STOPS = 1;
/** After so long no cluster is begun any more, so that a full run has an end. */
const LAST_START_MS = 35 * 60_000;

interface Flags extends Wanted {
  readonly contenders: readonly Contender[];
}

async function main(): Promise<void> {
  const flags = parseFlags();
  if (flags === undefined) return;
  const contenders = flags.contenders.filter(isThere);
  buildHosts(contenders);
  console.log(versions(contenders).join(", "));
  const hasNamespaces = canMakeNamespaces();
  if (!hasNamespaces)
    console.log("Without bytes and vanished hosts: only root can make namespaces.");
  const results = await runAll(plan(contenders, flags), hasNamespaces);
  const report: Report = { results, bareMb: bareNodeMb(), contenders };
  for (const table of [...sizeTables(report), goalTable(report)]) {
    print(table);
  }
}

function parseFlags(): Flags | undefined {
  const { values } = parseArgs({
    options: {
      runs: { type: "string", default: String(DEFAULT_RUNS) },
      peers: { type: "string" },
      stops: { type: "string", default: String(DEFAULT_STOPS) },
      contender: { type: "string", multiple: true },
    },
  });
  const peers = values.peers?.split(",").map(Number);
  const runs = Number(values.runs);
  const stops = Number(values.stops);
  const names = values.contender;
  const unknown = names?.find((name) => !CONTENDERS.some((contender) => contender.name === name));
  const areCounts = [runs, stops + 1, ...(peers ?? [])].every(
    (count) => Number.isInteger(count) && count > 0,
  );
  if (unknown !== undefined || !areCounts) {
    const known = CONTENDERS.map(({ name }) => name).join(", ");
    console.error(
      areCounts ? `--contender takes ${known}` : "--runs, --peers and --stops take counts",
    );
    process.exitCode = 2;
    return;
  }
  const contenders =
    names === undefined ? CONTENDERS : CONTENDERS.filter(({ name }) => names.includes(name));
  return { runs, peers, stops, contenders };
}

function isThere(contender: Contender): boolean {
  const missing = contender.missing();
  if (missing !== undefined) console.log(`Without ${contender.title}: it needs ${missing}`);
  return missing === undefined;
}

async function runAll(
  sessions: readonly Session[],
  hasNamespaces: boolean,
): Promise<Map<number, Map<string, Findings[]>>> {
  const results = new Map<number, Map<string, Findings[]>>();
  const progress = startProgress("clusters");
  const startedAtMs = performance.now();
  for (const [done, session] of sessions.entries()) {
    progress.update(done, sessions.length);
    if (performance.now() - startedAtMs > LAST_START_MS) {
      progress.print(`${session.contender.title}, ${session.peers} peers: left out, it is late`);
      continue;
    }
    const findings = await measureContender(session.contender, session, hasNamespaces);
    tell(progress, session, findings);
    const bySize = results.get(session.peers) ?? new Map<string, Findings[]>();
    results.set(session.peers, bySize);
    const { name } = session.contender;
    bySize.set(name, [...(bySize.get(name) ?? []), findings]);
  }
  progress.stop();
  return new Map(Array.from(results).sort(([a], [b]) => a - b));
}

function tell(progress: Progress, { contender, peers }: Session, findings: Findings): void {
  const figures = JSON.stringify(findings, (_, value: unknown) =>
    typeof value === "number" ? Number(value.toPrecision(3)) : value,
  );
  progress.print(`${contender.title}, ${peers} peers: ${figures}`);
}

function print({ title, head, rows }: TextTable): void {
  console.log(`\n${title}\n`);
  printTable(head, rows);
}

await main();
process.exit();
