// Checks that this library's peers, whichever protocol they speak, have not corrupted the state of a simulated peer of
// the legacy Go program (an "original").

import type { SimOriginal } from "../world/original.js";
import type { Simulator } from "../world/simulator.js";

/**
 * Yields a description of each corruption in a simulated legacy Go peer (`original`). It is corrupted if it has adopted
 * another peer's record as its own, or lists an address at which no process ever ran.
 */
export function* harmDone(sim: Simulator, original: SimOriginal): Generator<string> {
  const { address, name, ownRecord } = original;
  if (ownRecord !== undefined && ownRecord.name !== name) {
    yield `${address} took "${ownRecord.name}" for its own name, which is "${name}"`;
  }
  for (const listed of original.listed()) {
    if (sim.processAt(listed) === undefined) yield `${address} lists ${listed}, which is a ghost`;
  }
}
