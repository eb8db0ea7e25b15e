// FLUSHDB and FLUSHALL. Deleting a million keys at once would block the primary until it is replaced. So a large flush
// only stores which databases it empties. The following batches delete their keys in steps, and run no command until
// that is done.

import type { AtomicView } from "../../../store/core/atomic/atomic-view.js";
import type { Keyspace } from "../data/keyspace.js";
import { HEAP_BYTES } from "../data/memory-meter.js";
import { databaseIn, HIDDEN_DATABASE } from "../data/stored-format.js";

const FLUSH_KEY = "flush";
/** The hidden key for {@link PastFlushes}, as JSON. Only a flush in a copy that has opened empty creates it. */
const PAST_KEY = "past-flushes";
const STEP_RECORDS = 10_000;

interface PastFlushes {
  /** The history to which the flushes have been applied. */
  readonly since: number;
  /** The stamp of each database's latest flush. */
  readonly stamps: Record<number, number>;
}

export class Flushing {
  isRunning: boolean;
  readonly #view: AtomicView;
  readonly #keyspace: Keyspace;
  #cursor = 0;

  constructor(view: AtomicView, keyspace: Keyspace) {
    this.#view = view;
    this.#keyspace = keyspace;
    this.isRunning = this.#mustRepeat || keyspace.peek(HIDDEN_DATABASE, FLUSH_KEY) !== undefined;
  }

  /** With `isUrgent`, it deletes all keys now, because the rest of a transaction or a script follows. */
  begin(databases: readonly number[], isUrgent: boolean): void {
    const keyspace = this.#keyspace;
    if (this.#view.mayRegainRecords) {
      const stamps = this.#past?.stamps ?? {};
      for (const database of databases) stamps[database] = this.#view.newStamp();
      this.#remember(stamps);
    }
    if (databases.every((database) => keyspace.countsOf(database).keys === 0)) return;
    keyspace.create(HIDDEN_DATABASE, FLUSH_KEY, "string").text = String.fromCharCode(...databases);
    this.isRunning = true;
    this.#cursor = 0;
    // A step is small, and a flush must not be refused.
    if (!isUrgent) keyspace.meter.restart();
    this.step(isUrgent ? Infinity : STEP_RECORDS);
  }

  step(recordCount = STEP_RECORDS): void {
    if (this.#mustRepeat) this.#repeat();
    const mark = this.#keyspace.peek(HIDDEN_DATABASE, FLUSH_KEY);
    this.isRunning = mark !== undefined;
    if (mark === undefined) return;
    this.#cursor = this.#deleteKeys(this.#cursor, recordCount, (database) =>
      mark.text.includes(String.fromCharCode(database)),
    );
    this.isRunning = this.#cursor !== 0;
    if (!this.isRunning) this.#keyspace.delete(mark);
  }

  /** Whether a lost copy has been merged since a flush. The records show this, so a successor knows it too. */
  get #mustRepeat(): boolean {
    const past = this.#past;
    return past !== undefined && past.since !== this.#view.since;
  }

  /** Deletes the keys that a lost copy has brought back into flushed databases. */
  #repeat(): void {
    const stamps = this.#past?.stamps ?? {};
    const isFlushed = (database: number, key: string): boolean =>
      this.#view.stampOf(key) < (stamps[database] ?? 0);
    this.#deleteKeys(0, Infinity, isFlushed);
    this.#remember(stamps);
  }

  get #past(): PastFlushes | undefined {
    const value = this.#keyspace.peek(HIDDEN_DATABASE, PAST_KEY);
    return value && JSON.parse(value.text);
  }

  #remember(stamps: PastFlushes["stamps"]): void {
    const past: PastFlushes = { since: this.#view.since, stamps };
    this.#keyspace.create(HIDDEN_DATABASE, PAST_KEY, "string").text = JSON.stringify(past);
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
      if (!isSelected(databaseIn(key) ?? HIDDEN_DATABASE, key)) return;
      headKeys.push(key);
      keyspace.meter.expect(headKeys.length * HEAP_BYTES.record);
    });
    for (const headKey of headKeys) {
      const address = keyspace.addressIn(headKey);
      const value = address && keyspace.stored(address);
      if (value !== undefined) keyspace.delete(value);
    }
    return next;
  }
}
