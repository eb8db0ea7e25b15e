// A store with three holders and one caller, beside Redis. Values have 200 bytes. Needs redis-server.
//   --only rates,cached,builds,journal,memory,stalls,scans,idle,many   these run by default
//          flood    three replicas with small heaps, through a deploy and a kill -9; fails if a session is lost
//          agents   three agents hold the stores of examples/shop; then an import and an export
//   --batches 10000   of `flood`; each has 500 new rate-limit keys and 200 kB of cache writes
//   --keys 1000000    of `agents`, with values of 100 bytes
//   --with a8614dc1   the other revision of `builds` and `idle`, or a folder with a build; by default release 0.4.0

import { parseArgs } from "node:util";
import { agentFigures } from "./store/agents.js";
import { floodFigures } from "./store/flood.js";
import { idleFigures } from "./store/idle.js";
import { journalFigures } from "./store/journal.js";
import { manyFigures } from "./store/many.js";
import { memoryFigures } from "./store/memory.js";
import { buildFigures, cachedFigures, rateFigures } from "./store/rates.js";
import { scanFigures } from "./store/scans.js";
import { stallFigures } from "./store/stalls.js";
import { type Parts, printParts } from "./support/report.js";

const PARTS: Parts = {
  rates: async () => ({ "100,000 keys, 64 calls in flight": await rateFigures() }),
  cached: async () => ({ "1,000 keys, 64 calls in flight": await cachedFigures() }),
  builds: async () => ({ [`beside ${flags.with}`]: await buildFigures(flags.with) }),
  journal: async () => ({
    "a journal of 50,000 entries": await journalFigures(50_000),
    "of 500,000": await journalFigures(500_000),
  }),
  memory: async () => ({ "500,000 entries of mixed sizes": await memoryFigures() }),
  stalls: async () => ({ "three holders": await stallFigures() }),
  scans: async () => ({
    "longest stall among a million keys, one holder": await scanFigures(1, false),
    "two holders with journals": await scanFigures(2, true),
  }),
  idle: async () => ({
    [`three idle processes, beside ${flags.with}`]: await idleFigures(flags.with),
  }),
  many: async () => ({ "one more store, three holders": await manyFigures() }),
  flood: async () => ({ "three replicas": await floodFigures(Number(flags.batches)) }),
  agents: () => agentFigures(Number(flags.keys)),
};

const { values: flags } = parseArgs({
  options: {
    only: { type: "string", default: "rates,cached,builds,journal,memory,stalls,scans,idle,many" },
    with: { type: "string", default: "a8614dc1" },
    batches: { type: "string", default: "10000" },
    keys: { type: "string", default: "1000000" },
  },
});
await printParts(PARTS, flags.only);
