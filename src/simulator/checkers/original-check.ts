// Checks that our peers have not harmed a simulated original, whichever protocol they speak.

import type { SimOriginal } from "../world/original.js";
import type { Simulator } from "../world/simulator.js";

/** The harm done to an original: it adopted a foreign record as its own, or lists an address that never ran. */
export function* harmDone(sim: Simulator, original: SimOriginal): Generator<string> {
  const { address, name, ownRecord } = original;
  if (ownRecord !== undefined && ownRecord.name !== name) {
    yield `${address} took "${ownRecord.name}" for its own name, which is "${name}"`;
  }
  for (const listed of original.listed()) {
    if (sim.processAt(listed) === undefined) yield `${address} lists ${listed}, which is a ghost`;
  }
}
