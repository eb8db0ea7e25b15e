// `npm run bench:guard -- [--with HEAD^] [--runs 3] [--peers 100] [--write]`: the work of `bench:peers`, by this
// checkout and by another commit in turns. It fails where a median here is worse by more than the tolerance.

import { parseArgs } from "node:util";
import { buildRevision, ROOT } from "../scripts/revision.js";
import { median } from "./costs/fit.js";
import { importFigures } from "./install/measure.js";
import { buildHosts, oursIn } from "./peers/contenders.js";
import { canMakeNamespaces } from "./peers/namespace.js";
import { type Findings, measureContender } from "./peers/work.js";
import { describeMachine, markdownTable, writeSection } from "./section.js";

const TOLERANCE = 1.15;

type Run = Findings & { readonly importMs: number };

const FIGURES: readonly (readonly [keyof Run, string])[] = [
  ["joinS", "all joined, s"],
  ["updateS", "an update seen by all, s"],
  ["crashS", "a crash seen by all, s"],
  ["cpuMsPerS", "CPU of a peer at rest, ms a second"],
  ["bytesPerS", "bytes of a peer at rest, a second"],
  ["residentMb", "memory, MiB"],
  ["importMs", "import, ms"],
];

const { values } = parseArgs({
  options: {
    with: { type: "string", default: "HEAD^" },
    runs: { type: "string", default: "3" },
    peers: { type: "string", default: "100" },
    write: { type: "boolean", default: false },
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
    const ratio = median(ours) / median(theirs);
    return { ratio, cells: [what, shown(theirs), shown(ours), ratio.toFixed(2)] };
  },
);
const command = `npm run bench:guard -- --with ${values.with} --runs ${values.runs} --peers ${values.peers}`;
const table = markdownTable(
  ["median (range)", other.name, "this", "ratio"],
  compared.map(({ cells }) => cells),
);
const lines = [`\`${command}\`; ${describeMachine()}.`, "", ...table];
console.log(lines.join("\n"));
if (values.write) await writeSection("guard", lines);
process.exit(compared.every(({ ratio }) => ratio <= TOLERANCE) ? 0 : 1);

async function measure(checkout: string): Promise<Run> {
  const extent = { peers: Number(values.peers), stops: 0 };
  const findings = await measureContender(oursIn(checkout), extent, hasNamespaces);
  return { ...findings, ...importFigures(checkout, "gossip") };
}

/** What did not happen in time counts as endless. */
function samplesOf(runs: readonly Run[], key: keyof Run): number[] {
  return runs.flatMap((run) => run[key]).map((figure) => figure ?? Number.POSITIVE_INFINITY);
}

function shown(samples: readonly number[]): string {
  const figures = [median(samples), Math.min(...samples), Math.max(...samples)];
  const [middle, least, most] = figures.map((figure) => Number(figure.toPrecision(3)));
  return `${middle} (${least}–${most})`;
}
