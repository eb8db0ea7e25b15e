// FLUSHDB and FLUSHALL. Deleting a million keys at once would block the primary until it is replaced. So a large flush
// only stores which databases it empties. The following batches delete their keys in steps, and run no command until
// that is done.

import type { AtomicView } from "../../../store/core/atomic/atomic-view.js";
import type { Keyspace } from "../data/keyspace.js";
import { databaseIn, HIDDEN_DATABASE } from "../data/stored-format.js";

const FLUSH_KEY = "flush";
const STEP_RECORDS = 10_000;

export class Flushing {
  isRunning: boolean;
  readonly #view: AtomicView;
  readonly #keyspace: Keyspace;
  #cursor = 0;

  constructor(view: AtomicView, keyspace: Keyspace) {
    this.#view = view;
    this.#keyspace = keyspace;
    this.isRunning = keyspace.peek(HIDDEN_DATABASE, FLUSH_KEY) !== undefined;
  }

  /** With `isUrgent`, it deletes all keys now, because the rest of a transaction or a script follows. */
  begin(databases: readonly number[], isUrgent: boolean): void {
    const keyspace = this.#keyspace;
    if (databases.every((database) => keyspace.countsOf(database).keys === 0)) return;
    keyspace.create(HIDDEN_DATABASE, FLUSH_KEY, "string").text = String.fromCharCode(...databases);
    this.isRunning = true;
    this.#cursor = 0;
    this.step(isUrgent ? Infinity : STEP_RECORDS);
  }

  step(recordCount = STEP_RECORDS): void {
    const keyspace = this.#keyspace;
    const mark = keyspace.peek(HIDDEN_DATABASE, FLUSH_KEY);
    if (mark === undefined) return;
    const headKeys: string[] = [];
    keyspace.save();
    this.#cursor = this.#view.scan(this.#cursor, recordCount, 0, (key) => {
      if (mark.text.includes(String.fromCharCode(databaseIn(key) ?? HIDDEN_DATABASE)))
        headKeys.push(key);
    });
    for (const headKey of headKeys) {
      const address = keyspace.addressIn(headKey);
      const value = address && keyspace.stored(address);
      if (value !== undefined) keyspace.delete(value);
      // Do not count deleted values against the limit on handled bytes, because they are not kept in memory.
      keyspace.handledBytes = 0;
    }
    this.isRunning = this.#cursor !== 0;
    if (!this.isRunning) keyspace.delete(mark);
  }
}
