// `npm run coverage -- RUNS` runs this many random simulations under c8, which lists the lines that none reached.

import { tryRandom } from "../test/verification/random-run.js";

const runs = Number(process.argv[2] ?? 100);
for (let seed = 1; seed <= runs; seed += 1) await tryRandom({ seed, hasStoreRun: true });
