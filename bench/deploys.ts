// What a deploy costs a store, beside Redis and another revision.
//   --only surge,no-surge,in-place,registry   simulated
//          blue-green,kill-old,kill           real processes
//          paced                              real processes, beside redis-server and callers of three agents
//   --members 3,6   --seed 1   of the simulated deploys
//   --replicas 3,8             of `paced`
//   --megabytes 150            of the other real stores
//   --rounds 3                 of `paced`, `kill-old` and `kill`
//   --with a8614dc1            the other revision, or a folder with a build; by default release 0.4.0
//   --alone                    leaves it out

import { parseArgs } from "node:util";
import { ROOT } from "../scripts/revision.js";
import { pacedFigures } from "./deploys/paced.js";
import { blueGreenFigures, killFigures, killOldFigures } from "./deploys/real.js";
import { deployFigures, registryFigures, type Strategy } from "./deploys/simulated.js";
import { checkoutOf } from "./support/builds.js";
import { type Figures, medians, type Parts, printParts } from "./support/report.js";
import { inTurns } from "./support/turns.js";

const { values: flags } = parseArgs({
  options: {
    only: { type: "string" },
    members: { type: "string", default: "3,6" },
    seed: { type: "string", default: "1" },
    replicas: { type: "string", default: "3,8" },
    megabytes: { type: "string", default: "150" },
    rounds: { type: "string", default: "3" },
    with: { type: "string", default: "a8614dc1" },
    alone: { type: "boolean", default: false },
  },
});
const seed = Number(flags.seed);
const bytes = 1e6 * Number(flags.megabytes);
const builds = new Map([["this build", ROOT]]);
if (!flags.alone) builds.set(flags.with, await checkoutOf(flags.with));

/** The builds take turns, so that a slow moment of the machine hits them alike. */
async function ofEachBuild(
  title: string,
  measure: (root: string) => Promise<Figures>,
  rounds = 1,
): Promise<Record<string, Figures>> {
  const columns = Array.from(builds, ([name, root]) => ({ name, root, all: [] as Figures[] }));
  for (let round = 0; round < rounds; round += 1)
    for (const { root, all } of columns) all.push(await measure(root));
  return Object.fromEntries(columns.map(({ name, all }) => [`${title}, ${name}`, medians(all)]));
}

async function simulated(strategy: Strategy): Promise<Record<string, Figures>> {
  const columns: Record<string, Figures> = {};
  for (const size of flags.members.split(",").map(Number)) {
    const measure = (root: string): Promise<Figures> => deployFigures(root, strategy, size, seed);
    Object.assign(columns, await ofEachBuild(`${strategy} of ${size}`, measure));
  }
  return columns;
}

async function paced(): Promise<Record<string, Figures>> {
  const contenders = [
    { name: "Redis", root: ROOT, dataAt: "redis" },
    ...Array.from(builds, ([name, root]) => ({ name, root, dataAt: "replicas" })),
    { name: "callers of three agents", root: ROOT, dataAt: "agents" },
  ];
  const columns: Record<string, Figures> = {};
  for (const size of flags.replicas.split(",").map(Number)) {
    const all = await inTurns(contenders, Number(flags.rounds), (each) => pacedFigures(each, size));
    for (const [index, { name }] of contenders.entries())
      columns[`${size} replicas, ${name}`] = medians(all[index]);
  }
  return columns;
}

const PARTS: Parts = {
  surge: () => simulated("surge"),
  "no-surge": () => simulated("no-surge"),
  "in-place": () => simulated("in-place"),
  registry: () => ofEachBuild("40 empty stores", (root) => registryFigures(root, seed)),
  "blue-green": () => ofEachBuild("blue/green", (root) => blueGreenFigures(root, bytes)),
  "kill-old": () =>
    ofEachBuild("old ones killed", (root) => killOldFigures(root, bytes), Number(flags.rounds)),
  kill: () => ofEachBuild("kill -9", (root) => killFigures(root, bytes), Number(flags.rounds)),
  paced,
};

await printParts(PARTS, flags.only);
