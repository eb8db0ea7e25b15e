// Sets the random seed and the duration of the fuzz tests. By default, a test checks a fixed number of inputs from a
// fixed seed. `npm run fuzz` runs for minutes, with a new seed each time.

import fc from "fast-check";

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
const FUZZ_AGAIN = `repeat it with: npm run fuzz -- --seed ${FUZZ_SEED}${
  FUZZ_MS === undefined ? "" : ` --minutes ${FUZZ_MS / 60_000}`
}`;

/**
 * Checks a property against generated inputs. On failure, throws the counterexample and the command that reproduces it.
 */
export function checkProperty<Drawn>(
  runs: number,
  drawn: fc.Arbitrary<Drawn>,
  holds: (drawn: Drawn) => void,
): void {
  fc.assert(fc.property(drawn, holds), parameters(runs));
}

/** Like `checkProperty`, but for asynchronous simulations. Failures are not shrunk, because that would take too long. */
export function checkPropertyAsync<Drawn>(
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
