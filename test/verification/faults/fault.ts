// The types of a planned fault and of a fault kind, and helpers that select the peers that a fault affects.

import type { SimProcess } from "../../../src/simulator/world/processes.js";
import type { SimPeer } from "../../../src/simulator/world/sim-peer.js";
import type { Simulator } from "../../../src/simulator/world/simulator.js";

/**
 * One fault in a simulation's plan. The affected peers are specified as fractions of the peer list, so that the same
 * plan fits any cluster size.
 */
export interface PlannedFault {
  /** The fault's index in the plan, by which the command line refers to it. */
  readonly number: number;
  readonly kind: string;
  readonly atMs: number;
  readonly durationMs: number;
  /** Selects the first affected peer, as a fraction from 0 to 1 of the peer list. */
  readonly place: number;
  /**
   * The fraction of the other peers that are affected too, from 0 to 1. Some kinds ignore it, or use it for another
   * random choice.
   */
  readonly reach: number;
  /** The fault's intensity, from 0 to 1. Some kinds ignore it. */
  readonly strength: number;
}

/** The simulation and run settings that faults act on. */
export interface Stage {
  readonly sim: Simulator;
  /** The ping period of all peers. */
  readonly pingPeriodMs: number;
  /** No fault starts or repeats after this time. */
  readonly untilMs: number;
  /**
   * The seed addresses of the simulation's second, unrelated cluster. Empty in most simulations, which have only one
   * cluster.
   */
  readonly otherSeeds: readonly string[];
  /** The DNS name that some peers use as their seed. */
  readonly seedName: string;
  /** The addresses to which `seedName` correctly resolves. */
  readonly seedIps: readonly string[];
}

/** A kind of planned fault. */
export interface FaultKindSpec {
  /** How likely this kind is to be chosen, relative to other kinds, when a simulation's faults are drawn. */
  readonly weight: number;
  /** Triggers the fault. Returns false if there was nothing for it to affect. */
  fire(stage: Stage, fault: PlannedFault): boolean;
}

/** The first peer that a fault affects. */
export function firstOf({ sim }: Stage, { place }: PlannedFault): SimPeer {
  return sim.peer(Math.min(sim.peers.length - 1, Math.floor(place * sim.peers.length)));
}

/**
 * Returns the group of peers that a fault affects. They are consecutive in the peer list. At least one peer is left
 * out, unless the cluster has only one peer.
 */
export function groupOf(stage: Stage, fault: PlannedFault): SimPeer[] {
  const { peers } = stage.sim;
  const { index } = firstOf(stage, fault);
  const size = Math.min(Math.max(1, peers.length - 1), 1 + Math.floor(fault.reach * peers.length));
  return Array.from({ length: size }, (_, step) => stage.sim.peer((index + step) % peers.length));
}

/** All processes outside the group. */
export function othersOf({ sim }: Stage, group: readonly SimProcess[]): SimProcess[] {
  const members = new Set(group);
  return sim.processes.filter((process) => !members.has(process));
}

/**
 * Returns a pseudo-random number from 0 to 1 for the fault and the index `step`. It uses no random generator, so it is
 * independent of everything else in the simulation.
 */
export function shareOf({ strength, place }: PlannedFault, step: number): number {
  const mixed = strength * 7_919 + place * 104_729 + step * 0.618_033_988_75;
  return mixed - Math.floor(mixed);
}
