// The public class `Presence`: one table of the registry, typed by a schema.

import type { AsyncItems } from "../base/async-items.js";
import { kept } from "../base/callbacks.js";
import { GossipError, stopped } from "../base/core/errors.js";
import { knownOptions, refuseExtra, withKnownOptions } from "../base/input/call-options.js";
import { WAIT_OPTIONS, type WaitOptions } from "../base/time/waits.js";
import type { StandardSchema } from "../base/values/standard-schema.js";
import type { ValuesContext } from "../base/values/state-values.js";
import {
  checkKey,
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
import { ONCE_SUPPLIED } from "../mesh/core/confirmation.js";
import type { FeatureContext } from "../mesh/feature.js";
import type { RegistryObserver } from "../registry/core/registry-index.js";
import type { PeerRegistry } from "../registry/peer-registry.js";

/** The prefix of the registry table that holds a presence set. */
export const PRESENCE_PREFIX = "presence/";

/** The value that one member has set for a key. */
export interface PresenceEntry<Value = Uint8Array> {
  /** The address of the member that set the value. */
  readonly member: string;
  /** The decoded value. */
  readonly value: Value;
}

/**
 * An event of `Presence.watch`: the newest state of one member's entry for a key. The type `invalid` means that the
 * value does not match this peer's schema.
 */
export type PresenceEvent<Value = Uint8Array> = {
  readonly key: string;
  readonly member: string;
} & (
  | { readonly type: "set"; readonly value: Value }
  | { readonly type: "delete"; readonly value?: undefined }
  | { readonly type: "invalid"; readonly value?: undefined; readonly error: GossipError }
);

/** The parts of the peer that a {@link Presence} uses. */
export interface PresenceParts extends FeatureContext {
  readonly registry: PeerRegistry;
  readonly values: ValuesContext;
  /** Whether the peer is in the last stage of a leave or has stopped, and so accepts no more writes. */
  isClosed(): boolean;
  /** The open `watch()` iterators, which are closed when the peer stops. Undefined after the peer has stopped. */
  watchers(): Set<{ close(): void }> | undefined;
}

/**
 * A presence set, as returned by {@link Peer.presence}. Each member sets its own entries, and all members can read
 * them. A member's entries are removed when it fails, leaves or restarts. The set need not be closed.
 */
export class Presence<Schema extends StandardSchema | undefined = undefined, Value = Uint8Array> {
  /** The name that was passed to `Peer.presence`. */
  readonly name: string;
  readonly #parts: PresenceParts;
  readonly #table: string;
  readonly #values: StateValues<ReceivedValue<Schema, Value>>;

  /** @internal */
  constructor(parts: PresenceParts, name: string, options: ValueOptions<Schema, Value>) {
    checkName(name, "the name of a presence set");
    knownOptions("presence", options, ["schema", "codec"]);
    this.name = name;
    this.#parts = parts;
    this.#table = PRESENCE_PREFIX + name;
    this.#values = new StateValues(parts.values, `the presence set "${name}"`, options);
  }

  /** The number of keys that at least one member has set. */
  get size(): number {
    return this.#registry.keyCount(this.#table);
  }

  /**
   * Sets this member's entry for a key. Other members' entries for the same key are not affected.
   *
   * @throws {@link GossipError} INVALID_OPTION for an invalid key; INVALID_VALUE; REGISTRY_FULL; STOPPED.
   */
  set(key: string, value: PublishedValue<Schema, Value>): void;
  set(key: string, value: unknown, options?: unknown): void {
    refuseOptions(options);
    refuseExtra("presence.set", key, options);
    const { registry, isClosed } = this.#parts;
    if (isClosed()) throw stopped();
    checkKey(key);
    registry.set(this.#table, key, this.#values.encode(value));
  }

  /**
   * Deletes this member's entry for a key. It does nothing if the peer is in the last stage of a leave, or has stopped.
   *
   * @throws {@link GossipError} INVALID_OPTION for a key that is not a string.
   */
  delete(key: string): void;
  delete(key: string, options?: unknown): void {
    refuseOptions(options);
    refuseExtra("presence.delete", key, options);
    const { registry, isClosed } = this.#parts;
    if (isImpossibleKey(key)) return;
    checkKey(key);
    if (isClosed()) return;
    registry.delete(this.#table, key);
  }

  /**
   * Returns one entry for each member that has set the key, sorted by address. Values that cannot be decoded or do not
   * match the schema are reported and omitted.
   */
  get(key: string): PresenceEntry<ReceivedValue<Schema, Value>>[];
  get(key: string, extra?: unknown): PresenceEntry<ReceivedValue<Schema, Value>>[] {
    refuseExtra("presence.get", key, extra);
    this.#values.checkKeyType(key);
    const entries: PresenceEntry<ReceivedValue<Schema, Value>>[] = [];
    for (const [member, stored] of this.#registry.ownersOf(this.#table, key)) {
      const decoded = this.#values.decode(Buffer.from(stored, "latin1"));
      if (decoded.type === "set") entries.push({ member, value: decoded.value });
    }
    return entries.sort((a, b) => (a.member < b.member ? -1 : 1));
  }

  /** Whether any member has set the key. */
  has(key: string): boolean {
    this.#values.checkKeyType(key);
    return this.#registry.ownersOf(this.#table, key).size > 0;
  }

  /**
   * Returns the keys in sorted order, without decoding any values.
   *
   * @throws {@link GossipError} INVALID_OPTION if `prefix` is not a string.
   */
  keys(filter: KeyFilter = {}): string[] {
    return this.#registry.keys(this.#table, prefixOf("keys", filter));
  }

  /**
   * Returns each key together with its entries (see {@link Presence.get}), sorted by key.
   *
   * @throws {@link GossipError} INVALID_OPTION if `prefix` is not a string.
   */
  entries(filter: KeyFilter = {}): [string, PresenceEntry<ReceivedValue<Schema, Value>>[]][] {
    const prefix = prefixOf("entries", filter);
    return this.keys({ prefix }).flatMap((key) => {
      const entries = this.get(key);
      return entries.length === 0 ? [] : [[key, entries]];
    });
  }

  /**
   * Yields the current entries, and then each change. A slow reader gets only the newest state of each entry.
   *
   * @throws {@link GossipError} INVALID_OPTION if `prefix` is not a string.
   */
  watch(options: StateWatchOptions = {}): AsyncItems<PresenceEvent<ReceivedValue<Schema, Value>>> {
    const prefix = prefixOf("watch", options);
    return new StateWatcher({
      signal: options.signal,
      open: this.#parts.watchers(),
      observe: (onChange) => {
        // A space can separate the member from the key, because an address never contains one.
        const report: RegistryObserver = (key, member, value) =>
          onChange(`${member} ${key}`, value !== undefined);
        for (const key of this.keys({ prefix })) {
          for (const [member] of this.#registry.ownersOf(this.#table, key))
            onChange(`${member} ${key}`, true);
        }
        return this.#registry.observe(this.#table, report, prefix);
      },
      eventOf: (id): PresenceEvent<ReceivedValue<Schema, Value>> => {
        const space = id.indexOf(" ");
        const [member, key] = [id.slice(0, space), id.slice(space + 1)];
        const stored = this.#registry.ownersOf(this.#table, key).get(member);
        if (stored === undefined) return { type: "delete", key, member };
        return { ...this.#values.decode(Buffer.from(stored, "latin1")), key, member };
      },
    });
  }

  /**
   * Resolves when this peer has joined its cluster, has received the entries of all live members, and all of those
   * members have received this peer's entries. After one member has confirmed, members whose event loop is blocked may
   * be skipped.
   *
   * @throws {@link GossipError} NOT_READY after `timeoutMs`; STOPPED. If the signal aborts, the call rejects with the
   * signal's reason.
   */
  ready(options: WaitOptions = {}): Promise<void> {
    return withKnownOptions("ready", options, WAIT_OPTIONS, () => {
      const { registry, join } = this.#parts;
      join.fitInto(options.timeoutMs, options.signal !== undefined);
      return kept(
        registry.confirmed(options, { isJoined: () => join.hasJoined(), spares: ONCE_SUPPLIED }),
      );
    });
  }

  get #registry() {
    return this.#parts.registry.core;
  }
}

/**
 * Throws if an options object is passed, because presence writes support no options. If an option such as `seenBy` were
 * silently ignored, the caller would wrongly believe that other members have received the entry.
 */
function refuseOptions(options: unknown): void {
  if (typeof options !== "object" || options === null) return;
  const message = `presence takes no options here (${Object.keys(options)}): await ready() after the call, to wait until all members have it`;
  throw new GossipError("INVALID_OPTION", message);
}
