// Bounds the memory of the store calls that a holder has accepted but not yet answered.
//
// Invariant: a call is never refused if its sender respects the flow-control window.
//
// A call that is waiting to run is dropped when it times out. A write that has run stays in memory until the backup
// acknowledges it, so the total size of such writes has its own limit.

import { assert } from "../../../base/core/assert.js";
import type { Channel } from "../channels/channel.js";
import type { MemoryGuard } from "../memory/memory-guard.js";
import { HARMLESS_BYTES } from "../memory/memory-guard.js";
import { sizeOf } from "../model/store-record.js";
import type { Job } from "./job-queue.js";

const MAX_BYTES = 128 * 1_024 * 1_024;
/**
 * The bytes of waiting store calls that each link is always allowed, even when the total of all links exceeds
 * `MAX_BYTES`. Well-behaved callers stay far below this, because their flow-control window is much smaller.
 */
const LINK_BYTES = 32 * 1_024 * 1_024;
/**
 * The number of records that scans of shards (`keys` and `clear`) may visit in one event-loop iteration. After that,
 * the next scan waits for a later iteration.
 */
const SCANNED_RECORDS = 5_000;

/** Limits the memory used by the store calls that one holder has accepted but not yet answered. */
export class CallBudget {
  #waitingBytes = 0;
  readonly #guard: MemoryGuard;
  /** For each link, the total bytes of the store calls that arrived on it and are waiting to run. */
  readonly #byLink = new WeakMap<Channel, { bytes: number }>();
  /** The total bytes of the store calls that have run and are waiting for a backup's acknowledgement. */
  #pendingBytes = 0;
  #hasWaitingWrite = false;
  #scannedRecords = 0;
  /**
   * The number of tombstones that `clear` calls have written and that backups have not acknowledged yet. Further scans
   * wait while it is high, because a backup may process all these tombstones in one event-loop iteration.
   */
  #pendingDeletes = 0;
  readonly #resumeAfterInput: (call: () => void) => void;

  constructor(guard: MemoryGuard, resumeAfterInput: (call: () => void) => void) {
    this.#guard = guard;
    this.#resumeAfterInput = resumeAfterInput;
  }

  get bytes(): number {
    return this.#waitingBytes + this.#pendingBytes;
  }

  hasRoomFor(channel: Channel): boolean {
    if (this.bytes <= MAX_BYTES && !this.#guard.isHeapShort) return true;
    return (this.#byLink.get(channel)?.bytes ?? 0) <= LINK_BYTES;
  }

  /** Whether another write may run now. If not, {@link shouldRetryWrites} signals when to retry. */
  mayRunWrite(): boolean {
    const mayRun = this.#pendingBytes <= this.#maxPendingBytes;
    this.#hasWaitingWrite ||= !mayRun;
    return mayRun;
  }

  /**
   * Whether writes that had to wait should be retried now, because enough capacity is free. Returns true only once for
   * each time that writes had to wait.
   */
  shouldRetryWrites(): boolean {
    if (!this.#hasWaitingWrite || this.#pendingBytes > this.#maxPendingBytes / 2) return false;
    this.#hasWaitingWrite = false;
    return true;
  }

  /** Returns whether a scan of a shard may run now. If so, counts its records against the budget. */
  tryScan(recordCount: number): boolean {
    if (Math.max(this.#scannedRecords, this.#pendingDeletes) >= SCANNED_RECORDS) return false;
    this.#scannedRecords += recordCount;
    if (this.#scannedRecords >= SCANNED_RECORDS) this.#resumeScans();
    return true;
  }

  /** Delays further scans and batches until the input of this event-loop iteration has been handled. */
  yieldTurn(): void {
    this.tryScan(SCANNED_RECORDS);
  }

  setPending({ call, channel }: Job, recordCount: number, isPending: boolean): void {
    const sign = isPending ? 1 : -1;
    const bytes = sign * sizeOf(call.operation);
    this.#pendingBytes += bytes;
    this.#count(channel, -bytes);
    if (call.operation.name !== "clear") return;
    if (this.#pendingDeletes >= SCANNED_RECORDS) this.#resumeScans();
    this.#pendingDeletes += sign * recordCount;
  }

  add({ call, channel }: Job): void {
    const bytes = sizeOf(call.operation);
    this.#count(channel, bytes);
    this.#guard.onGrown(bytes);
  }

  remove({ call, channel }: Job): void {
    this.#count(channel, -sizeOf(call.operation));
  }

  get #maxPendingBytes(): number {
    return this.#guard.isHeapShort ? HARMLESS_BYTES : MAX_BYTES;
  }

  #resumeScans(): void {
    this.#resumeAfterInput(() => {
      this.#scannedRecords = 0;
    });
  }

  #count(channel: Channel, bytes: number): void {
    let link = this.#byLink.get(channel);
    if (link === undefined) {
      link = { bytes: 0 };
      this.#byLink.set(channel, link);
    }
    link.bytes += bytes;
    assert(link.bytes >= 0, "each call ends once");
    this.#waitingBytes += bytes;
  }
}
