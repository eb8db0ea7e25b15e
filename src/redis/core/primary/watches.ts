// WATCH. The client keeps what it has seen of each key, so the primary needs no state for a key that exists, and such
// a watch survives a failover. For an absent key, the primary notes whether it is created.

import { setLatest } from "../../../base/core/collections/latest-entries.js";
import type { Keyspace } from "../data/keyspace.js";
import type { Address } from "../data/value.js";
import { detached, pack, unpack } from "../packing.js";

/** The primary forgets the oldest absent key beyond this many. A transaction that watches it then fails, as is allowed. */
const MAX_ABSENT_KEYS = 100_000;

export class Watches {
  /** A token for each watched key that has been absent ever since. */
  readonly #absent = new Map<string, string>();
  readonly #prefix: string;
  #count = 0;
  /** The watched keys that the running batch has created. They count only if the batch is not discarded. */
  #created = new Map<string, string>();

  /** `id` must differ between primaries. */
  constructor(id: string) {
    this.#prefix = `${id} `;
  }

  /** Returns the packed watches: the database, the key and its state, for each key. */
  watch(keyspace: Keyspace, database: number, keys: readonly string[]): string {
    const stateOf = (key: string): string => {
      const version = keyspace.versionOf(database, key);
      if (version !== 0) return String(version);
      const name = detached(watchNameOf(database, key));
      const token = this.#absent.get(name) ?? this.#prefix + String(++this.#count);
      setLatest(this.#absent, name, token, MAX_ABSENT_KEYS);
      return token;
    };
    return pack(keys.flatMap((key) => [String(database), key, stateOf(key)]));
  }

  areUnchanged(keyspace: Keyspace, watches: string): boolean {
    const fields = unpack(watches);
    for (let at = 0; at < fields.length; at += 3) {
      const [database, key, state] = [Number(fields[at]), fields[at + 1] as string, fields[at + 2]];
      const version = keyspace.versionOf(database, key);
      if (
        state !== (version === 0 ? this.#absent.get(watchNameOf(database, key)) : String(version))
      )
        return false;
    }
    return true;
  }

  onAdded({ database, key }: Address): void {
    if (this.#absent.size === 0) return;
    const name = watchNameOf(database, key);
    const token = this.#absent.get(name);
    if (token === undefined) return;
    this.#absent.delete(name);
    if (!this.#created.has(name)) this.#created.set(detached(name), token);
  }

  endBatch(isDiscarded: boolean): void {
    if (this.#created.size === 0) return;
    if (isDiscarded) for (const [name, token] of this.#created) this.#absent.set(name, token);
    this.#created = new Map();
  }
}

/** One text for a database and a key. */
export function watchNameOf(database: number, key: string): string {
  return String.fromCharCode(database) + key;
}
