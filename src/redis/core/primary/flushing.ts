// FLUSHDB and FLUSHALL. Deleting a million keys at once would block the primary until it is replaced. So a large flush
// only stores which databases it empties. The following batches delete their keys in steps, and run no command until
// that is done.

import type { AtomicView } from "../../../store/core/atomic/atomic-view.js";
import type { Keyspace } from "../data/keyspace.js";
import { databaseIn, HIDDEN_DATABASE } from "../data/stored-format.js";

const FLUSH_KEY = "flush";
/** The hidden key for the stamp of each database's latest flush, as JSON. Only a copy that has opened empty writes it. */
const STAMPS_KEY = "flush-stamps";
const STEP_RECORDS = 10_000;

export class Flushing {
  isRunning: boolean;
  readonly #view: AtomicView;
  readonly #keyspace: Keyspace;
  #cursor = 0;

  constructor(view: AtomicView, keyspace: Keyspace) {
    this.#view = view;
    this.#keyspace = keyspace;
    const mustRepeat = view.hasForeignRecords && this.#flushStamps() !== undefined;
    this.isRunning = mustRepeat || keyspace.peek(HIDDEN_DATABASE, FLUSH_KEY) !== undefined;
  }

  /** With `isUrgent`, it deletes all keys now, because the rest of a transaction or a script follows. */
  begin(databases: readonly number[], isUrgent: boolean): void {
    const keyspace = this.#keyspace;
    if (this.#view.mayRegainRecords) {
      const stamps = this.#flushStamps() ?? {};
      for (const database of databases) stamps[database] = this.#view.newStamp();
      keyspace.create(HIDDEN_DATABASE, STAMPS_KEY, "string").text = JSON.stringify(stamps);
    }
    if (databases.every((database) => keyspace.countsOf(database).keys === 0)) return;
    keyspace.create(HIDDEN_DATABASE, FLUSH_KEY, "string").text = String.fromCharCode(...databases);
    this.isRunning = true;
    this.#cursor = 0;
    this.step(isUrgent ? Infinity : STEP_RECORDS);
  }

  step(recordCount = STEP_RECORDS): void {
    const mark = this.#keyspace.peek(HIDDEN_DATABASE, FLUSH_KEY);
    this.isRunning = mark !== undefined;
    if (mark === undefined) return;
    this.#cursor = this.#deleteKeys(this.#cursor, recordCount, (database) =>
      mark.text.includes(String.fromCharCode(database)),
    );
    this.isRunning = this.#cursor !== 0;
    if (!this.isRunning) this.#keyspace.delete(mark);
  }

  /** After a merge with a lost copy, deletes the keys that it has brought back into flushed databases. */
  repeat(): void {
    const stamps = this.#flushStamps();
    if (stamps === undefined) return;
    this.#deleteKeys(
      0,
      Infinity,
      (database, key) => this.#view.stampOf(key) < (stamps[database] ?? 0),
    );
  }

  #flushStamps(): Record<number, number> | undefined {
    const value = this.#keyspace.peek(HIDDEN_DATABASE, STAMPS_KEY);
    return value && JSON.parse(value.text);
  }

  /** Deletes the selected keys among about `recordCount` records from a cursor on. Returns the next cursor, or 0. */
  #deleteKeys(
    cursor: number,
    recordCount: number,
    isSelected: (database: number, headKey: string) => boolean,
  ): number {
    const keyspace = this.#keyspace;
    const headKeys: string[] = [];
    keyspace.save();
    const next = this.#view.scan(cursor, recordCount, 0, (key) => {
      if (isSelected(databaseIn(key) ?? HIDDEN_DATABASE, key)) headKeys.push(key);
    });
    for (const headKey of headKeys) {
      const address = keyspace.addressIn(headKey);
      const value = address && keyspace.stored(address);
      if (value !== undefined) keyspace.delete(value);
      // Do not count deleted values against the limit on handled bytes, because they are not kept in memory.
      keyspace.handledBytes = 0;
    }
    return next;
  }
}
