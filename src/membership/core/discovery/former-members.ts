// Tracks former members: those that this peer knew before a restart or a long absence, and has not been in contact with
// since. The peer dials them periodically until their retention time expires, so that a cluster forms again after all
// its members have restarted.

import type { Limits } from "../../../base/core/limits.js";
import { type Random, randomIndex } from "../../../base/core/random.js";
import type { KeptMember } from "./snapshot.js";

/**
 * How many previously known members are dialled at once while this peer lists no other member. Otherwise it dials one
 * at a time.
 */
const SOUGHT_ALONE = 16;

/** The members that this peer knew before a restart or a long absence, and keeps dialling in case they come back. */
export class FormerMembers {
  readonly #limit: number;
  readonly #untilMs = new Map<string, number>();

  constructor(
    members: readonly KeptMember[],
    { maxFormerMembers }: Pick<Limits, "maxFormerMembers">,
    now: number,
  ) {
    this.#limit = maxFormerMembers;
    for (const member of members) this.add(member, now);
  }

  /** Adds a former member to be dialled, unless `maxFormerMembers` is reached. */
  add({ address, remainingMs }: KeptMember, now: number): void {
    if (this.#untilMs.size < this.#limit) this.#untilMs.set(address, now + remainingMs);
  }

  /**
   * Adds addresses to keep dialling for `remainingMs`. They belong to members that were dropped from the member table,
   * but may still be alive.
   */
  addAll(addresses: readonly string[], remainingMs: number, now: number): void {
    for (const address of addresses) this.add({ address, remainingMs }, now);
  }

  get size(): number {
    return this.#untilMs.size;
  }

  has(address: string): boolean {
    return this.#untilMs.has(address);
  }

  /** Stops dialling a former member, because we have newer information about it. */
  delete(address: string): void {
    this.#untilMs.delete(address);
  }

  /**
   * Drops the expired addresses, and returns a random selection of the rest to dial now: up to `SOUGHT_ALONE` if this
   * peer is alone, and otherwise one.
   */
  take(isAlone: boolean, random: Random, now: number): string[] {
    for (const [address, untilMs] of this.#untilMs) if (untilMs <= now) this.delete(address);
    const left = [...this.#untilMs.keys()];
    const count = Math.min(left.length, isAlone ? SOUGHT_ALONE : 1);
    return Array.from({ length: count }, () => {
      const [address = ""] = left.splice(randomIndex(left.length, random), 1);
      return address;
    });
  }

  /** Yields the former members to persist for the next restart, each with its remaining time. */
  *kept(now: number): Generator<KeptMember> {
    for (const [address, untilMs] of this.#untilMs) yield { address, remainingMs: untilMs - now };
  }
}
