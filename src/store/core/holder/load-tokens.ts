// Who may load the absent keys of one shard, for `getOrSet`.
//
// Invariant: each write voids all tokens of its key, so a slow load cannot undo an invalidation.

import type { Membership } from "../../../mesh/core/member-lookup.js";
import type { Operation } from "../model/operation.js";
import { OPERATIONS } from "../model/operation.js";
import { KeyTokens, type Token } from "./key-tokens.js";

/** The loads of further keys wait. */
const MAX_KEYS = 4_096;

/** The tokens of one shard at its holder. They do not move with the shard. */
export class LoadTokens {
  readonly #membership: Membership;
  readonly #keys = new Map<string, KeyTokens>();

  constructor(membership: Membership) {
    this.#membership = membership;
  }

  /** Returns false while it is the turn of other callers. */
  reserve({ key, ifVersion: id, ttlMs }: Operation, address: string, now: number): boolean {
    this.#expire(key, now);
    if (!this.#keys.has(key) && this.#keys.size >= MAX_KEYS) return false;
    const tokens = this.#keys.get(key) ?? new KeyTokens(now);
    this.#keys.set(key, tokens);
    if (tokens.find(id) !== undefined) return true;
    const generation = this.#membership.generationOf(address);
    return tokens.add({ id, address, generation, endsAtMs: now + ttlMs }, now);
  }

  /** False for a `fill` without its token. */
  allows({ name, key, ifVersion }: Operation): boolean {
    return name !== "fill" || this.#keys.get(key)?.find(ifVersion) !== undefined;
  }

  /** Voids the tokens that a write concerns. A `fill` that stored nothing is a failed load, and ends only its own. */
  onWrite({ name, key, ifVersion }: Operation, hasStored: boolean, now: number): void {
    if (this.#keys.size === 0 || !OPERATIONS[name].changesValue) return;
    if (OPERATIONS[name].isScan) this.clear(key);
    else if (name === "fill" && !hasStored) this.#onFailed(key, ifVersion, now);
    else this.#keys.delete(key);
  }

  clear(prefix = ""): void {
    for (const key of this.#keys.keys()) if (key.startsWith(prefix)) this.#keys.delete(key);
  }

  sweep(now: number): void {
    for (const key of this.#keys.keys()) this.#expire(key, now);
  }

  #expire(key: string, now: number): void {
    const tokens = this.#keys.get(key);
    if (tokens === undefined) return;
    for (const token of tokens.running)
      if (this.#isOver(token, now)) this.#onFailed(key, token.id, now);
    if (tokens.isIdle(now)) this.#keys.delete(key);
  }

  #onFailed(key: string, id: number | undefined, now: number): void {
    const tokens = this.#keys.get(key);
    const token = tokens?.find(id);
    if (tokens === undefined || token === undefined) return;
    tokens.onFailed(token, now);
    // Past failures must not use up the room for loads.
    if (tokens.running.length === 0 && this.#keys.size > MAX_KEYS / 2) this.#keys.delete(key);
  }

  #isOver({ address, generation, endsAtMs }: Token, now: number): boolean {
    if (now >= endsAtMs) return true;
    if (address === this.#membership.address) return false;
    const status = this.#membership.statusOf(address);
    const hasRestarted = generation !== 0 && this.#membership.generationOf(address) !== generation;
    return status === "failed" || status === "left" || hasRestarted;
  }
}
