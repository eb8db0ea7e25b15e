// Sets the random seed and the duration of the fuzz tests. By default, a test checks a fixed number of inputs from a
// fixed seed. `npm run fuzz` runs for minutes, with a new seed each time.

import * as fc from "fast-check";

const MAX_INT = 2 ** 31 - 1;
const { GOSSIP_FUZZ_SEED, GOSSIP_FUZZ_MINUTES } = process.env;

/** The seed of all generated inputs. */
const FUZZ_SEED = Number(GOSSIP_FUZZ_SEED ?? 1);
/** How long each property is tested. If undefined, each property gets a fixed number of runs instead. */
const FUZZ_MS =
  GOSSIP_FUZZ_MINUTES === undefined ? undefined : Number(GOSSIP_FUZZ_MINUTES) * 60_000;

/** The test timeout for one property. */
export const FUZZ_BOUND_MS = (FUZZ_MS ?? 0) + 120_000;

/** The hint that shows how to reproduce a failure. */
const FUZZ_AGAIN = `a property has failed: repeat it with npm run fuzz -- --seed ${FUZZ_SEED}${
  FUZZ_MS === undefined ? "" : ` --minutes ${FUZZ_MS / 60_000}`
}`;

/**
 * Checks a property against generated inputs. On failure, rejects with the counterexample and the command that
 * reproduces it.
 */
export async function checkProperty<Drawn>(
  runs: number,
  drawn: fc.Arbitrary<Drawn>,
  holds: (drawn: Drawn) => void | Promise<void>,
  more: fc.Parameters<[Drawn]> = {},
): Promise<void> {
  const length =
    FUZZ_MS === undefined
      ? { numRuns: runs }
      : { numRuns: MAX_INT, plugins: [fc.interruptAfterTimeLimit(FUZZ_MS)] };
  try {
    await fc.assert(fc.property(drawn, holds), { seed: FUZZ_SEED, ...length, ...more });
  } catch (error) {
    throw new Error(FUZZ_AGAIN, { cause: error });
  }
}

/** Like `checkProperty`, but does not shrink a failure, because that would take too long. */
export function checkSlowProperty(runs: number, drawn, holds): Promise<void> {
  return checkProperty(runs, drawn, holds, { endOnFailure: true });
}
