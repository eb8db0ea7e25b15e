// A store with three holders and one caller, beside Redis and release 0.3.0. Values have 200 bytes. Needs redis-server.
//   --only rates,rebuild,journal,memory,stalls

import { parseArgs } from "node:util";
import { olderRelease } from "./store/cluster.js";
import { journalFigures } from "./store/journal.js";
import { memoryFigures } from "./store/memory.js";
import { rateFigures, rebuildFigures } from "./store/rates.js";
import { stallFigures } from "./store/stalls.js";
import { type Figures, printColumns } from "./support/report.js";

const PARTS: Record<string, () => Promise<Record<string, Figures>>> = {
  rates: async () => ({ "100,000 keys, 64 calls in flight": await rateFigures() }),
  rebuild: async () => ({
    "a million keys": await rebuildFigures(),
    "release 0.3.0": await rebuildFigures(await olderRelease()),
  }),
  journal: async () => ({
    "a journal of 50,000 entries": await journalFigures(50_000),
    "of 500,000": await journalFigures(500_000),
  }),
  memory: async () => ({ "500,000 entries of mixed sizes": await memoryFigures() }),
  stalls: async () => ({ "three holders": await stallFigures() }),
};

const all = Object.keys(PARTS).join();
const { values: flags } = parseArgs({ options: { only: { type: "string", default: all } } });
for (const name of flags.only.split(",")) {
  const measure = PARTS[name];
  if (measure === undefined) throw new Error(`there is no part ${name}: give some of ${all}`);
  printColumns(await measure());
}
