// The work of the `peers` suite and one case of `messages`, by this checkout and another commit in turns.
// It fails if a median of this checkout is more than 15 % worse.
//
//   --with HEAD^   --runs 3   --peers 100

import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { parseArgs } from "node:util";
import { buildRevision, ROOT } from "../scripts/revision.js";
import { median } from "../src/simulator/experiments/statistics.js";
import { importFigures } from "./install/measure.js";
import { buildHosts, oursIn } from "./peers/contenders.js";
import { type Findings, measureContender } from "./peers/work.js";
import { canMakeNamespaces } from "./support/namespace.js";
import { printTable } from "./support/report.js";

const TOLERANCE = 1.15;

type Run = Findings & { readonly importMs: number; readonly messageUs: number };

const FIGURES: readonly (readonly [keyof Run, string])[] = [
  ["joinS", "all joined, s"],
  ["updateS", "an update seen by all, s"],
  ["crashS", "a crash seen by all, s"],
  ["cpuMsPerS", "CPU of a peer at rest, ms a second"],
  ["bytesPerS", "bytes of a peer at rest, a second"],
  ["messageUs", "a message to 3 processes, µs"],
  ["residentMb", "memory, MiB"],
  ["importMs", "import, ms"],
];

const { values } = parseArgs({
  options: {
    with: { type: "string", default: "HEAD^" },
    runs: { type: "string", default: "3" },
    peers: { type: "string", default: "100" },
  },
});
const other = await buildRevision(values.with);
const hasNamespaces = canMakeNamespaces();
buildHosts([]);
const [before, after]: [Run[], Run[]] = [[], []];
for (let run = 0; run < Number(values.runs); run += 1) {
  before.push(await measure(other.source));
  after.push(await measure(ROOT));
}
const compared = FIGURES.filter(([key]) => hasNamespaces || key !== "bytesPerS").map(
  ([key, what]) => {
    const [theirs, ours] = [samplesOf(before, key), samplesOf(after, key)];
    const ratio = Number(median(ours)) / Number(median(theirs));
    return { ratio, cells: [what, shown(theirs), shown(ours), ratio.toFixed(2)] };
  },
);
printTable(
  ["median (range)", other.name, "this", "ratio"],
  compared.map(({ cells }) => cells),
);
process.exit(compared.every(({ ratio }) => ratio <= TOLERANCE) ? 0 : 1);

async function measure(checkout: string): Promise<Run> {
  const extent = { peers: Number(values.peers), stops: 0 };
  const findings = await measureContender(oursIn(checkout), extent, hasNamespaces);
  return { ...findings, ...importFigures(checkout, "gossip"), messageUs: messageUsOf(checkout) };
}

/** The inverse of the messages a second, so that less is better, as in every other row. */
function messageUsOf(checkout: string): number {
  if (!existsSync(`${checkout}/bench/messages.ts`)) return Number.POSITIVE_INFINITY;
  const flags = "--only topics --systems gossip --processes 3 --values bytes --rounds 1".split(" ");
  const argv = ["--import", "tsx", `${checkout}/bench/messages.ts`, ...flags];
  const table = execFileSync(process.execPath, argv, { encoding: "utf8" });
  const [, perSecond = ""] = /bytes\D+([\d,]+)/.exec(table) ?? [];
  return 1e6 / Number(perSecond.replaceAll(",", ""));
}

/** What did not happen in time counts as endless. */
function samplesOf(runs: readonly Run[], key: keyof Run): number[] {
  return runs.flatMap((run) => run[key]).map((figure) => figure ?? Number.POSITIVE_INFINITY);
}

function shown(samples: readonly number[]): string {
  const figures = [Number(median(samples)), Math.min(...samples), Math.max(...samples)];
  const [middle, least, most] = figures.map((figure) => Number(figure.toPrecision(3)));
  return `${middle} (${least}–${most})`;
}
