// The members to which an owner sends its changes itself, although they are not all its neighbours. In a small cluster
// that takes one hop, and far fewer frames than relaying.

import { CAPABILITIES } from "../../base/core/capabilities.js";
import {
  hasRoomForDirectLinks,
  MAX_DIRECT_MEMBERS,
} from "../../membership/core/table/member-capabilities.js";
import { FULL_MESH_MEMBERS } from "../../membership/core/table/rings.js";
import type { ServiceContext } from "../../mesh/core/service.js";

type Context = Pick<ServiceContext, "membership" | "links" | "limits">;

/** Keeps a link to each member of a small cluster. */
export class DirectMembers {
  /** Undefined while the overlay does the work. */
  addresses: ReadonlySet<string> | undefined;
  readonly #context: Context;

  constructor(context: Context) {
    this.#context = context;
  }

  onMembersChanged(now: number): void {
    const { links } = this.#context;
    const before = this.addresses;
    this.addresses = this.#find();
    for (const address of this.addresses ?? []) links.want(address, now, "keeping");
    for (const address of before ?? []) links.release(address, "keeping");
  }

  #find(): Set<string> | undefined {
    const { membership, limits } = this.#context;
    const others = membership.liveMembers();
    if (others.size < FULL_MESH_MEMBERS || !hasRoomForDirectLinks(limits)) return undefined;
    if (others.size >= Math.min(MAX_DIRECT_MEMBERS, limits.maxLinks / 2)) return undefined;
    // An older release does not say when its changes need relaying. A member without room withholds the bit too.
    for (const { capabilities } of others.values())
      if ((capabilities & CAPABILITIES.registryBundles) === 0) return undefined;
    return new Set(others.keys());
  }
}
