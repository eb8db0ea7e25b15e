// The work of the `peers` suite and one case of `messages`, by this checkout and another build.
// As root, both clusters run at the same time. All else runs in short turns.
// It fails if a median of this checkout is more than 15 % worse.
//
//   --with HEAD^   a revision, or a folder with a build; gossip shows how well two equal builds agree
//   --runs 3   --peers 100

import { execFileSync } from "node:child_process";
import { parseArgs } from "node:util";
import { ROOT } from "../scripts/revision.js";
import { median } from "../src/verification/experiments/statistics.js";
import { importFigures } from "./install/measure.js";
import { buildHosts, type Contender, oursIn } from "./peers/contenders.js";
import { type Findings, measureContender } from "./peers/work.js";
import { checkoutOf, importBuilt } from "./support/builds.js";
import { canMakeNamespaces } from "./support/namespace.js";
import { printTable } from "./support/report.js";
import { inTurns } from "./support/turns.js";

const TOLERANCE = 1.15;
/** With only a few, the medians of two equal builds differ by more than the tolerance. */
const SAMPLES = { updates: 20, crashes: 10, vanishes: 0 };

type Run = Findings & { readonly importMs: number[]; readonly messageUs: number };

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
const other = await checkoutOf(values.with);
const hasTopics = "topic" in (await importBuilt(other)).Peer.prototype;
const hasNamespaces = canMakeNamespaces();
buildHosts([]);
const [before, after]: [Run[], Run[]] = [[], []];
for (let run = 0; run < Number(values.runs); run += 1) {
  const findings = await measureClusters();
  const imports = await inTurns([other, ROOT], 2, (each) => importFigures(each, "gossip").importMs);
  const messagesUs = measureMessagesUs();
  for (const [index, runs] of [before, after].entries())
    runs.push({ ...findings[index], importMs: imports[index], messageUs: messagesUs[index] });
}
const compared = FIGURES.filter(([key]) => hasNamespaces || key !== "bytesPerS").map(
  ([key, what]) => {
    const [theirs, ours] = [samplesOf(before, key), samplesOf(after, key)];
    const ratio = Number(median(ours)) / Number(median(theirs));
    return { ratio, cells: [what, shown(theirs), shown(ours), ratio.toFixed(2)] };
  },
);
printTable(
  ["median (range)", values.with, "this", "ratio"],
  compared.map(({ cells }) => cells),
);
process.exit(compared.every(({ ratio }) => ratio <= TOLERANCE) ? 0 : 1);

/** Without namespaces, the two would need the same ports. */
async function measureClusters(): Promise<Findings[]> {
  const contenders = [oursIn(other), oursIn(ROOT)];
  const extent = { peers: Number(values.peers), stops: 0, samples: SAMPLES };
  const measure = (each: Contender) => measureContender(each, extent, hasNamespaces);
  if (hasNamespaces) return await Promise.all(contenders.map(measure));
  return (await inTurns(contenders, 1, measure)).flat();
}

/** The inverse of the messages a second, so that less is better, as in every other row. */
function measureMessagesUs(): number[] {
  const flags = "--only topics --processes 3 --values bytes --messages 50000".split(" ");
  const argv = ["--import", "tsx", `${ROOT}/bench/messages.ts`, ...flags];
  const systems = hasTopics ? `gossip,gossip@${other}` : "gossip";
  const table = execFileSync(process.execPath, [...argv, "--systems", systems]).toString();
  const [, ours = "", theirs = "0"] = /bytes \| ([\d,]+) \|(?: ([\d,]+))?/.exec(table) ?? [];
  return [theirs, ours].map((perSecond) => 1e6 / Number(perSecond.replaceAll(",", "")));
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
