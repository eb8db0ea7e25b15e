// How long a property is tried, and with which chance: as many runs as are given and always the same
// in `npm test`, for minutes and with another seed each time in `npm run fuzz`.

import fc from "fast-check";

const MAX_INT = 2 ** 31 - 1;
const { GOSSIP_FUZZ_SEED, GOSSIP_FUZZ_MINUTES } = process.env;

/** What everything drawn is drawn from. */
const FUZZ_SEED = Number(GOSSIP_FUZZ_SEED ?? 1);
/** For how long each property is tried; undefined for a number of runs. */
const FUZZ_MS =
  GOSSIP_FUZZ_MINUTES === undefined ? undefined : Number(GOSSIP_FUZZ_MINUTES) * 60_000;

/** How long a test of one property may take. */
export const FUZZ_BOUND_MS = (FUZZ_MS ?? 0) + 120_000;

/** The command that finds again what was found. */
const FUZZ_AGAIN = `repeat it with: npm run fuzz -- --seed ${FUZZ_SEED}${
  FUZZ_MS === undefined ? "" : ` --minutes ${FUZZ_MS / 60_000}`
}`;

/** Tries a property with all that is drawn; throws what was found, and how to find it again. */
export function tryOften<Drawn>(
  runs: number,
  drawn: fc.Arbitrary<Drawn>,
  holds: (drawn: Drawn) => void,
): void {
  fc.assert(fc.property(drawn, holds), parameters(runs));
}

/** The same for a simulation, which takes too long to shrink a failure. */
export function tryOftenAsync<Drawn>(
  runs: number,
  drawn: fc.Arbitrary<Drawn>,
  holds: (drawn: Drawn) => Promise<void>,
): Promise<void> {
  return fc.assert(fc.asyncProperty(drawn, holds), { ...parameters(runs), endOnFailure: true });
}

function parameters<Drawn>(runs: number): fc.Parameters<Drawn> {
  return {
    seed: FUZZ_SEED,
    numRuns: FUZZ_MS === undefined ? runs : MAX_INT,
    ...(FUZZ_MS === undefined ? {} : { interruptAfterTimeLimit: FUZZ_MS }),
    reporter: (details) => {
      if (!details.failed) return;
      throw new Error(`${fc.defaultReportMessage(details)}\n${FUZZ_AGAIN}`, {
        cause: details.errorInstance,
      });
    },
  };
}
