// The members that have a registry, and the overlay among them. While members of an older release are live,
// that overlay passes over them, and needs links that membership does not keep.

import type { LiveMember } from "../../membership/core/table/member-capabilities.js";
import {
  FULL_MESH_MEMBERS,
  NeighbourSearch,
  ringPositions,
} from "../../membership/core/table/rings.js";

/** The member list and the links, as {@link RegistryMembers} uses them. */
export interface RegistryMembersContext {
  readonly address: string;
  readonly links: { want(address: string, now: number): void; release(address: string): void };
  hasRegistry(capabilities: number): boolean;
  liveMembers(): ReadonlyMap<string, LiveMember>;
  neighbours(): ReadonlySet<string>;
}

/** The registry's view of the member list. */
export class RegistryMembers {
  /** The generation of each other live member that has a registry. */
  generations: ReadonlyMap<string, number> = new Map();
  readonly #context: RegistryMembersContext;
  #live: ReadonlyMap<string, LiveMember> | undefined;
  /** Undefined while every member has a registry. */
  #ownNeighbours: ReadonlySet<string> | undefined;

  constructor(context: RegistryMembersContext) {
    this.#context = context;
  }

  /** A new set once they have changed. */
  get neighbours(): ReadonlySet<string> {
    return this.#ownNeighbours ?? this.#context.neighbours();
  }

  /** Returns true if the list has changed. */
  update(now: number): boolean {
    const { links, liveMembers, hasRegistry } = this.#context;
    const live = liveMembers();
    if (live === this.#live) return false;
    this.#live = live;
    const generations = new Map<string, number>();
    for (const [address, { generation, capabilities }] of live) {
      if (hasRegistry(capabilities)) generations.set(address, generation);
    }
    this.generations = generations;
    const before = this.#ownNeighbours;
    this.#ownNeighbours = generations.size < live.size ? this.#findNeighbours() : undefined;
    for (const address of this.#ownNeighbours ?? []) links.want(address, now);
    for (const address of before ?? []) links.release(address);
    return true;
  }

  #findNeighbours(): ReadonlySet<string> {
    if (this.generations.size < FULL_MESH_MEMBERS) return new Set(this.generations.keys());
    const { address: own } = this.#context;
    const search = new NeighbourSearch({ address: own, positions: ringPositions(own) });
    for (const address of this.generations.keys()) {
      search.offer({ address, positions: ringPositions(address) });
    }
    return search.addresses;
  }
}
