// The `Store` class that `peer.store` returns. It validates each call, and converts the answer into a value or an
// error.

import { kept } from "../base/callbacks.js";
import { GossipError } from "../base/core/errors.js";
import { MAX_KEY_BYTES } from "../base/core/payload.js";
import { keepContext } from "../base/empty-context.js";
import {
  knownOptions,
  notAnObject,
  refuseExtra,
  withKnownOptions,
} from "../base/input/call-options.js";
import { optionText, typeText } from "../base/input/wrong-input.js";
import type { WaitOptions } from "../base/time/waits.js";
import { WAIT_OPTIONS } from "../base/time/waits.js";
import { isThenable } from "../base/traces.js";
import { json } from "../base/values/payload-encoding.js";
import type { StandardSchema } from "../base/values/standard-schema.js";
import type { KeyFilter } from "../base/values/state-values.js";
import { checkKey, isImpossibleKey, plainPrefix } from "../base/values/state-values.js";
import type { PublishedValue, ReceivedValue } from "../base/values/value-options.js";
import { checkName } from "../base/values/value-options.js";
import type { Operation } from "./core/model/operation.js";
import type { Answer } from "./core/model/store-frames.js";
import { IMPOSSIBLE_KEY } from "./store-caller.js";
import type { Loaded } from "./store-loads.js";
import type { StoreMember } from "./store-member.js";
import { keyOperation, keysOfShard, scan } from "./store-operations.js";
import { invalidOption, lifetimeOf, refuseTimestamp } from "./store-options.js";
import type {
  GetOrSetOptions,
  LifetimeOptions,
  StoreEntry,
  StoreOptions,
  StoreSetOptions,
} from "./store-types.js";
import type { StoreValues } from "./store-values.js";

/** How many shards `keys` and `clear` scan concurrently. */
const CONCURRENT_SCANS = 16;
const LOAD_TIMEOUT_MS = { byDefault: 10_000, most: 3_600_000 };

/**
 * A key-value store whose shards are spread over the members, each with a backup. See {@link Peer.store}. A key is
 * well-formed text of 1 to 1,024 bytes, and a value has up to 1 MiB. `set`, `update`, `increment` and `getOrSet` reject
 * any other string as a key. The other methods treat it as an absent key.
 *
 * Calls reject with a {@link GossipError}: INVALID_OPTION or INVALID_VALUE for bad input; STORE_FULL; NOT_OWNER if no
 * member holds the key's shard in time; REQUEST_FAILED after any other timeout; STOPPED.
 * A write that rejects with NOT_OWNER, REQUEST_FAILED or STOPPED may still have been applied.
 */
export class Store<Schema extends StandardSchema | undefined = undefined, Value = unknown> {
  /** The name of the store. */
  readonly name: string;
  readonly #member: StoreMember;
  readonly #values: StoreValues;
  readonly #ttlMs: number;
  readonly #hasCodec: boolean;

  /** @internal */
  constructor(member: StoreMember, values: StoreValues, options: StoreOptions<Schema, Value>) {
    this.name = member.name;
    this.#member = member;
    this.#values = values;
    this.#ttlMs = this.#lifetimeOf(options.ttlMs ?? member.rules.ttlMs ?? Infinity);
    this.#hasCodec = options.codec !== undefined && options.codec !== json();
  }

  /**
   * Resolves with the value of a key, or with undefined if the key is absent.
   *
   * ```ts
   * const cart = await peer.store("carts").get("ada");
   * ```
   *
   * @throws {@link GossipError} INVALID_VALUE if the stored value cannot be decoded or does not match the schema; the
   * common errors of a {@link Store}.
   */
  get(key: string): Promise<ReceivedValue<Schema, Value> | undefined>;
  get(key: string, extra?: unknown): Promise<ReceivedValue<Schema, Value> | undefined> {
    return this.#member.caller.call(
      () => this.#plainOperation("get", key, extra),
      ({ value }) => this.#decode(value),
    );
  }

  /**
   * Resolves with a key's value, version and expiry time, or with undefined if the key is absent.
   *
   * @throws {@link GossipError} As {@link Store.get}.
   */
  entry(key: string): Promise<StoreEntry<ReceivedValue<Schema, Value>> | undefined> {
    return this.recentEntry(key, 0);
  }

  /**
   * @internal Like `entry`, but the returned expiry time may be stale: it may miss the `touch` calls with `ifVersion`
   * that were made in the last `lagMs` milliseconds. The value and the version are always current.
   */
  recentEntry(
    key: string,
    lagMs: number,
  ): Promise<StoreEntry<ReceivedValue<Schema, Value>> | undefined> {
    return this.#entry(() => {
      const operation = this.#operation("get", key);
      operation.expiryLagMs = lagMs;
      return operation;
    });
  }

  /** @internal Like `entry`, but changes neither the counts of hits and misses, nor the eviction order. */
  peek(key: string): Promise<StoreEntry<ReceivedValue<Schema, Value>> | undefined> {
    const make = () => ({ ...this.#operation("get", key), expiryLagMs: 0, isPeek: true });
    return this.#entry(make);
  }

  #entry(make: () => Operation): Promise<StoreEntry<ReceivedValue<Schema, Value>> | undefined> {
    return this.#member.caller.call(make, (answer, now) => {
      if (answer.value === undefined) return undefined;
      const value = this.#decode(answer.value) as ReceivedValue<Schema, Value>;
      return {
        value,
        version: answer.version,
        expiresAt: this.#member.caller.expiryOf(answer, now),
      };
    });
  }

  /**
   * Resolves with the value of a key. If the key is absent, one call in the whole cluster runs its loader and stores
   * the result, while the other calls wait for it. If a loader throws, only its own call rejects. The error is not
   * cached, and a waiting call runs its own loader next.
   *
   * If the key is written or deleted during the load, the loaded value is not stored. While loads keep failing, several
   * loaders run concurrently. In a store that evicts, a stored value that does not match the schema is also reloaded.
   *
   * ```ts
   * const page = await peer.store("pages").getOrSet(
   *   "home",
   *   async ({ signal }) => (await fetch("https://example.com", { signal })).text(),
   *   { ttlMs: 60_000 },
   * );
   * ```
   *
   * @throws {@link GossipError} REQUEST_FAILED after `loadTimeoutMs`; whatever this call's loader throws; the common
   * errors of a {@link Store}.
   */
  getOrSet(
    key: string,
    load: (context: {
      readonly signal: AbortSignal;
    }) => PublishedValue<Schema, Value> | PromiseLike<PublishedValue<Schema, Value>>,
    options: GetOrSetOptions = {},
  ): Promise<ReceivedValue<Schema, Value>> {
    const getOrSet = async (): Promise<ReceivedValue<Schema, Value>> => {
      const { caller, loads } = this.#member;
      const { operation, timeoutMs } = caller.warnIfRefused(() => {
        const { ttlMs, loadTimeoutMs } = this.#known("getOrSet", options, [
          "ttlMs",
          "loadTimeoutMs",
        ]);
        const timeoutMs = loadTimeoutOf(loadTimeoutMs);
        if (typeof load !== "function")
          throw invalidOption("getOrSet needs a function that loads the value");
        checkKey(key);
        return { operation: this.#operation("get", key, undefined, ttlMs), timeoutMs };
      });
      const found = await caller.call(
        () => operation,
        ({ value }) => value,
      );
      const values = this.#values;
      const hit = found === undefined ? undefined : values.decodeQuietly(found);
      if (hit?.type === "set") return hit.value as ReceivedValue<Schema, Value>;
      const run = async (signal: AbortSignal): Promise<Loaded> => {
        const value = await load({ signal });
        return { text: caller.warnIfRefused(() => values.encode(value)) };
      };
      const isMiss = found === undefined || loads.replacesInvalid;
      const text = isMiss ? (await loads.add({ operation, timeoutMs, values, run })).text : found;
      return this.#decode(text) as ReceivedValue<Schema, Value>;
    };
    return kept(getOrSet());
  }

  /**
   * @internal Loads and stores a missing key, as {@link getOrSet} does after a miss. Here the loader chooses the TTL,
   * and may return undefined if it finds nothing. `isStored` is true if this call's own loader ran and its value was
   * stored, which a concurrent write can prevent.
   */
  async fill(
    key: string,
    load: () => Promise<{ readonly value: unknown; readonly ttlMs?: number } | undefined>,
    timeoutMs: number,
  ): Promise<{ readonly value: unknown; readonly isStored: boolean }> {
    const values = this.#values;
    const run = async (): Promise<Loaded | undefined> => {
      const found = await load();
      return (
        found && { text: values.encode(found.value), ttlMs: found.ttlMs && lifetimeOf(found.ttlMs) }
      );
    };
    const operation = this.#operation("get", key);
    const { text, isStored } = await this.#member.loads.add({
      operation,
      timeoutMs,
      values,
      run,
      mayFindNothing: true,
    });
    return { value: this.#decode(text), isStored };
  }

  /**
   * Writes a value. Resolves with true once the value is stored, also at the key's backup member if there is one.
   * Resolves with false if the `ifVersion` option does not match the key's version.
   *
   * ```ts
   * const carts = peer.store("carts");
   * await carts.set("ada", ["tea"], { ttlMs: 3_600_000 });
   * const isNew = await carts.set("bob", [], { ifVersion: 0 });
   * ```
   *
   * @throws {@link GossipError} INVALID_VALUE if the value exceeds 1 MiB, cannot be encoded or does not match the
   * schema; STORE_FULL; the common errors of a {@link Store}.
   */
  set(
    key: string,
    value: PublishedValue<Schema, Value>,
    options?: StoreSetOptions,
  ): Promise<boolean>;
  set(
    key: string,
    value: unknown,
    options: StoreSetOptions = {},
    extra?: unknown,
  ): Promise<boolean> {
    return this.#member.caller.call(() => {
      const { ttlMs, ifVersion } = this.#known("set", options, ["ttlMs", "ifVersion"]);
      refuseExtra("store.set", key, extra);
      if (ifVersion !== undefined) checkVersion("ifVersion", ifVersion);
      return this.#operation("set", key, this.#values.encode(value), ttlMs, ifVersion);
    }, isDone);
  }

  /**
   * Changes a value atomically, and resolves with the key's resulting value. `change` must be synchronous, and runs
   * again after a conflict. If it returns undefined, nothing changes. `ttlMs` applies only if the key is created; an
   * existing key keeps its expiry.
   *
   * ```ts
   * import { json } from "gossip";
   *
   * const carts = peer.store("carts", { codec: json<string[]>() });
   * await carts.update("ada", (items = []) => [...items, "tea"]);
   * ```
   *
   * @throws {@link GossipError} INVALID_VALUE if `change` returns a promise; whatever `change` throws; the errors of
   * {@link Store.get} and {@link Store.set}.
   */
  update(
    key: string,
    change: (
      value: ReceivedValue<Schema, Value> | undefined,
    ) => PublishedValue<Schema, Value> | undefined,
    options: LifetimeOptions = {},
  ): Promise<ReceivedValue<Schema, Value> | undefined> {
    const { caller } = this.#member;
    const make = (): Operation => {
      const { ttlMs } = this.#known("update", options, ["ttlMs"]);
      if (typeof change === "function") return this.#operation("set", key, undefined, ttlMs);
      throw invalidOption(
        `update needs a function that returns the new value, not ${typeText(change)}`,
      );
    };
    const changeText = keepContext((text: string | undefined) => {
      const value = change(this.#decode(text));
      if (value === undefined) return undefined;
      return caller.warnIfRefused(() => this.#values.encode(checkSynchronous(value)));
    });
    return caller.update(make, changeText, (text) => this.#decode(text));
  }

  /**
   * Adds `by` to a key's number, and resolves with the sum and the key's expiry time. An absent key counts as 0.
   * `ttlMs` applies only if the key is created; an existing key keeps its expiry.
   *
   * ```ts
   * const { value: attempts } = await peer.store("logins").increment("ada", 1, { ttlMs: 60_000 });
   * ```
   *
   * @throws {@link GossipError} INVALID_VALUE if `by`, the stored value or the sum is not a finite number;
   * INVALID_OPTION if the store has a codec other than `json()`; STORE_FULL; the common errors of a {@link Store}.
   */
  increment(
    key: string,
    by = 1,
    options: LifetimeOptions = {},
  ): Promise<{ readonly value: number; readonly expiresAt: number | undefined }> {
    return this.#member.caller.call(
      () => {
        const { ttlMs } = this.#known("increment", options, ["ttlMs"]);
        if (this.#hasCodec)
          throw invalidOption("increment needs a store without a codec, or with json()");
        if (Number.isFinite(by)) return this.#operation("increment", key, String(by), ttlMs);
        throw new GossipError(
          "INVALID_VALUE",
          `increment needs a finite number, not ${numberText(by)}`,
        );
      },
      (answer, now) => {
        const expiresAt = this.#member.caller.expiryOf(answer, now);
        if (isDone(answer)) return { value: Number(answer.value?.slice(1)), expiresAt };
        const message =
          "increment found a value that is no number, or the sum is too large: delete the key, or use another";
        throw this.#member.caller.refused(new GossipError("INVALID_VALUE", message));
      },
    );
  }

  /**
   * Gives a key a new lifetime, by default the store's `ttlMs`. Resolves with false if the key is absent, or
   * `ifVersion` does not match.
   *
   * @throws {@link GossipError} INVALID_OPTION for an invalid lifetime or version; the common errors of a
   * {@link Store}.
   */
  touch(
    key: string,
    ttlMs?: number,
    options?: Pick<StoreSetOptions, "ifVersion">,
  ): Promise<boolean> {
    return this.#member.caller.call(() => {
      const { ifVersion } = knownOptions("store.touch", options ?? {}, ["ifVersion"]);
      if (ifVersion !== undefined) checkVersion("ifVersion", ifVersion);
      return this.#operation("touch", key, undefined, ttlMs, ifVersion);
    }, isDone);
  }

  /**
   * Deletes a key. Resolves with true if the key existed.
   *
   * ```ts
   * await peer.store("carts").delete("ada");
   * ```
   *
   * @throws {@link GossipError} The common errors of a {@link Store}.
   */
  delete(key: string): Promise<boolean>;
  delete(key: string, options?: unknown): Promise<boolean> {
    return this.#member.caller.call(() => this.#plainOperation("delete", key, options), isDone);
  }

  /**
   * Deletes a key only if it still has the version that {@link entry} returned. Otherwise resolves with false.
   *
   * @throws {@link GossipError} INVALID_OPTION for an invalid version; the common errors of a {@link Store}.
   */
  deleteIf(key: string, version: number): Promise<boolean> {
    return this.#member.caller.call(() => {
      checkVersion("the version", version);
      return this.#operation("deleteIf", key, undefined, undefined, version);
    }, isDone);
  }

  /**
   * Deletes a key, and resolves with its value, or with undefined if the key is absent. If several callers take the
   * same key, only one gets the value.
   *
   * @throws {@link GossipError} INVALID_VALUE if the stored value cannot be decoded or does not match the schema, in
   * which case the key is still deleted; the common errors of a {@link Store}.
   */
  take(key: string): Promise<ReceivedValue<Schema, Value> | undefined>;
  take(key: string, extra?: unknown): Promise<ReceivedValue<Schema, Value> | undefined> {
    return this.#member.caller.call(
      () => this.#plainOperation("take", key, extra),
      ({ value }) => this.#decode(value),
    );
  }

  /**
   * Deletes all keys, or all keys with a prefix. It is not atomic: each shard is cleared separately.
   *
   * @throws {@link GossipError} INVALID_OPTION for any option other than `prefix`; the common errors of a
   * {@link Store}.
   */
  clear(options: KeyFilter = {}): Promise<void> {
    const clear = async (): Promise<void> => {
      // A misspelt or unset prefix must not delete every key, even if its value is undefined.
      const names = typeof options === "object" && options !== null ? Object.keys(options) : [];
      if (names.length > 0 && this.#known("clear", options, ["prefix"]).prefix === undefined)
        throw invalidOption(
          "the prefix of store.clear is undefined: give a string, or no options to delete every key",
        );
      const prefix = this.#prefixOf("clear", options);
      if (prefix === undefined) return;
      // An earlier update may write after its shard has been cleared, so queue a delete behind it.
      const deletes = this.#member.caller.updates
        .keysStartingWith(prefix)
        .map((key) => this.delete(key));
      for (const shards of this.#shardGroups())
        await Promise.all(shards.map((shard) => scan(this.#member, "clear", shard, prefix)));
      await Promise.all(deletes);
    };
    return kept(clear(), (error) => this.#member.caller.refused(error));
  }

  /**
   * Iterates over all keys, or all keys with a prefix, in no particular order. A key that exists throughout the
   * iteration is listed exactly once.
   *
   * @throws {@link GossipError} The common errors of a {@link Store}.
   */
  async *keys(options: KeyFilter = {}): AsyncGenerator<string, void, undefined> {
    const prefix = this.#prefixOf("keys", options);
    if (prefix === undefined) return;
    for (const shards of this.#shardGroups()) {
      const firstPages = await Promise.all(
        shards.map((shard) => keysOfShard(this.#member, shard, prefix)),
      );
      for (let [index, page] of firstPages.entries()) {
        yield* page.keys;
        while (page.hasMore) {
          page = await keysOfShard(this.#member, shards[index] ?? 0, prefix, page.keys.at(-1));
          yield* page.keys;
        }
      }
    }
  }

  /**
   * Resolves once every shard is open, and has a backup if there are at least two holders. Other store calls may be
   * made before it resolves.
   *
   * Await it before your server listens. During a deployment, once there are as many new replicas of your service as
   * old ones, it also waits until each shard has a copy at a new replica. The platform may then kill all old replicas
   * together. If those copies cannot be made, or take longer than `timeoutMs` (by default a minute), it logs a warning
   * and resolves.
   *
   * While a shard is closed or lacks its backup, it waits without a limit, unless you pass `timeoutMs`. At that timeout
   * it rejects. It resolves instead if the store waits for absent members' journals, and `recoveryMs` is not set.
   *
   * @throws {@link GossipError} NOT_READY as described above; STOPPED. Whatever the signal was aborted with.
   */
  ready(options: WaitOptions = {}): Promise<void> {
    return withKnownOptions("store.ready", options, WAIT_OPTIONS, () =>
      kept(this.#member.ready(options)),
    );
  }

  /**
   * Opens the shards that stay closed because they have only old copies, or wait for absent members. It is what
   * `gossip store accept-old` calls. **Deleted keys may return, and spent tokens may be taken again,** so call it only
   * after a restore, or if the members with later copies are gone for good. Resolves with the number of opened shards.
   *
   * @throws {@link GossipError} NOT_READY if a shard is still closed after `timeoutMs`, by default a minute; STOPPED.
   */
  acceptOldCopies(options: WaitOptions = {}): Promise<number> {
    return kept(
      this.#member.acceptOldCopies(this.#known("acceptOldCopies", options, WAIT_OPTIONS)),
    );
  }

  #operation(
    name: Operation["name"],
    givenKey: string,
    value?: string,
    ttlMs?: number,
    ifVersion?: number,
  ): Operation {
    const mayCreateKey = name === "set" || name === "increment";
    const isAbsent = !mayCreateKey && isImpossibleKey(givenKey);
    if (!isAbsent) checkKey(givenKey);
    const key = isAbsent ? IMPOSSIBLE_KEY : givenKey;
    const lifetimeMs = ttlMs === undefined ? this.#ttlMs : this.#lifetimeOf(ttlMs);
    return keyOperation(this.#member, name, key, value, lifetimeMs, ifVersion);
  }

  /** The operation of a call that takes only a key. */
  #plainOperation(name: "get" | "take" | "delete", key: string, extra: unknown): Operation {
    refuseExtra(`store.${name}`, key, extra);
    if (typeof extra === "object" && Object.keys(extra ?? {}).length > 0) {
      const advice = name === "delete" ? "to delete only one version, use deleteIf" : "remove them";
      throw invalidOption(`store.${name} takes no options: ${advice}`);
    }
    return this.#operation(name, key);
  }

  #lifetimeOf(ttlMs: number): number {
    const lifetimeMs = lifetimeOf(ttlMs);
    refuseTimestamp(lifetimeMs);
    return lifetimeMs;
  }

  *#shardGroups(): Generator<number[]> {
    const all = Array.from({ length: this.#member.shardCount }, (_, shard) => shard);
    while (all.length > 0) yield all.splice(0, CONCURRENT_SCANS);
  }

  /** Validates and returns the `prefix` option. Returns undefined if no valid key can start with that prefix. */
  #prefixOf(call: string, options: KeyFilter): string | undefined {
    const { prefix = "" } = this.#known(call, options, ["prefix"]);
    if (prefix === "") return prefix;
    if (isImpossibleKey(prefix)) return undefined;
    checkName(prefix, "a prefix", MAX_KEY_BYTES);
    return plainPrefix(prefix);
  }

  #known<Options extends object>(
    call: string,
    options: Options,
    names: readonly string[],
  ): Options {
    if (typeof options === "object" && options !== null)
      return knownOptions(`store.${call}`, options, names);
    throw notAnObject(`store.${call}`, options, names);
  }

  #decode(text: string | undefined): ReceivedValue<Schema, Value> | undefined {
    return text === undefined
      ? undefined
      : (this.#values.decode(text) as ReceivedValue<Schema, Value>);
  }
}

function loadTimeoutOf(givenMs = LOAD_TIMEOUT_MS.byDefault): number {
  const { most } = LOAD_TIMEOUT_MS;
  if (typeof givenMs === "number" && givenMs >= 1 && givenMs <= most) return Math.ceil(givenMs);
  throw invalidOption(`loadTimeoutMs is ${optionText(givenMs)}: give 1 to ${most} milliseconds`);
}

function checkSynchronous(value: unknown): unknown {
  if (!isThenable(value)) return value;
  void kept(Promise.resolve(value));
  throw new GossipError(
    "INVALID_VALUE",
    "the function of update has returned a promise: make it synchronous, and await what it needs before the call",
  );
}

function checkVersion(what: string, version: number): void {
  if (!(Number.isSafeInteger(version + 1) && version >= 0))
    throw invalidOption(`${what} is ${numberText(version)}: give the version of an entry, or 0`);
}

/**
 * Formats an argument that should be a number for an error message. If it is not a number, only its type is shown. A
 * caller who is used to a Redis client may have passed a stored value or a field name in this position.
 */
function numberText(given: unknown): string {
  return typeof given === "number" ? String(given) : typeText(given);
}

function isDone({ outcome }: Answer): boolean {
  return outcome === "done";
}
