// Deletes each key when its lifetime ends, without an index of all keys.
//
// Invariant: a key that expires is either in a slot that is due no later than the key, or its expiry time is at least
// `#laterAtMs`, or the running sweep has yet to visit it.

import type { AtomicView } from "../../../store/core/atomic/atomic-view.js";
import type { Keyspace } from "../data/keyspace.js";
import {
  databaseIn,
  expiryIn,
  HEAD_START_BYTES,
  HIDDEN_DATABASE,
  isTimer,
} from "../data/stored-format.js";
import type { Integer } from "../numbers.js";
import { detached } from "../packing.js";
import { timerCountsIn } from "./field-timers.js";

/** Only the keys that expire within this time are in a slot. A sweep over all records finds the others in time. */
const HORIZON_MS = 60_000;
const SLOT_MS = 20;
/** One batch deletes at most this many keys and fields, or sweeps this many records. */
const STEP = 2_000;
const SWEEP_PAUSE_MS = 4;

export class Expiries {
  /** The running sweep's cursor. */
  cursor: number | undefined;
  readonly #view: AtomicView;
  readonly #keyspace: Keyspace;
  readonly #slots = new Map<number, Set<string>>();
  /** The slot of each head's key. */
  readonly #slotOf = new Map<string, number>();
  #firstSlot = Infinity;
  #laterAtMs = 0;
  #sweptAtMs = 0;

  /**
   * `cursor` resumes the sweep of the instance that this one replaces. Otherwise frequently discarded batches would
   * keep a sweep from reaching the last keys.
   */
  constructor(view: AtomicView, keyspace: Keyspace, cursor: number | undefined) {
    this.#view = view;
    this.#keyspace = keyspace;
    this.cursor = cursor;
    const expiring = keyspace.totals().expiring + keyspace.countsOf(HIDDEN_DATABASE).expiring;
    if (expiring + Math.max(...timerCountsIn(view.counts())) === 0) this.#laterAtMs = Infinity;
  }

  get dueAtMs(): number {
    return Math.min(this.#firstSlot * SLOT_MS, this.#sweepAtMs);
  }

  /** Call it whenever a key is saved with a lifetime. */
  note(headKey: string, expiresAtMs: Integer): void {
    const atMs = Number(expiresAtMs);
    const { nowMs } = this.#keyspace;
    if (atMs > nowMs + HORIZON_MS) {
      this.#laterAtMs = Math.min(this.#laterAtMs, atMs);
      return;
    }
    const slot = Math.floor(Math.max(atMs, nowMs - SLOT_MS) / SLOT_MS) + 1;
    if ((this.#slotOf.get(headKey) ?? Infinity) <= slot) return;
    this.forget(headKey);
    const key = detached(headKey);
    this.#slotOf.set(key, slot);
    this.#slots.set(slot, (this.#slots.get(slot) ?? new Set<string>()).add(key));
    this.#firstSlot = Math.min(this.#firstSlot, slot);
  }

  /** Call it when a key is deleted, so that only existing keys take memory here. */
  forget(headKey: string): void {
    const slot = this.#slotOf.get(headKey);
    if (slot === undefined) return;
    this.#slotOf.delete(headKey);
    this.#slots.get(slot)?.delete(headKey);
  }

  /** Does a step of the work that is due. Only a batch that may write can call it. `ring` is `FieldTimers.ring`. */
  run(ring: (timerKey: string, most: number) => number): void {
    const { nowMs } = this.#keyspace;
    for (let left = STEP; left > 0 && this.#firstSlot * SLOT_MS <= nowMs; left -= 1) {
      const keys = this.#slots.get(this.#firstSlot) ?? new Set<string>();
      for (const headKey of keys) {
        this.forget(headKey);
        if (isTimer(headKey)) left -= ring(headKey, left);
        else this.#check(headKey);
        if (--left <= 0) break;
      }
      if (keys.size === 0) this.#endSlot();
    }
    if (this.#sweepAtMs <= nowMs) this.#sweep();
  }

  get #sweepAtMs(): number {
    if (this.cursor !== undefined) return this.#sweptAtMs + SWEEP_PAUSE_MS;
    return this.#laterAtMs - HORIZON_MS / 2;
  }

  #endSlot(): void {
    this.#slots.delete(this.#firstSlot);
    const end = this.#firstSlot + HORIZON_MS / SLOT_MS;
    while (this.#slots.size > 0 && this.#firstSlot < end && !this.#slots.has(this.#firstSlot))
      this.#firstSlot += 1;
    if (this.#slots.size === 0) this.#firstSlot = Infinity;
  }

  #check(headKey: string): void {
    const address = this.#keyspace.addressIn(headKey);
    const atMs = address && this.#keyspace.live(address)?.expiresAtMs;
    if (atMs !== undefined) this.note(headKey, atMs);
  }

  #sweep(): void {
    if (this.cursor === undefined) this.#laterAtMs = Infinity;
    const next = this.#view.scan(this.cursor ?? 0, STEP, HEAD_START_BYTES, (key, start) => {
      const atMs = databaseIn(key) === undefined ? undefined : expiryIn(start);
      if (atMs !== undefined) this.note(key, atMs);
    });
    this.cursor = next === 0 ? undefined : next;
    this.#sweptAtMs = this.#keyspace.nowMs;
  }
}
