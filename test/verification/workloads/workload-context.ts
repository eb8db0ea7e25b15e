// The context that the chat-room and shared-state workloads share in a randomized simulation.

import { GossipError } from "../../../src/base/core/errors.js";
import type { Random } from "../../../src/base/core/random.js";
import type { Violate } from "../../../src/simulator/checkers/violation.js";
import type { SimPeer } from "../../../src/simulator/world/sim-peer.js";
import type { Simulator } from "../../../src/simulator/world/simulator.js";

export interface WorkloadContext {
  readonly sim: Simulator;
  readonly random: Random;
  readonly violate: Violate;
  /** Resolves after a random delay, to simulate application work. */
  work(): Promise<void>;
  /**
   * Starts tracking the caller's member list. The returned function stops tracking, and returns the other members that
   * the caller listed as live for the whole period.
   */
  audienceOf(caller: SimPeer): () => SimPeer[];
}

/**
 * Runs `call`, and returns whether it succeeded. A `GossipError` gives false, because such errors are expected when the
 * process has stopped or a member is unreachable.
 */
export async function succeeds(call: () => Promise<unknown>): Promise<boolean> {
  try {
    await call();
    return true;
  } catch (error) {
    if (error instanceof GossipError) return false;
    throw error;
  }
}
