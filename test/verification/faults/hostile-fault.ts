// The fault that turns a member hostile: it sends well-formed but false frames until its process is restarted as an
// honest member.

import { randomIndex } from "../../../src/base/core/random.js";
import { forkRandom } from "../../../src/simulator/world/random.js";
import { deceive, drawDeceits } from "./deceits.js";
import { type FaultKindSpec, firstOf, type PlannedFault, type Stage } from "./fault.js";
import { HostileMember } from "./hostile-member.js";

/**
 * The interval between a hostile member's lies is `SHORTEST_MS` plus a random number of milliseconds below
 * `LONGEST_MS`.
 */
const SHORTEST_MS = 20;
const LONGEST_MS = 1_000;

/** A fault that turns one peer hostile for the fault's duration, and then restarts it as an honest member. */
export const hostileFault: FaultKindSpec = {
  weight: 1,
  fire(stage: Stage, fault: PlannedFault) {
    const { sim } = stage;
    const peer = firstOf(stage, fault);
    if (!peer.isRunning || peer.native === undefined || peer.isLeaving) return false;
    sim.noteHostile(peer);
    const liar = new HostileMember(sim, peer);
    const random = forkRandom(sim.seed, "deceits");
    deceive(liar, drawDeceits(random), SHORTEST_MS + randomIndex(LONGEST_MS, random), random);
    sim.after(fault.durationMs, () => {
      if (liar.isActive) sim.restart(peer, { disk: "lost" });
    });
    return true;
  },
};
