// Tracks the members that support a given optional protocol feature (a capability), and the overlay among them. That
// overlay skips members of older releases that lack the capability. It may therefore need links that the membership
// protocol does not keep open.

import type { LiveMember } from "../../membership/core/table/member-capabilities.js";
import {
  FULL_MESH_MEMBERS,
  NeighbourSearch,
  ringPositions,
} from "../../membership/core/table/rings.js";
import type { ServiceContext } from "./service.js";

/**
 * The live members that support one optional protocol feature (a capability), and this peer's neighbours among them.
 */
export class CapableMembers {
  /** The generation of each other live member that has the capability. */
  generations: ReadonlyMap<string, number> = new Map();
  readonly #context: Pick<ServiceContext, "membership" | "links">;
  readonly #capability: number;
  #live: ReadonlyMap<string, LiveMember> | undefined;
  /** Our neighbours among the capable members. Undefined while every member has the capability. */
  #ownNeighbours: ReadonlySet<string> | undefined;

  constructor(context: Pick<ServiceContext, "membership" | "links">, capability: number) {
    this.#capability = capability;
    this.#context = context;
  }

  /** Our neighbours among the capable members. A new set is returned after they change. */
  get neighbours(): ReadonlySet<string> {
    return this.#ownNeighbours ?? this.#context.membership.neighbours();
  }

  /**
   * Recomputes which members have the capability, and our neighbours among them. Returns true if the member list has
   * changed since the last call.
   */
  update(now: number): boolean {
    const { links, membership } = this.#context;
    const live = membership.liveMembers();
    if (live === this.#live) return false;
    this.#live = live;
    const generations = new Map<string, number>();
    for (const [address, { generation, capabilities }] of live) {
      if ((capabilities & this.#capability) !== 0) generations.set(address, generation);
    }
    this.generations = generations;
    const before = this.#ownNeighbours;
    this.#ownNeighbours = generations.size < live.size ? this.#findNeighbours() : undefined;
    for (const address of this.#ownNeighbours ?? []) links.want(address, now, "keeping");
    for (const address of before ?? []) links.release(address, "keeping");
    return true;
  }

  #findNeighbours(): ReadonlySet<string> {
    if (this.generations.size < FULL_MESH_MEMBERS) return new Set(this.generations.keys());
    const { address: own } = this.#context.membership;
    const search = new NeighbourSearch({ address: own, positions: ringPositions(own) });
    for (const address of this.generations.keys()) {
      search.offer({ address, positions: ringPositions(address) });
    }
    return search.addresses;
  }
}
