// Two clusters that no seed connects stay separate: no peer lists a member of the other.

import type { StepObserver } from "../world/observers.js";
import type { SimPeer } from "../world/sim-peer.js";
import type { Simulator } from "../world/simulator.js";
import type { Violate } from "./violation.js";

/** Creates the checker. `clusterOf` assigns each peer to a cluster, according to the seeds that it was started with. */
export function oneClusterChecker(
  sim: Simulator,
  clusterOf: (peer: SimPeer) => number,
  violate: Violate,
): StepObserver {
  return {
    onMemberEvent(observer, { type, member }) {
      const subject = sim.peerAt(member.address);
      if (type !== "member-joined" || subject === undefined || !subject.isRunning) return;
      if (clusterOf(subject) === clusterOf(observer)) return;
      // Skip the check if the observer's record describes an earlier process at that address.
      const held = observer.native?.records().find(({ address }) => address === member.address);
      if (held !== undefined && held.generation !== subject.native?.own.generation) return;
      const message = `${observer.address} lists ${member.address}, which belongs to another cluster`;
      violate("one-cluster", message, { observer: observer.address, subject: member.address });
    },
  };
}
