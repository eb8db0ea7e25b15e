// A reference model of the store guarantees in docs/start/guarantees.md: a map that never discards tombstones. It
// checks the results of a caller's calls in order.

import { strictEqual } from "node:assert";
import { JSON_MARK } from "../../../src/store/core/copy/operations.js";

export class StoreReference {
  /**
   * Maps each key to `{ value, writtenAt, touchedAt, expiresAt, isGuess }`. The entry of a deleted key has no value.
   */
  entries = new Map();
  /** Maps each version that a read has returned to the time at which that version was written. */
  versions = new Map();
  hasOpenedEmpty = false;

  constructor(keys, mayEvict) {
    this.keys = keys;
    this.mayEvict = mayEvict;
  }

  /** Returns the model for one side of a split. A side without a copy of the shard starts empty. */
  branch(hasCopy) {
    const entries = new Map(hasCopy ? this.entries : []);
    const { keys, mayEvict, versions } = this;
    return Object.assign(new StoreReference(keys, mayEvict), {
      entries,
      versions,
      hasOpenedEmpty: !hasCopy,
    });
  }

  /**
   * Merges `other`, the reference model of the other side of a network split, into this model. For each key the later
   * write wins, with one exception. A write that assumed the key to be absent loses to a live value, if the writer's
   * side had no copy of the shard and so started with an empty one.
   */
  merge(other, now) {
    for (const key of this.keys) {
      const [earlier, later = earlier] = [this, other]
        .flatMap(({ entries }) => entries.get(key) ?? [])
        .sort((a, b) => a.writtenAt - b.writtenAt || a.touchedAt - b.touchedAt);
      const winner = later?.isGuess && isLive(earlier, now) ? earlier : later;
      if (winner) this.entries.set(key, { ...winner, isGuess: false });
    }
    this.hasOpenedEmpty = false;
  }

  /**
   * Applies a completed call to the model, and asserts that its result matches. `at` is a time at which the call was in
   * flight.
   */
  check(call, at) {
    const { name, key, result } = call;
    if (result.outcome === "full") return;
    const found = this.entries.get(key);
    if (this.mayEvict && result.outcome === "absent" && found)
      this.entries.set(key, { ...found, value: undefined });
    const expected = this.#apply(call, at);
    const short = (value) => value?.slice(0, 40);
    const what = `${name} ${key} at ${at}`;
    strictEqual(result.outcome === "done", expected.isDone, `${what} was ${result.outcome}`);
    strictEqual(short(result.value), short(expected.value), `${what} gave ${short(result.value)}`);
    if (name === "get" && expected.isDone) this.versions.set(result.version, found.writtenAt);
  }

  #apply(call, at) {
    const { name, key, ttlMs, ifVersion } = call;
    if (name === "keys" || name === "clear") return this.#scan(call, at);
    const old = isLive(this.entries.get(key), at) ? this.entries.get(key) : undefined;
    const expiresAt = at + (ttlMs || Infinity);
    if (ifVersion !== undefined && this.versions.get(ifVersion) !== old?.writtenAt)
      return { isDone: false };
    if (name === "set" || name === "increment") return this.#put(call, old, at, expiresAt);
    if (name === "touch" && old) this.entries.set(key, { ...old, touchedAt: at, expiresAt });
    else if (name === "delete" || (old && name !== "get")) this.entries.set(key, { writtenAt: at });
    return {
      isDone: old !== undefined,
      value: ["get", "take"].includes(name) ? old?.value : undefined,
    };
  }

  #put({ name, key, value, ifVersion }, old, at, expiresAt) {
    const isPlain = name === "set" && ifVersion === undefined;
    const isGuess =
      !isPlain && this.hasOpenedEmpty && (!this.entries.has(key) || this.entries.get(key).isGuess);
    const entry = { value, writtenAt: at, touchedAt: 0, expiresAt, isGuess };
    if (name === "increment") {
      const sum = Number(old?.value.slice(1) ?? 0) + Number(value);
      if (Number.isNaN(sum)) return { isDone: false };
      Object.assign(entry, { value: JSON_MARK + sum, expiresAt: old?.expiresAt ?? expiresAt });
    }
    this.entries.set(key, entry);
    return { isDone: true, value: name === "increment" ? entry.value : undefined };
  }

  #scan({ name, key: prefix }, at) {
    const keys = this.keys.filter((key) => key.startsWith(prefix));
    const live = keys.filter((key) => isLive(this.entries.get(key), at));
    if (name === "keys") return { isDone: true, value: JSON.stringify(live) };
    for (const key of keys) this.entries.set(key, { writtenAt: at });
    return { isDone: true };
  }
}

function isLive(entry, at) {
  return entry?.value !== undefined && entry.expiresAt > at;
}
