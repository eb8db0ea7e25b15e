// Decides which callers of `getOrSet` may load the absent keys of one shard. Each permission to load is a token.
//
// Invariant: a write that sets or deletes a key invalidates all of that key's tokens, so a slow loader cannot undo an
// invalidation.

import type { Membership } from "../../../mesh/core/member-lookup.js";
import type { Operation } from "../model/operation.js";
import { OPERATIONS } from "../model/operation.js";
import { KeyTokens, type Token } from "./key-tokens.js";

/** The maximum number of keys in a shard for which `getOrSet` loaders are tracked. Loaders of further keys wait. */
const MAX_KEYS = 4_096;

/**
 * The permissions (tokens) to run a `getOrSet` loader for the keys of one shard, kept at its holder. They are not
 * transferred when the shard moves.
 */
export class LoadTokens {
  readonly #membership: Membership;
  readonly #keys = new Map<string, KeyTokens>();

  constructor(membership: Membership) {
    this.#membership = membership;
  }

  /**
   * Tries to grant the caller permission to run its `getOrSet` loader. Returns false if the caller must wait, usually
   * because other callers are loading the key.
   */
  reserve({ key, ifVersion: id, ttlMs }: Operation, address: string, now: number): boolean {
    this.#expire(key, now);
    if (!this.#keys.has(key) && this.#keys.size >= MAX_KEYS) return false;
    const tokens = this.#keys.getOrInsertComputed(key, () => new KeyTokens(now));
    if (tokens.find(id) !== undefined) return true;
    const generation = this.#membership.generationOf(address);
    return tokens.add({ id, address, generation, endsAtMs: now + ttlMs }, now);
  }

  /**
   * Whether the operation may run. Returns false only for a `fill`, which stores a loader's result, if the caller's
   * permission to load the key is no longer valid.
   */
  allows({ name, key, ifVersion }: Operation): boolean {
    return name !== "fill" || this.#keys.get(key)?.find(ifVersion) !== undefined;
  }

  /**
   * Called after a write. Cancels all permissions to load the written keys into the cache, unless the write is a
   * `touch`. A `fill` (a loader's result) that stored nothing means that the loader failed, so only that loader's
   * permission is released.
   */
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
      if (this.#hasExpired(token, now)) this.#onFailed(key, token.id, now);
    if (tokens.isIdle(now)) this.#keys.delete(key);
  }

  #onFailed(key: string, id: number | undefined, now: number): void {
    const tokens = this.#keys.get(key);
    const token = tokens?.find(id);
    if (tokens === undefined || token === undefined) return;
    tokens.onFailed(token, now);
    // If the table is over half full, forget this key's loader failures, so that they do not use up the `MAX_KEYS`
    // capacity needed for new loads.
    if (tokens.running.length === 0 && this.#keys.size > MAX_KEYS / 2) this.#keys.delete(key);
  }

  #hasExpired({ address, generation, endsAtMs }: Token, now: number): boolean {
    if (now >= endsAtMs) return true;
    if (address === this.#membership.address) return false;
    const status = this.#membership.statusOf(address);
    const hasRestarted = generation !== 0 && this.#membership.generationOf(address) !== generation;
    return status === "failed" || status === "left" || hasRestarted;
  }
}
