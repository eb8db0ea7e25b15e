// Members from an earlier boot or from before a long absence that this peer has not met since. It dials them
// like dead members until they expire, so that a cluster finds itself again after a full restart.

import type { Limits } from "../../../base/core/limits.js";
import { type Random, randomIndex } from "../../../base/core/random.js";
import type { KeptMember } from "./snapshot.js";

/** Former members dialled at once while this peer is alone. Otherwise it dials one at a time. */
const SOUGHT_ALONE = 16;

/** Former members that may come back. */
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

  /** Starts looking for a member, if there is room. */
  add({ address, remainingMs }: KeptMember, now: number): void {
    if (this.#untilMs.size < this.#limit) this.#untilMs.set(address, now + remainingMs);
  }

  /** Looks for members that the table has dropped, and that may still be alive. */
  addAll(addresses: readonly string[], remainingMs: number, now: number): void {
    for (const address of addresses) this.add({ address, remainingMs }, now);
  }

  get size(): number {
    return this.#untilMs.size;
  }

  has(address: string): boolean {
    return this.#untilMs.has(address);
  }

  /** Stops looking for a member, because we now have newer information about it. */
  delete(address: string): void {
    this.#untilMs.delete(address);
  }

  /** The addresses to dial now, chosen at random. */
  take(isAlone: boolean, random: Random, now: number): string[] {
    for (const [address, untilMs] of this.#untilMs) if (untilMs <= now) this.delete(address);
    const left = [...this.#untilMs.keys()];
    const count = Math.min(left.length, isAlone ? SOUGHT_ALONE : 1);
    return Array.from({ length: count }, () => {
      const [address = ""] = left.splice(randomIndex(left.length, random), 1);
      return address;
    });
  }

  /** The former members to save for the next boot. */
  *kept(now: number): Generator<KeptMember> {
    for (const [address, untilMs] of this.#untilMs) yield { address, remainingMs: untilMs - now };
  }
}
