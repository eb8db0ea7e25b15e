// The times to detect a fault and to heal after an overload, in the simulator, beside 0.3.0 and 0.4.0.
//
//   --only detection,healing   --seeds 3
//   --with 3c2cf074,a8614dc1   the commits or built folders to compare with (`none` for no other)

import { parseArgs } from "node:util";
import { Simulator } from "gossip/simulator";
import { checkoutOf, importBuilt } from "./support/builds.js";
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
for (const name of values.with === "none" ? [] : values.with.split(",")) {
  const checkout = await checkoutOf(name);
  const built = await importBuilt<{ Simulator: SimulatorClass }>(checkout, "simulator/index.js");
  releases[name] = built.Simulator;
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
