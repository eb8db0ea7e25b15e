// Bounds the calls that a holder has taken and not answered.
//
// Invariant: a call of a member that keeps to its window is never refused. Waiting calls time out, but a write
// that has run stays until its backup has it. So only a bounded amount of writes runs at once.

import { assert } from "../../../base/core/assert.js";
import type { Channel } from "../cluster/channel.js";
import type { MemoryGuard } from "../memory/memory-guard.js";
import { HARMLESS_BYTES } from "../memory/memory-guard.js";
import { sizeOf } from "../model/store-record.js";
import type { Job } from "./job-queue.js";

const MAX_BYTES = 128 * 1_024 * 1_024;
/** Beyond that, each link may still have this much waiting. Callers keep within a much smaller window. */
const LINK_BYTES = 32 * 1_024 * 1_024;
/** Once scans have visited this many records, the event loop turns before the next one. */
const SCANNED_RECORDS = 5_000;

/** The size of the calls at one holder. */
export class CallBudget {
  #waitingBytes = 0;
  readonly #guard: MemoryGuard;
  /** The calls that wait to run. */
  readonly #byLink = new WeakMap<Channel, { bytes: number }>();
  /** The calls that have run, and wait for a backup. */
  #pendingBytes = 0;
  #hasWaitingWrite = false;
  #scannedRecords = 0;
  /** The tombstones of the clears that wait for a backup, which may read them all in one turn. */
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

  /** After a refusal, {@link takeRelief} says when to ask again. */
  mayRunWrite(): boolean {
    const mayRun = this.#pendingBytes <= this.#maxPendingBytes;
    this.#hasWaitingWrite ||= !mayRun;
    return mayRun;
  }

  /** True once, when the waiting writes have enough room to be worth another try. */
  takeRelief(): boolean {
    if (!this.#hasWaitingWrite || this.#pendingBytes > this.#maxPendingBytes / 2) return false;
    this.#hasWaitingWrite = false;
    return true;
  }

  /** Counts a scan of a shard, if it may run now. */
  tryScan(recordCount: number): boolean {
    if (Math.max(this.#scannedRecords, this.#pendingDeletes) >= SCANNED_RECORDS) return false;
    this.#scannedRecords += recordCount;
    if (this.#scannedRecords >= SCANNED_RECORDS) this.#resumeScans();
    return true;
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
