// The public class `SharedMap`, through which an application reads, writes and watches one replicated map.

import type { AsyncItems } from "../base/async-items.js";
import { kept } from "../base/callbacks.js";
import type { PrefixObservers } from "../base/core/collections/prefix-index.js";
import { GossipError, stopped } from "../base/core/errors.js";
import { knownOptions, refuseExtra, withKnownOptions } from "../base/input/call-options.js";
import { warnOfRefusal } from "../base/input/refusals.js";
import { optionText, typeText } from "../base/input/wrong-input.js";
import { SEEN_OPTIONS, WAIT_OPTIONS, type WaitOptions } from "../base/time/waits.js";
import type { StandardSchema } from "../base/values/standard-schema.js";
import type { ValuesContext } from "../base/values/state-values.js";
import {
  checkKey,
  type Decoded,
  isImpossibleKey,
  type KeyFilter,
  prefixOf,
  StateValues,
} from "../base/values/state-values.js";
import { StateWatcher, type StateWatchOptions } from "../base/values/state-watcher.js";
import {
  checkName,
  type PublishedValue,
  type ReceivedValue,
  type ValueOptions,
} from "../base/values/value-options.js";
import type { FeatureContext } from "../mesh/feature.js";
import { type MapId, mapIdKey } from "./core/map-frames.js";
import type { Maps } from "./core/maps.js";
import type { MapWaits } from "./map-waits.js";

/** Options of {@link Peer.map}. */
export interface MapOptions<
  Schema extends StandardSchema | undefined = undefined,
  Value = Uint8Array,
> extends ValueOptions<Schema, Value> {
  /**
   * Each key expires this many milliseconds after its last write. All members must use the same value. Default: never.
   */
  readonly expireAfterMs?: number | undefined;
}

/** Options that make {@link SharedMap.set} and {@link SharedMap.delete} wait until the other members have the write. */
export interface MapWriteOptions {
  /** Waits for every live member that supports maps. Members that fail or leave during the wait are skipped. */
  readonly seenBy: "all";
  /** How long to wait at most, in milliseconds. Default 10,000. A timeout does not undo the write. */
  readonly timeoutMs?: number | undefined;
  /** Cancels the wait, not the write. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * An event of `SharedMap.watch`, with the newest state of a key. The type `invalid` means that the value cannot be
 * decoded, or does not match this peer's schema.
 */
export type MapEvent<Value = Uint8Array> = { readonly key: string } & (
  | { readonly type: "set"; readonly value: Value }
  | { readonly type: "delete"; readonly value?: undefined }
  | { readonly type: "invalid"; readonly value?: undefined; readonly error: GossipError }
);

/** The parts of the peer behind a {@link SharedMap}. */
export interface MapParts extends FeatureContext {
  readonly maps: Maps;
  readonly values: ValuesContext;
  readonly waits: MapWaits;
  /** Whether the peer is leaving or has stopped, and so refuses writes. */
  isClosed(): boolean;
  /** Returns the open `watch` iterators, or undefined after the peer has stopped. */
  watchers(): Set<{ close(): void }> | undefined;
  /** The observers of changed keys, indexed by the map's id as a string and by key prefix. */
  readonly observers: PrefixObservers<(key: string, exists: boolean) => void>;
}

/**
 * A replicated map, returned by {@link Peer.map}. Every member holds a complete copy, so reads are local. For
 * concurrent writes to a key, the last writer wins. A map does not need to be closed.
 */
export class SharedMap<Schema extends StandardSchema | undefined = undefined, Value = Uint8Array> {
  /** The name with which the map was opened. */
  readonly name: string;
  readonly #parts: MapParts;
  readonly #id: MapId;
  readonly #values: StateValues<ReceivedValue<Schema, Value>>;

  /**
   * Applications get a map from `Peer.map`, and do not call this constructor.
   *
   * @internal
   */
  constructor(parts: MapParts, name: string, options: MapOptions<Schema, Value>) {
    const names = ["schema", "codec", "expireAfterMs"];
    const { expireAfterMs } = knownOptions("map", options, names);
    checkName(name, "the name of a map");
    if (
      expireAfterMs !== undefined &&
      !(Number.isSafeInteger(expireAfterMs) && expireAfterMs > 0)
    ) {
      const message = `expireAfterMs is ${optionText(expireAfterMs)}: give a whole number of milliseconds above 0`;
      throw new GossipError("INVALID_OPTION", message);
    }
    this.name = name;
    this.#parts = parts;
    this.#id = { name, lifetimeMs: expireAfterMs ?? 0 };
    this.#values = new StateValues(parts.values, `the map "${name}"`, options);
  }

  /** The number of keys, including keys whose value cannot be decoded or does not match the schema. */
  get size(): number {
    const table = this.#table;
    return table === undefined ? 0 : table.entries.size - table.tombstones;
  }

  /**
   * Returns a copy of the key's value, or undefined if the key is absent. If the value cannot be decoded or does not
   * match the schema, it logs a warning and returns undefined.
   */
  get(key: string): ReceivedValue<Schema, Value> | undefined;
  get(key: string, extra?: unknown): ReceivedValue<Schema, Value> | undefined {
    refuseExtra("map.get", key, extra);
    this.#values.checkKeyType(key);
    const decoded = this.#decode(this.#table?.entries.get(key)?.value);
    return decoded?.type === "set" ? decoded.value : undefined;
  }

  /** Whether the key has a value, even one that cannot be decoded or does not match the schema. */
  has(key: string): boolean {
    this.#values.checkKeyType(key);
    return this.#table?.entries.get(key)?.value !== undefined;
  }

  /**
   * Sets a key. The value is visible on this peer at once, and is replicated in the background. With `seenBy`, the call
   * returns a promise that resolves when the other members have the write.
   *
   * @throws {@link GossipError} INVALID_OPTION for an invalid key, INVALID_VALUE, MAP_FULL or STOPPED. With `seenBy`,
   * the promise rejects with these errors instead, or with NOT_READY after `timeoutMs`.
   */
  set(key: string, value: PublishedValue<Schema, Value>): void;
  set(key: string, value: PublishedValue<Schema, Value>, options: MapWriteOptions): Promise<void>;
  set(key: string, value: unknown, options?: MapWriteOptions): Promise<void> | void {
    return this.#write(key, options, () => {
      const stored = this.#values.encode(value);
      return Buffer.from(stored.buffer, stored.byteOffset, stored.length).toString("latin1");
    });
  }

  /**
   * Deletes a key. The map keeps a tombstone for the key until the tombstone expires or the key is set again.
   *
   * @throws {@link GossipError} INVALID_OPTION for a key that is not a string, or STOPPED. With `seenBy`, it waits and
   * rejects like {@link SharedMap.set}.
   */
  delete(key: string): void;
  delete(key: string, options: MapWriteOptions): Promise<void>;
  delete(key: string, options?: MapWriteOptions): Promise<void> | void {
    return this.#write(key, options, undefined);
  }

  /**
   * Returns the keys in sorted order, without decoding any values.
   *
   * @throws {@link GossipError} INVALID_OPTION if `prefix` is not a string.
   */
  keys(filter: KeyFilter = {}): string[] {
    const prefix = prefixOf("keys", filter);
    return this.#table?.keys.withPrefix(prefix) ?? [];
  }

  /**
   * Returns the keys and their values, sorted by key. Invalid values are logged and omitted.
   *
   * @throws {@link GossipError} INVALID_OPTION if `prefix` is not a string.
   */
  entries(filter: KeyFilter = {}): [string, ReceivedValue<Schema, Value>][] {
    const prefix = prefixOf("entries", filter);
    return this.keys({ prefix }).flatMap((key) => {
      const value = this.get(key);
      return value === undefined ? [] : [[key, value]];
    });
  }

  /**
   * Yields an event for each existing key, and then for each change. A slow reader gets only the newest state of each
   * key.
   *
   * @throws {@link GossipError} INVALID_OPTION if `prefix` is not a string.
   */
  watch(options: StateWatchOptions = {}): AsyncItems<MapEvent<ReceivedValue<Schema, Value>>> {
    const prefix = prefixOf("watch", options);
    return new StateWatcher({
      signal: options.signal,
      open: this.#parts.watchers(),
      observe: (onChange) => {
        for (const key of this.keys({ prefix })) onChange(key, true);
        return this.#parts.observers.add(mapIdKey(this.#id), prefix, onChange);
      },
      eventOf: (key): MapEvent<ReceivedValue<Schema, Value>> => {
        // Read the map's entries directly, and not through the getter `#table`. That getter removes expired entries,
        // which would change this iterator's queue while the queue is being read.
        const stored = this.#parts.maps.store.get(this.#id)?.entries.get(key)?.value;
        return { ...(this.#decode(stored) ?? { type: "delete" }), key };
      },
    });
  }

  /**
   * Waits until this peer's copy of the map is up to date. It resolves when this peer has joined, has the entries that
   * the live members held when they were asked, and has received all maps of its neighbours. A member whose application
   * thread is blocked is skipped once another member has answered.
   *
   * @throws {@link GossipError} NOT_READY after `timeoutMs`, or STOPPED. If the signal is aborted, it rejects with the
   * signal's reason.
   */
  ready(options: WaitOptions = {}): Promise<void> {
    return withKnownOptions("ready", options, WAIT_OPTIONS, () => {
      this.#parts.join.fitInto(options.timeoutMs, options.signal !== undefined);
      return kept(this.#parts.waits.mapArrived(this.#id, options));
    });
  }

  get #table() {
    const { mesh, maps, isClosed } = this.#parts;
    if (this.#id.lifetimeMs > 0 && !isClosed()) mesh.run((now) => maps.store.expire(now));
    return maps.store.get(this.#id);
  }

  #decode(stored?: string): Decoded<ReceivedValue<Schema, Value>> | undefined {
    if (stored === undefined) return undefined;
    return this.#values.decode(Buffer.from(stored, "latin1"));
  }

  /** Writes the value that `encode` returns, or deletes the key if `encode` is undefined. */
  #write(
    key: string,
    options: MapWriteOptions | undefined,
    encode: (() => string) | undefined,
  ): Promise<void> | void {
    const { mesh, maps, isClosed, waits } = this.#parts;
    const write = (): void => {
      if (isClosed()) throw stopped();
      if (encode === undefined && isImpossibleKey(key)) return;
      checkKey(key);
      const value = encode?.();
      mesh.run((now) => maps.write(this.#id, key, value, now), maps);
    };
    if (options === undefined) return write();
    const writeAndWait = async (): Promise<void> => {
      if (typeof options !== "object" || options === null) {
        const message = `the options are ${typeText(options)}: give { seenBy: "all" } or none. For a lifetime, open the map with expireAfterMs`;
        throw new GossipError("INVALID_OPTION", message);
      }
      knownOptions("a write to a map", options, SEEN_OPTIONS);
      const { seenBy, timeoutMs, signal } = options;
      if (seenBy !== "all") {
        throw new GossipError("INVALID_OPTION", `seenBy is ${String(seenBy)}: a map takes "all"`);
      }
      if (timeoutMs !== undefined && !(timeoutMs >= 0)) {
        throw new GossipError(
          "INVALID_OPTION",
          `timeoutMs is ${optionText(timeoutMs)}: give 0 or more`,
        );
      }
      signal?.throwIfAborted();
      write();
      this.#parts.join.fitInto(timeoutMs, signal !== undefined);
      await waits.writesSeen(this.#id, { timeoutMs, signal });
    };
    return kept(writeAndWait(), (error) =>
      warnOfRefusal(this.#parts.logger, `a write to the map "${this.name}"`, error),
    );
  }
}
