// Faults that repeat, or that last until the end of a simulation's fault phase. They test whether the defences against
// flapping members wrongly keep a healthy member out of the cluster.

import {
  type FaultKindSpec,
  firstOf,
  groupOf,
  othersOf,
  type PlannedFault,
  type Stage,
} from "./fault.js";

/**
 * A repeated fault is switched on and off in cycles. This is the fraction of each cycle during which the fault is on.
 */
const FAULTY_SHARE = 0.7;
/** The range from which the `size-limit` fault draws the largest packet size that a network path still delivers. */
const SMALLEST_PACKET_BYTES = 500;
const LARGEST_PACKET_BYTES = 1_400;

/** Starts and ends a fault two to four times, spread over the planned fault's duration. */
function repeat(stage: Stage, fault: PlannedFault, begin: () => void, end: () => void): void {
  const { sim, untilMs } = stage;
  const rounds = 2 + Math.floor(3 * fault.strength);
  const roundMs = fault.durationMs / (rounds - 1 + FAULTY_SHARE);
  for (let round = 0; round < rounds && sim.nowMs + round * roundMs < untilMs; round += 1) {
    sim.after(Math.floor(round * roundMs), begin);
    sim.after(Math.floor((round + FAULTY_SHARE) * roundMs), end);
  }
}

/** The faults that repeat or last until the end of a simulation's fault phase, by the names that fault plans use. */
export const LONG_FAULTS = {
  "repeated-split": {
    weight: 2,
    fire(stage, fault) {
      const { sim } = stage;
      const group = groupOf(stage, fault);
      const others = othersOf(stage, group);
      repeat(
        stage,
        fault,
        () => sim.partition(group, others),
        () => sim.heal(),
      );
      return others.length > 0;
    },
  },
  "repeated-stall": {
    weight: 2,
    fire(stage, fault) {
      const { sim } = stage;
      const peer = firstOf(stage, fault);
      if (!peer.isRunning) return false;
      repeat(
        stage,
        fault,
        () => sim.pause(peer),
        () => sim.resume(peer),
      );
      return true;
    },
  },
  /** Two members cannot reach each other, and all others reach both. */
  "cut-pair": {
    weight: 1,
    fire(stage, fault) {
      const { sim } = stage;
      const one = firstOf(stage, fault);
      const others = othersOf(stage, [one]);
      const other = others[Math.floor(fault.reach * others.length)];
      if (other === undefined) return false;
      sim.partition([one], [other]);
      sim.after(fault.durationMs, () => sim.heal());
      return true;
    },
  },
  /** The paths to and from one member drop large packets. */
  "size-limit": {
    weight: 1,
    fire(stage, fault) {
      const { sim } = stage;
      const subject = firstOf(stage, fault);
      const others = othersOf(stage, [subject]);
      const maxBytes =
        SMALLEST_PACKET_BYTES + (LARGEST_PACKET_BYTES - SMALLEST_PACKET_BYTES) * fault.strength;
      sim.dropLargePackets(others, [subject], maxBytes);
      sim.dropLargePackets([subject], others, maxBytes);
      sim.after(fault.durationMs, () => sim.heal());
      return others.length > 0;
    },
  },
} satisfies Readonly<Record<string, FaultKindSpec>>;
