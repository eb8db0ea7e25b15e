// The entries of all members by table and key, and the observers of their changes.

import type { Change } from "./registry-frames.js";

/** The value that each member has set for one key, by the member's address. */
export type Owners = ReadonlyMap<string, Uint8Array>;

/** Called after an entry was set, or deleted if `value` is undefined. */
export type RegistryObserver = (
  key: string,
  owner: string,
  value: Uint8Array | undefined,
  now: number,
) => void;

const NOTHING = new Map<never, never>();

/** What readers of the registry see. */
export class RegistryIndex {
  readonly #tables = new Map<string, Map<string, Map<string, Uint8Array>>>();
  readonly #observers = new Map<string, Set<RegistryObserver>>();

  /** The names of the tables that have entries. */
  tables(): Iterable<string> {
    return this.#tables.keys();
  }

  /** All keys of a table. The map is live: copy it to keep it. */
  entries(table: string): ReadonlyMap<string, Owners> {
    return this.#tables.get(table) ?? NOTHING;
  }

  /** The members that have set a key, this one included. The map is live: copy it to keep it. */
  ownersOf(table: string, key: string): Owners {
    return this.#tables.get(table)?.get(key) ?? NOTHING;
  }

  /** Reports each later change of a table, our own included. Returns a function that ends that. */
  observe(table: string, observer: RegistryObserver): () => void {
    const observers = this.#observers.get(table) ?? new Set();
    this.#observers.set(table, observers.add(observer));
    return () => {
      if (observers.delete(observer) && observers.size === 0) this.#observers.delete(table);
    };
  }

  /** Applies all changes before it calls an observer, so that none sees a state that the owner never had. */
  apply(owner: string, changes: readonly Change[], now: number): void {
    for (const change of changes) this.#write(owner, change);
    for (const { table, key, value } of changes) {
      for (const observer of this.#observers.get(table) ?? []) observer(key, owner, value, now);
    }
  }

  #write(owner: string, { table, key, value }: Change): void {
    const keys = this.#tables.get(table) ?? new Map<string, Map<string, Uint8Array>>();
    const owners = keys.get(key) ?? new Map<string, Uint8Array>();
    if (value === undefined) owners.delete(owner);
    else owners.set(owner, value);
    if (owners.size === 0) keys.delete(key);
    else keys.set(key, owners);
    if (keys.size === 0) this.#tables.delete(table);
    else this.#tables.set(table, keys);
  }
}
