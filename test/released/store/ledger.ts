// Writes to a store, a map and sessions through their members, and records every acknowledged write.

import { deepEqual, equal } from "node:assert/strict";
import type { Child } from "../../support/child.js";

const HOUR_MS = 3_600_000;
/**
 * The allowed error of a key's expiry time. Each transfer of a key between members can shift its expiry by the duration
 * of the transfer.
 */
const EXPIRY_TOLERANCE_MS = 120_000;
const ROUNDS_PER_CLEAR = 10;

interface Entry {
  readonly value: unknown;
  readonly expiresAt?: number | undefined;
}

/** A model of what the store, the map and the sessions must contain after the acknowledged writes. */
export class StoreLedger {
  rounds = 0;
  /** Every key ever written, with its expected entry, or undefined if the key must be absent. */
  readonly #entries = new Map<string, Entry | undefined>();
  readonly #mapKeys: string[] = [];
  readonly #users = new Set<string>();
  readonly #hasMap: boolean;

  constructor({ hasMap = true } = {}) {
    this.#hasMap = hasMap;
  }

  /**
   * Makes one batch of writes of several kinds, and records them in the model of the expected contents. Calls must not
   * overlap.
   *
   * Each batch also changes the keys of a much earlier batch. As a result, one library version deletes keys that the
   * other version wrote, while old files still contain those keys.
   */
  async writeRound(member: Child): Promise<void> {
    const round = this.rounds;
    const earlier = Math.floor(round / 2);
    await Promise.all([
      ...["kept", "replaced", "deleted", "cleared"].map((kind) =>
        this.#set(member, `${kind}/${round}`),
      ),
      this.#set(member, `touched/${round}`, HOUR_MS),
      this.#set(member, `expired/${round}`, 1),
      this.#increment(member, `counter/${round % 16}`),
    ]);
    this.#entries.set(`expired/${round}`, undefined);
    await Promise.all([
      this.#set(member, `replaced/${earlier}`),
      this.#delete(member, `deleted/${earlier}`),
      this.#touch(member, `touched/${earlier}`),
      this.#toggle(member, `toggled/${round % 16}`),
    ]);
    await this.#changeSessions(member, `user-${round}`, `user-${earlier - 1}`);
    if (round % ROUNDS_PER_CLEAR === 0) await this.#clear(member, "cleared/");
    if (round % ROUNDS_PER_CLEAR === 0 && this.#hasMap) {
      await member.call("setEntry", String(round));
      this.#mapKeys.push(String(round));
    }
    this.rounds += 1;
  }

  /**
   * Compares the store's values, expiry times and list of keys with the model. Must not be called while `writeRound` is
   * running.
   */
  async check(member: Child): Promise<void> {
    const keys = [...this.#entries.keys()];
    const entries = await member.call<(Entry | null)[]>("entries", keys);
    const faults = keys.flatMap((key, index) => {
      const [found, expected] = [entries[index] ?? undefined, this.#entries.get(key)];
      const driftMs = Math.abs((found?.expiresAt ?? 0) - (expected?.expiresAt ?? 0));
      if (found?.value === expected?.value && driftMs < EXPIRY_TOLERANCE_MS) return [];
      return `${key} is ${JSON.stringify(found)}, and must be ${JSON.stringify(expected)}`;
    });
    if (faults.length > 0)
      throw new Error(
        `${faults.length} of ${keys.length} keys are wrong:\n${faults.slice(0, 10).join("\n")}`,
      );
    const present = keys.filter((key) => this.#entries.get(key) !== undefined);
    deepEqual((await member.call<string[]>("keys")).sort(), present.sort());
    deepEqual((await member.call<string[]>("mapKeys")).sort(), this.#mapKeys.sort());
    deepEqual((await member.call<string[]>("users")).sort(), [...this.#users].sort());
  }

  async #changeSessions(member: Child, arriving: string, leaving: string): Promise<void> {
    await Promise.all([member.call("logIn", arriving), member.call("logOut", leaving)]);
    this.#users.add(arriving).delete(leaving);
  }

  async #set(member: Child, key: string, ttlMs?: number): Promise<void> {
    const value = `${key} of round ${this.rounds}`;
    equal(await member.call("set", key, value, { ttlMs }), true);
    this.#entries.set(key, { value, expiresAt: ttlMs && Date.now() + ttlMs });
  }

  async #increment(member: Child, key: string): Promise<void> {
    const value = Number(this.#entries.get(key)?.value ?? 0) + 1;
    const counted = await member.call("increment", key);
    equal(counted, value, `${key} is ${counted} after ${value} increments`);
    this.#entries.set(key, { value });
  }

  async #touch(member: Child, key: string): Promise<void> {
    equal(await member.call("touch", key, 2 * HOUR_MS), true, `${key} is lost`);
    const value = this.#entries.get(key)?.value;
    this.#entries.set(key, { value, expiresAt: Date.now() + 2 * HOUR_MS });
  }

  async #delete(member: Child, key: string): Promise<void> {
    const isPresent = this.#entries.get(key) !== undefined;
    equal(await member.call("delete", key), isPresent, `${key} is ${isPresent ? "lost" : "back"}`);
    this.#entries.set(key, undefined);
  }

  #toggle(member: Child, key: string): Promise<void> {
    return this.#entries.get(key) === undefined
      ? this.#set(member, key)
      : this.#delete(member, key);
  }

  async #clear(member: Child, prefix: string): Promise<void> {
    await member.call("clear", prefix);
    for (const key of this.#entries.keys()) {
      if (key.startsWith(prefix)) this.#entries.set(key, undefined);
    }
  }
}
