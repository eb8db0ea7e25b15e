// What the chat rooms and the shared state of a random run work with.

import { GossipError } from "../../base/core/errors.js";
import type { Random } from "../../base/core/random.js";
import type { Violate } from "../../simulator/checkers/violation.js";
import type { SimPeer } from "../../simulator/world/sim-peer.js";
import type { Simulator } from "../../simulator/world/simulator.js";

export interface WorkloadContext {
  readonly sim: Simulator;
  readonly random: Random;
  readonly violate: Violate;
  /** Takes a random time. */
  work(): Promise<void>;
  /** Begins a wait. The result ends it, and names the others that the caller listed as live throughout. */
  audienceOf(caller: SimPeer): () => SimPeer[];
}

/** False if the process has ended, or a member is out of reach. */
export async function succeeds(call: () => Promise<unknown>): Promise<boolean> {
  try {
    await call();
    return true;
  } catch (error) {
    if (error instanceof GossipError) return false;
    throw error;
  }
}
