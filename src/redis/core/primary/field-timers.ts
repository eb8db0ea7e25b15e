// Deletes the fields of hashes when their lifetimes end. `stored-format.ts` defines the timers. Each is an expiring record,
// so a new primary finds it as it finds an expiring key, without reading any hash.

import type { AtomicView } from "../../../store/core/atomic/atomic-view.js";
import { classOf } from "../../../store/core/memory/record-classes.js";
import type { Session } from "../commands/session.js";
import { firstExpiryOf, Hash, hasLifetimes } from "../data/hash.js";
import { expiryIn, HIDDEN_DATABASE, headMarkOf, TIMER_MARKS } from "../data/stored-format.js";
import type { Address, Value } from "../data/value.js";
import type { Integer } from "../numbers.js";
import { pack } from "../packing.js";

export class FieldTimers {
  readonly #view: AtomicView;
  readonly #onSet: (timerKey: string, atMs: Integer) => void;

  constructor(view: AtomicView, onSet: (timerKey: string, atMs: Integer) => void) {
    this.#view = view;
    this.#onSet = onSet;
  }

  /** A timer may be early. So a hash whose lifetimes are renewed seldom rewrites it. */
  onSaving(value: Value): void {
    if (!hasTimer(value)) return;
    const key = timerKeyOf(value.address);
    const atMs = firstExpiryOf(value);
    const timer = this.#view.read(key);
    if (atMs === undefined || timer === undefined || atMs < (expiryIn(timer) as Integer))
      this.#set(key, atMs);
  }

  onLeaving(value: Value): void {
    if (hasTimer(value)) this.#set(timerKeyOf(value.address), undefined);
  }

  /** Deletes up to `most` expired fields of a timer's hash, and returns their number. */
  ring(db: Session, timerKey: string, most: number): number {
    const address = db.keyspace.addressIn(timerKey.slice(1));
    const value = address && db.keyspace.live(address);
    const count = value?.type === "hash" ? new Hash(value, db.nowMs).deleteExpired(most) : 0;
    this.#set(timerKey, value && firstExpiryOf(value));
    if (value === undefined || count === 0) return 0;
    db.database = value.address.database;
    db.host.onFieldsExpired(count);
    db.changed(value, "hexpired");
    return count;
  }

  #set(key: string, atMs: Integer | undefined): void {
    if (atMs === undefined) return this.#view.write(key, undefined);
    this.#view.write(key, headMarkOf("string", true) + pack([String(atMs), ""]));
    this.#onSet(key, atMs);
  }
}

/** Counts the timers of each database, from the counts of the records by class. */
export function timerCountsIn(counts: Int32Array): number[] {
  return Array.from(TIMER_MARKS, (mark) => counts[classOf(mark.charCodeAt(0), 1)] ?? 0);
}

function hasTimer(value: Value): boolean {
  return hasLifetimes(value) && value.address.database !== HIDDEN_DATABASE;
}

function timerKeyOf({ database, headKey }: Address): string {
  return TIMER_MARKS[database] + headKey;
}
