// Faults of processes and machines: crashes, restarts, pauses, sleep, slowness and wrong clocks.

import type { SimPeer } from "../../../src/simulator/world/sim-peer.js";
import { type FaultKindSpec, firstOf, groupOf, type PlannedFault, type Stage } from "./fault.js";

const HOUR_MS = 3_600_000;
/**
 * The `lost-rack` fault cuts the power of a group of machines. If the fault's `strength` is above this value, those
 * machines never come back.
 */
const LOST_FOR_GOOD = 0.4;

/** Restarts the peer unless it is running. In half of the cases the restarted peer gets a new name. */
function startAgain({ sim }: Stage, { strength, number }: PlannedFault, peer: SimPeer): void {
  if (peer.isRunning) return;
  sim.restart(peer, strength < 0.5 ? {} : { name: `${peer.name}-${number}` });
}

/** The process and machine faults, by the names that plans use. */
export const PROCESS_FAULTS = {
  crash: {
    weight: 3,
    fire(stage, fault) {
      const peer = firstOf(stage, fault);
      const wasRunning = peer.isRunning;
      stage.sim.crash(peer);
      stage.sim.after(fault.durationMs, () => startAgain(stage, fault, peer));
      return wasRunning;
    },
  },
  "vanished-host": {
    weight: 2,
    fire(stage, fault) {
      const peer = firstOf(stage, fault);
      const wasRunning = peer.isRunning;
      stage.sim.killHost(peer);
      stage.sim.after(fault.durationMs, () => startAgain(stage, fault, peer));
      return wasRunning;
    },
  },
  /**
   * A group of machines loses power at the same time. Either they restart one after another, or they stay down for
   * good.
   */
  "lost-rack": {
    weight: 2,
    fire(stage, fault) {
      const { sim } = stage;
      const group = groupOf(stage, fault).filter((peer) => peer.isRunning);
      for (const peer of group) sim.killHost(peer);
      if (fault.strength > LOST_FOR_GOOD) return group.length > 1;
      for (const [step, peer] of group.entries()) {
        const share = (step + 1) / group.length;
        sim.after(fault.durationMs * share, () => startAgain(stage, fault, peer));
      }
      return group.length > 1;
    },
  },
  "quick-restart": {
    weight: 2,
    fire(stage, fault) {
      const peer = firstOf(stage, fault);
      const wasRunning = peer.isRunning;
      stage.sim.restart(peer);
      return wasRunning;
    },
  },
  /** Restarts a peer with a data directory that is empty, restored from an old backup, or copied from another peer. */
  "other-disk": {
    weight: 1,
    fire(stage, fault) {
      const peer = firstOf(stage, fault);
      const { sim, otherSeeds } = stage;
      const other = sim.peer((peer.index + 1) % sim.peers.length);
      const wasRunning = peer.isRunning;
      // If the simulation has a second cluster, always restart with an empty data directory. A directory copied from a
      // peer of that cluster, combined with this cluster's seeds, would merge the two clusters.
      const disks = otherSeeds.length > 0 ? (["lost"] as const) : (["lost", "old", other] as const);
      const disk = disks[Math.floor(fault.strength * disks.length)];
      sim.crash(peer);
      sim.after(fault.durationMs / 4, () => {
        if (!peer.isRunning) sim.restart(peer, { disk });
      });
      return wasRunning;
    },
  },
  pause: {
    weight: 2,
    fire(stage, fault) {
      const peer = firstOf(stage, fault);
      if (!peer.isRunning) return false;
      stage.sim.pause(peer);
      stage.sim.after(fault.durationMs, () => stage.sim.resume(peer));
      return true;
    },
  },
  /**
   * The machine is suspended, like a closed laptop. In two cases out of three, its monotonic clock stops during the
   * sleep.
   */
  sleep: {
    weight: 2,
    fire(stage, fault) {
      const peer = firstOf(stage, fault);
      if (!peer.isRunning || peer.host.isAsleep) return false;
      stage.sim.sleep(peer);
      const countsSleep = fault.strength < 1 / 3;
      stage.sim.after(fault.durationMs, () => stage.sim.wake(peer, { countsSleep }));
      return true;
    },
  },
  block: {
    weight: 1,
    fire(stage, fault) {
      const peer = firstOf(stage, fault);
      if (!peer.isRunning) return false;
      stage.sim.block(peer);
      stage.sim.after(fault.durationMs, () => stage.sim.unblock(peer));
      return true;
    },
  },
  slow: {
    weight: 1,
    fire(stage, fault) {
      const peer = firstOf(stage, fault);
      if (!peer.isRunning) return false;
      stage.sim.slow(peer, 1 + 200 * fault.strength);
      stage.sim.after(fault.durationMs, () => stage.sim.slow(peer, 1));
      return true;
    },
  },
  /**
   * A fault in which a machine's wall clock jumps by up to an hour in either direction, as happens with a wrong time
   * zone or a flat clock battery.
   */
  "clock-jump": {
    weight: 1,
    fire(stage, fault) {
      const peer = firstOf(stage, fault);
      stage.sim.jumpClock(peer, (fault.strength - 0.5) * 2 * HOUR_MS);
      return peer.isRunning;
    },
  },
  /**
   * The wall clock is wrong by up to three days for a while. The peer usually restarts too, because the wall clock
   * matters most at startup.
   */
  "wrong-clock": {
    weight: 3,
    fire(stage, fault) {
      const { sim } = stage;
      const peer = firstOf(stage, fault);
      if (!peer.isRunning) return false;
      const lean = 2 * fault.strength - 1;
      const byMs = Math.sign(lean) * lean ** 2 * 72 * HOUR_MS;
      sim.jumpClock(peer, byMs);
      if (fault.reach < 0.7) sim.restart(peer);
      sim.after(fault.durationMs, () => sim.jumpClock(peer, -byMs));
      return true;
    },
  },
  "clock-drift": {
    weight: 1,
    fire(stage, fault) {
      const peer = firstOf(stage, fault);
      stage.sim.driftClock(peer, 0.9 + 0.2 * fault.strength);
      stage.sim.after(fault.durationMs, () => stage.sim.driftClock(peer, 1));
      return peer.isRunning;
    },
  },
  /** All peers of a group restart at the same moment. */
  stampede: {
    weight: 1,
    fire(stage, fault) {
      const group = groupOf(stage, fault);
      for (const peer of group) stage.sim.restart(peer);
      return group.length > 1;
    },
  },
  "cluster-restart": {
    weight: 1,
    fire({ sim }) {
      for (const peer of sim.peers) sim.restart(peer);
      return sim.peers.length > 1;
    },
  },
} satisfies Readonly<Record<string, FaultKindSpec>>;
