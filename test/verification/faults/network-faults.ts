// The network faults of random simulations: cut paths, packet loss, refused dials, connection resets, connections that
// a middlebox forgets, and low bandwidth.

import {
  type FaultKindSpec,
  firstOf,
  groupOf,
  othersOf,
  type PlannedFault,
  type Stage,
} from "./fault.js";

/** The range of a throttled link's bandwidth, in bytes per millisecond: from a modem's 56 kbit/s to 8 Mbit/s. */
const NARROWEST = 7;
const WIDEST = 1_000;

/**
 * The `islet` fault lets one peer reach only a few other peers. It may begin by isolating that peer completely, for at
 * most this many ping periods.
 */
const ISLET_ALONE_PERIODS = 12;

/**
 * Heals the network when the fault's duration is over. This also ends any overlapping network fault early, which is
 * harmless.
 */
function healLater({ sim }: Stage, { durationMs }: PlannedFault): void {
  sim.after(durationMs, () => sim.heal());
}

/** The network faults, by the names that plans use. */
export const NETWORK_FAULTS = {
  partition: {
    weight: 2,
    fire(stage, fault) {
      const group = groupOf(stage, fault);
      const others = othersOf(stage, group);
      stage.sim.partition(group, others);
      healLater(stage, fault);
      return others.length > 0;
    },
  },
  "one-way-cut": {
    weight: 2,
    fire(stage, fault) {
      const group = groupOf(stage, fault);
      const others = othersOf(stage, group);
      if (fault.strength < 0.5) stage.sim.cut(group, others);
      else stage.sim.cut(others, group);
      healLater(stage, fault);
      return others.length > 0;
    },
  },
  /**
   * Cuts the network paths between one member and a few other processes, in one or both directions. All remaining
   * members can still reach that member.
   */
  "path-cut": {
    weight: 2,
    fire(stage, fault) {
      const subject = firstOf(stage, fault);
      const few = othersOf(stage, [subject]).slice(0, 1 + Math.floor(4 * fault.reach));
      if (fault.strength < 0.7) stage.sim.partition([subject], few);
      else if (fault.strength < 0.85) stage.sim.cut([subject], few);
      else stage.sim.cut(few, [subject]);
      healLater(stage, fault);
      return few.length > 0;
    },
  },
  /**
   * A fault in which one peer can reach only a few other peers, and therefore still receives some answers. In half of
   * the cases, the peer is first isolated completely.
   */
  islet: {
    weight: 3,
    fire(stage, fault) {
      const { sim, pingPeriodMs } = stage;
      const subject = firstOf(stage, fault);
      const others = othersOf(stage, [subject]);
      const reached = Math.max(1, Math.floor(others.length * 0.05));
      const longestMs = Math.min(ISLET_ALONE_PERIODS * pingPeriodMs, fault.durationMs / 2);
      const aloneMs = fault.strength < 0.5 ? 0 : longestMs * fault.strength;
      if (aloneMs > 0) sim.partition([subject], others);
      sim.after(aloneMs, () => {
        if (aloneMs > 0) sim.heal();
        sim.partition([subject], others.slice(reached));
      });
      healLater(stage, fault);
      return others.length > reached;
    },
  },
  refusal: {
    weight: 1,
    fire(stage, fault) {
      const group = groupOf(stage, fault);
      const others = othersOf(stage, group);
      stage.sim.refuse(group, others);
      healLater(stage, fault);
      return others.length > 0;
    },
  },
  /**
   * A firewall appears in front of one member: it refuses dials from a few peers, and all the member's connections are
   * reset.
   */
  firewall: {
    weight: 2,
    fire(stage, fault) {
      const subject = firstOf(stage, fault);
      const few = othersOf(stage, [subject]).slice(0, 1 + Math.floor(4 * fault.reach));
      stage.sim.refuse(few, [subject]);
      const wasRunning = subject.isRunning;
      stage.sim.resetConnections(subject);
      healLater(stage, fault);
      return wasRunning && few.length > 0;
    },
  },
  loss: {
    weight: 2,
    fire(stage, fault) {
      const { sim } = stage;
      const group = groupOf(stage, fault);
      sim.lose(group, sim.processes, 0.05 + 0.5 * fault.strength);
      sim.lose(sim.processes, group, 0.05 + 0.5 * fault.strength);
      healLater(stage, fault);
      return true;
    },
  },
  "narrow-line": {
    weight: 1,
    fire(stage, fault) {
      const { sim } = stage;
      const peer = firstOf(stage, fault);
      sim.narrow(peer, NARROWEST + (WIDEST - NARROWEST) * fault.strength ** 3);
      sim.after(fault.durationMs, () => sim.narrow(peer, undefined));
      return peer.isRunning;
    },
  },
  "reset-links": {
    weight: 2,
    fire(stage, fault) {
      const peer = firstOf(stage, fault);
      const wasRunning = peer.isRunning;
      stage.sim.resetConnections(peer);
      return wasRunning;
    },
  },
  "forgotten-links": {
    weight: 1,
    fire(stage, fault) {
      const peer = firstOf(stage, fault);
      stage.sim.forgetConnections(peer);
      return peer.isRunning;
    },
  },
  /**
   * Makes the seeds' DNS name resolve wrongly: to nothing, to only one seed, to one peer's own address, or to addresses
   * outside the cluster.
   */
  "dns-lies": {
    weight: 1,
    fire(stage, fault) {
      const { sim, seedName, seedIps } = stage;
      if (seedIps.length === 0) return false;
      const own = firstOf(stage, fault).address.split(":")[0] ?? "";
      const lies = [[], seedIps.slice(0, 1), [own], ["10.255.255.1", "fd00::1"]];
      sim.setDns(seedName, lies[Math.floor(fault.strength * lies.length)] ?? []);
      sim.after(fault.durationMs, () => sim.setDns(seedName, seedIps));
      return true;
    },
  },
} satisfies Readonly<Record<string, FaultKindSpec>>;
