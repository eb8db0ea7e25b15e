// The members to which an owner sends its changes itself, although they are not all its neighbours. In a small cluster
// that takes one hop, and far fewer frames than relaying.

import { CAPABILITIES } from "../../base/core/capabilities.js";
import { NEWCOMER_MS } from "../../base/core/native-timing.js";
import {
  hasRoomForDirectLinks,
  MAX_DIRECT_MEMBERS,
} from "../../membership/core/table/member-capabilities.js";
import { FULL_MESH_MEMBERS } from "../../membership/core/table/rings.js";
import type { ServiceContext } from "../../mesh/core/service.js";

type Context = Pick<ServiceContext, "membership" | "links" | "limits">;

/** With one, a member that follows the owner of a change would hear of it from nobody else. */
const FOLLOWERS = 2;

/** Keeps a link to each member of a small cluster. */
export class DirectMembers {
  /** Undefined while the overlay does the work. */
  addresses: ReadonlySet<string> | undefined;
  /** The next members in the order of addresses. We tell them of every change, in case its owner cannot reach them. */
  followers: readonly string[] = [];
  readonly #context: Context;
  /** Until when we leave the dial to each younger member, earliest first. Otherwise each pair would connect twice. */
  readonly #awaitedUntilMs = new Map<string, number>();

  constructor(context: Context) {
    this.#context = context;
  }

  get nextAtMs(): number {
    return this.#awaitedUntilMs.values().next().value ?? Number.POSITIVE_INFINITY;
  }

  onMembersChanged(now: number): void {
    const before = this.addresses;
    this.addresses = this.#find();
    this.followers = this.#findFollowers();
    for (const address of before ?? []) {
      if (this.addresses?.has(address) === true) continue;
      if (!this.#awaitedUntilMs.delete(address)) this.#context.links.release(address, "keeping");
    }
    for (const address of this.addresses ?? []) {
      if (before?.has(address) === true) continue;
      if (this.#isYounger(address)) this.#awaitedUntilMs.set(address, now + NEWCOMER_MS);
      else this.#context.links.want(address, now, "keeping");
    }
  }

  onTimeout(now: number): void {
    for (const [address, untilMs] of this.#awaitedUntilMs) {
      if (untilMs > now) return;
      this.#awaitedUntilMs.delete(address);
      this.#context.links.want(address, now, "keeping");
    }
  }

  #isYounger(address: string): boolean {
    const { membership } = this.#context;
    return (membership.liveMembers().get(address)?.generation ?? 0) > membership.generation();
  }

  #findFollowers(): string[] {
    const sorted = [...(this.addresses ?? [])].sort();
    const later = sorted.filter((address) => address > this.#context.membership.address);
    return [...later, ...sorted].slice(0, FOLLOWERS);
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
