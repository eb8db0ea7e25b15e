// A service's snapshot of the member list, which changes only when the service calls `update`.

import type { LiveMember } from "../../membership/core/table/member-capabilities.js";
import type { Membership } from "./member-lookup.js";

export class LiveMembers {
  /** The generation of each other live member. */
  generations: ReadonlyMap<string, number> = new Map();
  readonly #membership: Membership;
  #live: ReadonlyMap<string, LiveMember> | undefined;

  constructor(membership: Membership) {
    this.#membership = membership;
  }

  /** A new set is returned after our neighbours change. */
  get neighbours(): ReadonlySet<string> {
    return this.#membership.neighbours();
  }

  /** Returns true if the member list has changed since the last call. */
  update(): boolean {
    const live = this.#membership.liveMembers();
    if (live === this.#live) return false;
    this.#live = live;
    this.generations = new Map(
      Array.from(live, ([address, { generation }]) => [address, generation]),
    );
    return true;
  }
}
