// Decides whether a call to a serving shard may run now. If not, it requests what the call needs, such as a lease or
// the invalidation of near caches.
//
// Invariant: a write runs only when no other member can still answer reads of its key from a near cache.

import type { Leases } from "../cache/leases.js";
import type { Readers } from "../cache/readers.js";
import type { StoreContext } from "../context/store-context.js";
import type { Copy } from "../copy/copy.js";
import type { ShardView } from "../copy/operations.js";
import { invalidatesReads } from "../copy/operations.js";
import { MAX_RECEIPT_BYTES } from "../copy/receipts.js";
import { HARMLESS_BYTES } from "../memory/memory-guard.js";
import { isBatch, OPERATIONS } from "../model/operation.js";
import type { WaitReason } from "../model/wait-reason.js";
import type { CallBudget } from "./call-budget.js";
import type { Job, JobQueue } from "./job-queue.js";

/** When more frames than this are queued for a link, the calls from that link wait (backpressure). */
const MAX_UNSENT_FRAMES = 1_024;
/**
 * With `whenSplit: "continue"`, the longest time that a read waits for the holder to get a read lease. The unit is
 * `silenceMs`, the store's timeout for an unresponsive member. The total is roughly the time needed to declare the other holders failed.
 */
const CUT_OFF_SILENCES = 6;

export interface WaitParts {
  readonly context: Pick<StoreContext, "side" | "silence" | "silenceMs">;
  readonly callBudget: CallBudget;
  readonly readers: Readers;
  readonly leases: Leases;
}

/** Decides what each call to one shard must wait for. */
export class CallWaits {
  readonly #parts: WaitParts;
  readonly #copy: Copy;
  readonly #view: ShardView;
  readonly #queue: JobQueue;

  constructor(parts: WaitParts, copy: Copy, view: ShardView, queue: JobQueue) {
    this.#parts = parts;
    this.#copy = copy;
    this.#view = view;
    this.#queue = queue;
  }

  /** Returns why the call must wait, or undefined if it may run. */
  waitReason(job: Job, now: number): WaitReason | undefined {
    const { channel, call } = job;
    const { isWrite, isScan } = OPERATIONS[call.operation.name];
    if (channel.backlog > MAX_UNSENT_FRAMES || (!isWrite && channel.isCongested)) return "link";
    if (isWrite && !isStillAwaited(job, now)) return "link";
    if (isWrite && !this.#parts.callBudget.mayRunWrite()) return "queue";
    if (isWrite && !this.#hasRoomForReceipt(job)) return "receipts";
    if (!isWrite && this.#needsLease(job, now)) return "lease";
    if (isBatch(call.operation)) return this.turnWaitReason();
    const hasReaders = isScan ? this.#hasShardReaders(isWrite, now) : this.#hasKeyReaders(job, now);
    if (hasReaders) return "readers";
    return isScan && !this.#parts.callBudget.tryScan(this.#copy.records.size) ? "queue" : undefined;
  }

  /** Returns a reason if batches must wait for the next iteration of the event loop. */
  turnWaitReason(): WaitReason | undefined {
    return this.#parts.callBudget.tryScan(0) ? undefined : "queue";
  }

  /**
   * Whether this write may run, given the memory limit on the write results that are saved to deduplicate retries. Two
   * kinds of call may run even above the limit:
   * - A caller's oldest pending call, because it lets the holder drop that caller's earlier results.
   * - A retry whose result is already saved.
   */
  #hasRoomForReceipt({ caller, call }: Job): boolean {
    const { usage, receipts } = this.#copy;
    const maxBytes = usage.guard.isHeapShort ? HARMLESS_BYTES : MAX_RECEIPT_BYTES;
    if (usage.receiptBytes <= maxBytes || call.id <= call.oldestId) return true;
    return receipts.find(caller, call.id) !== undefined;
  }

  /**
   * Whether a read must wait until this holder has a read lease. A holder that ignores splits assumes that it is
   * isolated if its lease requests stay unanswered, and serves the read without a lease before the read's timeout.
   */
  #needsLease({ call, channel, endsAtMs }: Job, now: number): boolean {
    const { context, leases } = this.#parts;
    const arrivedAtMs = endsAtMs - call.timeoutMs;
    if (leases.mayAnswer(channel, arrivedAtMs, now)) return false;
    if (!context.side.ignoresSplits) return true;
    const waitMs = Math.min(CUT_OFF_SILENCES * context.silenceMs, call.timeoutMs / 2);
    return now + context.silence.tickMs < arrivedAtMs + waitMs;
  }

  /**
   * Whether a call that scans the whole shard must wait for near caches to be invalidated. The scan also waits while
   * any single-key call is waiting for an invalidation, because it must not overtake that call.
   */
  #hasShardReaders(isWrite: boolean, now: number): boolean {
    const { readers } = this.#parts;
    if (isWrite) readers.revokeShard(this.#copy.shard, now);
    return this.#queue.holdsKeys || readers.isRevokingIn(this.#copy.shard);
  }

  /**
   * Whether the call must wait until all near caches have dropped the call's key. This applies to reads too, because an
   * eviction or a merge may have changed the key while near caches still have the old value.
   */
  #hasKeyReaders({ call: { operation }, channel }: Job, now: number): boolean {
    const { readers } = this.#parts;
    const { name, shard, hash } = operation;
    if (!readers.hasAny(shard)) return false;
    if (invalidatesReads(operation, this.#view, now))
      readers.revoke(hash, now, OPERATIONS[name].changesValue ? channel : undefined);
    return readers.isRevoking(hash);
  }
}

function isStillAwaited({ call: { timeoutMs }, channel, endsAtMs }: Job, now: number): boolean {
  return channel.isOwn || channel.callerCheck.confirm(endsAtMs - timeoutMs, timeoutMs, now);
}
