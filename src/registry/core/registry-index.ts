// The entries of all members by table and key, and the observers of their changes.

import { bytesOfText } from "../../base/core/byte-text.js";
import { PrefixObservers, SortedKeys } from "../../base/core/collections/prefix-index.js";
import type { Change } from "./registry-frames.js";

/** The stored value that each member has set for one key, by the member's address. */
export type Owners = ReadonlyMap<string, string>;

/** Called after an entry was set, or deleted if `value` is undefined. */
export type RegistryObserver = (
  key: string,
  owner: string,
  value: Uint8Array | undefined,
  now: number,
) => void;

const NOBODY: Owners = new Map();

interface Table {
  /**
   * The table's values by key. Usually only one member has set a key. That member and its value are then stored as a
   * plain object, because a Map would take twice the memory.
   */
  readonly entries: Map<
    string,
    { readonly owner: string; readonly value: string } | Map<string, string>
  >;
  readonly keys: SortedKeys;
}

/** The merged view of all members' entries, which the registry's readers query and observe. */
export class RegistryIndex {
  readonly #tables = new Map<string, Table>();
  readonly #observers = new PrefixObservers<RegistryObserver>();
  readonly #expected = new Map<string, () => unknown>();

  /** The names of the tables that have entries. */
  tables(): Iterable<string> {
    return this.#tables.keys();
  }

  keyCount(table: string): number {
    return this.#tables.get(table)?.entries.size ?? 0;
  }

  /** Returns the table's keys that start with `prefix`, in sorted order. */
  keys(table: string, prefix = ""): string[] {
    return this.#tables.get(table)?.keys.withPrefix(prefix) ?? [];
  }

  /**
   * Returns the members that have set a key, including this peer, with their values. The map is valid only until the
   * next change.
   */
  ownersOf(table: string, key: string): Owners {
    const held = this.#tables.get(table)?.entries.get(key) ?? NOBODY;
    return "owner" in held ? new Map<string, string>().set(held.owner, held.value) : held;
  }

  /**
   * Calls the observer for each later change of the table's keys that start with `prefix`, including local changes.
   * Returns a function that unsubscribes the observer.
   */
  observe(table: string, observer: RegistryObserver, prefix = ""): () => void {
    return this.#observers.add(table, prefix, observer);
  }

  /** Calls `addObservers` when one of these tables gets its first entry, in time for them to see that entry. */
  expect(tables: readonly string[], addObservers: () => unknown): void {
    for (const table of tables) this.#expected.set(table, addObservers);
  }

  /**
   * Applies all of a member's changes before calling any observer, so that no observer sees an intermediate state that
   * the member never had.
   */
  apply(owner: string, changes: readonly Change[], now: number): void {
    for (const { table, key, value } of changes) {
      if (value === undefined) this.#delete(table, key, owner);
      else this.#set(table, key, owner, value);
    }
    for (const { table, key, value } of changes) {
      let bytes: Uint8Array | undefined;
      this.#observers.forEach(table, key, (observer) => {
        if (value !== undefined) bytes ??= bytesOfText(value);
        observer(key, owner, bytes, now);
      });
    }
  }

  #set(name: string, key: string, owner: string, value: string): void {
    const table = this.#tables.get(name) ?? this.#newTable(name);
    const held = table.entries.get(key);
    if (held === undefined) table.keys.add(key);
    if (held !== undefined && !("owner" in held)) held.set(owner, value);
    else if (held === undefined || held.owner === owner) table.entries.set(key, { owner, value });
    else table.entries.set(key, new Map([[held.owner, held.value]]).set(owner, value));
  }

  #newTable(name: string): Table {
    this.#expected.get(name)?.();
    const table: Table = { entries: new Map(), keys: new SortedKeys() };
    this.#tables.set(name, table);
    return table;
  }

  #delete(name: string, key: string, owner: string): void {
    const table = this.#tables.get(name);
    const held = table?.entries.get(key);
    if (table === undefined || held === undefined) return;
    const isLast = "owner" in held ? held.owner === owner : held.delete(owner) && held.size === 0;
    if (!isLast) return;
    table.entries.delete(key);
    table.keys.delete(key);
    if (table.entries.size === 0) this.#tables.delete(name);
  }
}
