// Helpers that record which members the peers of a simulation remove from their lists and add to them.

import type { SimPeer, Simulator } from "../../../src/simulator/index.js";

/**
 * One change to a member list: the peer named `by` removed the member named `of` from its list, or added that member.
 */
export interface ListChange {
  readonly by: string;
  readonly of: string;
  readonly atMs: number;
}

/** Records all changes to the member lists of a simulation's peers, starting when this object is created. */
export class ListWatch {
  readonly removals: ListChange[] = [];
  readonly additions: ListChange[] = [];

  constructor(sim: Simulator) {
    sim.observe({
      onRecordChange: (observer, { address, before, after }) => {
        const of = sim.processAt(address)?.name ?? address;
        const change = { by: observer.name, of, atMs: sim.nowMs };
        if (before !== undefined && after === undefined) this.removals.push(change);
        if (before === undefined && after !== undefined) this.additions.push(change);
      },
    });
  }

  /** The names of the members that any peer removed, without duplicates. */
  get removed(): string[] {
    return namesOf(this.removals, "of");
  }

  /** Returns the names of the members that were removed by any peer other than `peers`. */
  removedByOthersThan(...peers: readonly SimPeer[]): string[] {
    const names = new Set(peers.map(({ name }) => name));
    return namesOf(
      this.removals.filter(({ by }) => !names.has(by)),
      "of",
    );
  }

  /** Returns how often one of `peers` removed another of `peers`. */
  removalsAmong(peers: readonly SimPeer[]): number {
    const names = new Set(peers.map(({ name }) => name));
    return this.removals.filter(({ by, of }) => names.has(by) && names.has(of)).length;
  }

  /** Returns the names of the peers that added `peer` to their lists, without duplicates. */
  relistedBy(peer: SimPeer): string[] {
    return namesOf(
      this.additions.filter(({ of }) => of === peer.name),
      "by",
    );
  }
}

/** Returns the sorted names in a peer's member list, including its own name. */
export function namesListedBy(peer: SimPeer): string[] {
  return Array.from(peer.peer.members().values(), ({ info }) => info.name).sort();
}

/** Returns whether all of `peers` list the given member. */
export function isListedByAll(peers: readonly SimPeer[], { address }: SimPeer): boolean {
  return peers.every(({ peer }) => peer.members().has(address));
}

/** Returns whether none of `peers` lists the given member. */
export function isListedByNone(peers: readonly SimPeer[], { address }: SimPeer): boolean {
  return peers.every(({ peer }) => !peer.members().has(address));
}

function namesOf(changes: readonly ListChange[], side: "by" | "of"): string[] {
  return [...new Set(changes.map((change) => change[side]))].sort();
}
