// The times to detect a fault and to heal after an overload, in the simulator, beside 0.3.0 and 0.4.0.
//
//   --only detection,healing   --seeds 3
//   --with 3c2cf074,a8614dc1   the commits to compare with (`none` for no other)

import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { Simulator } from "gossip/simulator";
import { buildRevision } from "../scripts/revision.js";
import { type Figures, printParts } from "./support/report.js";
import type { Scenario, SimulatorClass } from "./sweep/cluster.js";
import { DETECTION } from "./sweep/detection.js";
import { HEALING } from "./sweep/healing.js";

const { values } = parseArgs({
  options: {
    only: { type: "string" },
    seeds: { type: "string", default: "3" },
    with: { type: "string", default: "3c2cf074,a8614dc1" },
  },
});
const releases: Record<string, SimulatorClass> = { "this checkout": Simulator };
for (const commit of values.with === "none" ? [] : values.with.split(",")) {
  const { name, source } = await buildRevision(commit);
  const entry = pathToFileURL(`${source}/dist/simulator/index.js`);
  releases[name] = (await import(entry.href)).Simulator;
}
await printParts({ detection: () => sweep(DETECTION), healing: () => sweep(HEALING) }, values.only);

/** Each figure is the mean over the seeds. */
async function sweep(scenarios: Record<string, Scenario>): Promise<Record<string, Figures>> {
  const seeds = Number(values.seeds);
  const columns: Record<string, Figures> = {};
  for (const [name, Release] of Object.entries(releases)) {
    const figures: Record<string, number> = {};
    for (const [title, measure] of Object.entries(scenarios)) {
      let sumS = 0;
      for (let seed = 1; seed <= seeds; seed += 1) sumS += await measure(Release, seed);
      figures[title] = sumS / seeds;
    }
    columns[`${name}, s`] = figures;
  }
  return columns;
}
