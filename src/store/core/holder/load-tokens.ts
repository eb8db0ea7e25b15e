// Who may load the absent keys of one shard, for `getOrSet`.
//
// Invariant: a key has at most one token. Each write voids it, so a slow load cannot undo an invalidation.

import type { Membership } from "../../../mesh/core/member-lookup.js";
import type { Operation } from "../model/operation.js";
import { OPERATIONS } from "../model/operation.js";

/** Further loads wait. */
const MAX_TOKENS = 4_096;

interface Token {
  /** Its caller draws it, so that a repeated call finds its own. */
  readonly id: number | undefined;
  readonly address: string;
  readonly generation: number;
  readonly endsAtMs: number;
}

/** The tokens of one shard at its holder. They do not move with the shard. */
export class LoadTokens {
  readonly #membership: Membership;
  readonly #tokens = new Map<string, Token>();

  constructor(membership: Membership) {
    this.#membership = membership;
  }

  /** Returns false while another caller loads the key. */
  reserve({ key, ifVersion: id, ttlMs }: Operation, address: string, now: number): boolean {
    const other = this.#tokens.get(key);
    if (other !== undefined && !this.#isOver(other, now)) return other.id === id;
    if (other === undefined && this.#tokens.size >= MAX_TOKENS) return false;
    const generation = this.#membership.generationOf(address);
    this.#tokens.set(key, { id, address, generation, endsAtMs: now + ttlMs });
    return true;
  }

  /** Voids the tokens that a write concerns. Returns false for a `fill` without its token. */
  onWrite({ name, key, ifVersion }: Operation): boolean {
    if (name === "fill") return this.#tokens.get(key)?.id === ifVersion && this.#tokens.delete(key);
    if (this.#tokens.size === 0 || !OPERATIONS[name].changesValue) return true;
    if (OPERATIONS[name].isScan) this.clear(key);
    else this.#tokens.delete(key);
    return true;
  }

  clear(prefix = ""): void {
    for (const key of this.#tokens.keys()) if (key.startsWith(prefix)) this.#tokens.delete(key);
  }

  sweep(now: number): void {
    for (const [key, token] of this.#tokens) if (this.#isOver(token, now)) this.#tokens.delete(key);
  }

  #isOver({ address, generation, endsAtMs }: Token, now: number): boolean {
    if (now >= endsAtMs) return true;
    if (address === this.#membership.address) return false;
    const status = this.#membership.statusOf(address);
    const hasRestarted = generation !== 0 && this.#membership.generationOf(address) !== generation;
    return status === "failed" || status === "left" || hasRestarted;
  }
}
