// Membership beside memberlist, with the same work for all.
//
//   --runs 3           how often each contender runs at each size
//   --peers 100        the cluster sizes, separated by commas
//   --contender NAME   only this contender; can be repeated
//   --stops 1          how often some members are paused; 0 saves 20 s a cluster
//
// A crash closes the member's port. A host that vanishes sends nothing more, and its packets are dropped.
// Byte counts and vanished hosts need root, iproute2 and nftables.

import { parseArgs } from "node:util";
import { type Progress, startProgress } from "../src/agent/cli/output/progress.js";
import { buildHosts, CONTENDERS, type Contender, versions } from "./peers/contenders.js";
import { type Results, sizeTables } from "./peers/tables.js";
import { type Findings, measureContender } from "./peers/work.js";
import { canMakeNamespaces } from "./support/namespace.js";
import { printTable } from "./support/report.js";

const DEFAULT_RUNS = 3;
const DEFAULT_STOPS = 1;
const DEFAULT_PEERS = 100;

interface Flags {
  readonly runs: number;
  readonly sizes: readonly number[];
  readonly stops: number;
  readonly contenders: readonly Contender[];
}

/** One contender at one cluster size. */
interface Session {
  readonly contender: Contender;
  readonly peers: number;
  readonly stops: number;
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
  const results = await runAll(plan({ ...flags, contenders }), hasNamespaces);
  for (const { title, head, rows } of sizeTables(results, contenders)) {
    console.log(`\n${title}\n`);
    printTable(head, rows);
  }
}

/** The contenders alternate, so that other load on the machine affects all of them alike. */
function plan({ runs, sizes, stops, contenders }: Flags): Session[] {
  const run = sizes.flatMap((peers) =>
    contenders.map((contender) => ({ contender, peers, stops })),
  );
  return Array.from({ length: runs }, () => run).flat();
}

function parseFlags(): Flags | undefined {
  const { values } = parseArgs({
    options: {
      runs: { type: "string", default: String(DEFAULT_RUNS) },
      peers: { type: "string", default: String(DEFAULT_PEERS) },
      stops: { type: "string", default: String(DEFAULT_STOPS) },
      contender: { type: "string", multiple: true },
    },
  });
  const sizes = values.peers.split(",").map(Number);
  const runs = Number(values.runs);
  const stops = Number(values.stops);
  const names = values.contender;
  const unknown = names?.find((name) => !CONTENDERS.some((contender) => contender.name === name));
  const areCounts = [runs, stops + 1, ...sizes].every(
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
  return { runs, sizes, stops, contenders };
}

function isThere(contender: Contender): boolean {
  const missing = contender.missing();
  if (missing !== undefined) console.log(`Without ${contender.title}: it needs ${missing}`);
  return missing === undefined;
}

async function runAll(sessions: readonly Session[], hasNamespaces: boolean): Promise<Results> {
  const results: Results = new Map();
  const progress = startProgress("clusters");
  for (const [done, session] of sessions.entries()) {
    progress.update(done, sessions.length);
    const findings = await measureContender(session.contender, session, hasNamespaces);
    tell(progress, session, findings);
    const bySize = results.get(session.peers) ?? new Map<string, Findings[]>();
    results.set(session.peers, bySize);
    const { name } = session.contender;
    bySize.set(name, [...(bySize.get(name) ?? []), findings]);
  }
  progress.stop();
  return results;
}

function tell(progress: Progress, { contender, peers }: Session, findings: Findings): void {
  const figures = JSON.stringify(findings, (_, value: unknown) =>
    typeof value === "number" ? Number(value.toPrecision(3)) : value,
  );
  progress.print(`${contender.title}, ${peers} peers: ${figures}`);
}

await main();
process.exit();
