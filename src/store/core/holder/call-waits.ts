// Decides whether a call to a serving shard may run now, and asks for what it lacks.
//
// Invariant: a write runs only once no other member may answer reads of its key from a near cache.

import type { Leases } from "../cache/leases.js";
import type { Readers } from "../cache/readers.js";
import type { StoreContext } from "../cluster/store-context.js";
import type { Copy } from "../copy/copy.js";
import type { ShardView } from "../copy/operations.js";
import { outdatesReads } from "../copy/operations.js";
import { MAX_RECEIPT_BYTES } from "../copy/receipts.js";
import { HARMLESS_BYTES } from "../memory/memory-guard.js";
import { OPERATIONS } from "../model/operation.js";
import type { WaitReason } from "../model/wait-reason.js";
import type { CallBudget } from "./call-budget.js";
import type { Job, JobQueue } from "./job-queue.js";

/** With this many frames waiting for a link, its calls wait too. */
const MAX_UNSENT_FRAMES = 1_024;
/** About as long as it takes to declare the other holders failed. */
const CUT_OFF_SILENCES = 6;

/** What the decision reads of the holder. */
export interface WaitParts {
  readonly context: Pick<StoreContext, "silence" | "silenceMs">;
  readonly callBudget: CallBudget;
  readonly readers: Readers;
  readonly leases: Leases;
}

/** The waits of the calls to one shard. */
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

  /** Undefined if the call may run. */
  waitReason(job: Job, now: number): WaitReason | undefined {
    const { channel, call } = job;
    const { isWrite, isScan } = OPERATIONS[call.operation.name];
    if (channel.backlog > MAX_UNSENT_FRAMES || (!isWrite && channel.isCongested)) return "link";
    if (isWrite && !this.#parts.callBudget.mayRunWrite()) return "queue";
    if (isWrite && !this.#hasRoomForReceipt(job)) return "receipts";
    if (!isWrite && this.#needsLease(job, now)) return "lease";
    const hasReaders = isScan ? this.#hasShardReaders(isWrite, now) : this.#hasKeyReaders(job, now);
    if (hasReaders) return "readers";
    return isScan && !this.#parts.callBudget.tryScan(this.#copy.records.size) ? "queue" : undefined;
  }

  /** A caller's oldest call releases its earlier receipts, and a repeat has its own already. */
  #hasRoomForReceipt({ caller, call }: Job): boolean {
    const { usage, receipts } = this.#copy;
    const maxBytes = usage.guard.isHeapShort ? HARMLESS_BYTES : MAX_RECEIPT_BYTES;
    if (usage.receiptBytes <= maxBytes || call.id <= call.oldestId) return true;
    return receipts.find(caller, call.id) !== undefined;
  }

  /** A member that no other holder answers for a long time is cut off. The wait must not make its reads fail. */
  #needsLease({ call, channel, endsAtMs }: Job, now: number): boolean {
    const { context, leases } = this.#parts;
    const arrivedAtMs = endsAtMs - call.timeoutMs;
    if (leases.mayAnswer(channel, arrivedAtMs, now)) return false;
    const waitMs = Math.min(CUT_OFF_SILENCES * context.silenceMs, call.timeoutMs / 2);
    return now + context.silence.tickMs < arrivedAtMs + waitMs;
  }

  /** A scan must not overtake the calls that wait for the readers of their keys. */
  #hasShardReaders(isWrite: boolean, now: number): boolean {
    const { readers } = this.#parts;
    if (isWrite) readers.revokeShard(this.#copy.shard, now);
    return this.#queue.holdsKeys || readers.isRevokingIn(this.#copy.shard);
  }

  /** Reads wait too, because an eviction or a merge may have changed the key already. */
  #hasKeyReaders({ call: { operation }, channel }: Job, now: number): boolean {
    const { readers } = this.#parts;
    const { name, shard, hash } = operation;
    if (!readers.hasAny(shard)) return false;
    if (outdatesReads(operation, this.#view, now))
      readers.revoke(hash, now, OPERATIONS[name].changesValue ? channel : undefined);
    return readers.isRevoking(hash);
  }
}
