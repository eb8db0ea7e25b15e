// In a small cluster, each member keeps a link to every other member, not only to its neighbours, and sends its changes
// to them directly. This takes one hop, and far fewer frames than relaying through the overlay.

import { CAPABILITIES } from "../../base/core/capabilities.js";
import { NEWCOMER_MS } from "../../base/core/timing/native-timing.js";
import {
  hasRoomForDirectLinks,
  MAX_DIRECT_MEMBERS,
} from "../../membership/core/table/member-capabilities.js";
import { FULL_MESH_MEMBERS } from "../../membership/core/table/rings.js";
import type { ServiceContext } from "../../mesh/core/service.js";

type Context = Pick<ServiceContext, "membership" | "links" | "limits">;

/**
 * The number of members to which this peer relays every registry change that it receives, in case the change's author
 * cannot reach them. They are the next members after this peer in address order. With a value of 1, the member right
 * after the author would have no source but the author.
 */
const FOLLOWERS = 2;

/** Keeps a link to each member of a small cluster. */
export class DirectMembers {
  /**
   * The members to which changes are sent directly. Undefined while changes are relayed through the overlay instead.
   */
  addresses: ReadonlySet<string> | undefined;
  /**
   * The next `FOLLOWERS` members after this peer in address order. This peer announces every registry change to them,
   * in case the member that made the change cannot reach them. Empty unless all members link to each other.
   */
  followers: readonly string[] = [];
  readonly #context: Context;
  /**
   * For each younger member, the deadline for that member to dial this peer, earliest first. After the deadline, this
   * peer dials the member itself. The wait avoids duplicate connections, which would arise if both sides dialled
   * immediately.
   */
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
    const others = this.#context.membership.liveMembers();
    if (this.addresses === undefined && others.size >= FULL_MESH_MEMBERS) return [];
    const sorted = [...others.keys()].sort();
    const later = sorted.filter((address) => address > this.#context.membership.address);
    return [...later, ...sorted].slice(0, FOLLOWERS);
  }

  #find(): Set<string> | undefined {
    const { membership, limits } = this.#context;
    const others = membership.liveMembers();
    if (others.size < FULL_MESH_MEMBERS || !hasRoomForDirectLinks(limits)) return undefined;
    if (others.size >= Math.min(MAX_DIRECT_MEMBERS, limits.maxLinks / 2)) return undefined;
    for (const { capabilities } of others.values())
      if ((capabilities & CAPABILITIES.directLinks) === 0) return undefined;
    return new Set(others.keys());
  }
}
