// The calls to one shard at its holder.
//
// Invariant: a write enters the copy, and is answered, only once the backup has it and its receipt. Until then it
// stands in an overlay, which later calls see. The calls to one key are answered in their order.

import { LinkedQueue } from "../../base/core/linked-queue.js";
import type { AckListener, Batch, Channel } from "./channel.js";
import type { Copy } from "./copy.js";
import type { MemoryBudget } from "./memory-budget.js";
import type { Effect, ShardView } from "./operations.js";
import { execute, isWrite, NO_RECORDS, read, recordsOf } from "./operations.js";
import type { StoreContext } from "./store-context.js";
import { newId, stampAt } from "./store-context.js";
import type { Answer, Call, Receipt, Summary } from "./store-frames.js";
import type { StoreRecord } from "./store-record.js";
import { asOf, forgotten, sizeOf } from "./store-record.js";

/** A call at its holder. */
export interface Job {
  readonly call: Call;
  readonly caller: number;
  readonly channel: Channel;
  readonly endsAtMs: number;
}

/** A call that has run, and is not answered yet. */
interface PendingJob extends Effect {
  readonly job: Job;
  /** A repeated write changes nothing. But the backup may lack its first attempt, so it is sent the records. */
  readonly isRepeat: boolean;
  /** Undefined for a read. */
  readonly receipt: Receipt | undefined;
  /** What the reads before this write see when they are repeated. */
  readonly readReceipt: Receipt | undefined;
  /** The frame that carries its receipt to the backup. */
  batch: Batch | undefined;
}

/** Where writes go: to a backup, or nowhere if there is no other holder. Undefined while they must wait. */
export type Target = Channel | "alone" | undefined;

/** The calls to one shard. */
export class ShardJobs implements ShardView, AckListener {
  term: number;
  readonly #context: StoreContext;
  readonly #copy: Copy;
  readonly #budget: MemoryBudget;
  /** Differs between holders, so that the two sides of a split do not give equal stamps. */
  readonly #stampOffset: number;
  /** The latest stamp of the term, or 0. */
  #lastStamp = 0;
  #waiting = new LinkedQueue<Job>();
  #pending = new LinkedQueue<PendingJob>();
  /** By key: its latest pending call, and its latest pending record. */
  readonly #overlay = new Map<string, { last: PendingJob; record: StoreRecord | undefined }>();
  #target: Target;

  constructor(context: StoreContext, copy: Copy, budget: MemoryBudget) {
    this.term = newId(context);
    this.#context = context;
    this.#copy = copy;
    this.#budget = budget;
    this.#stampOffset = this.term % 500;
  }

  get since(): number {
    return this.#copy.history.since;
  }

  get hasPending(): boolean {
    return this.#pending.size > 0;
  }

  get isIdle(): boolean {
    return this.#waiting.size + this.#pending.size === 0;
  }

  /** The copy's summary for its backup, which has been sent the pending writes too. */
  get summary(): Summary {
    return { ...this.#copy.summary, openTerm: this.term, openStamp: this.#lastStamp };
  }

  /** Whether a waiting call has used two thirds of its time by then. Calls from before `sinceMs` do not count. */
  isOverdue(atMs: number, sinceMs: number): boolean {
    for (const { call, endsAtMs } of this.#waiting) {
      const madeAtMs = endsAtMs - call.timeoutMs - call.ageMs;
      if (madeAtMs >= sinceMs && atMs >= endsAtMs - call.timeoutMs / 3) return true;
    }
    return false;
  }

  add(job: Job): void {
    this.#budget.queuedBytes += sizeOf(job.call.operation);
    this.#waiting.push(job);
  }

  /** For a claim that opens again with another copy: its callers still wait. */
  moveTo(successor: ShardJobs): void {
    successor.#waiting = this.#waiting;
  }

  run(now: number): void {
    for (let job = this.#waiting.shift(); job !== undefined; job = this.#waiting.shift()) {
      // The caller has given up, or repeats the call over another link.
      if (now >= job.endsAtMs || job.channel.isOver) this.#end(job);
      else if (this.#copy.receipts.hasEnded(job.caller, job.call.id)) this.#end(job);
      else if (isWrite(job.call.operation)) this.#write(job, now);
      else this.#read(job, now);
    }
  }

  dropTimedOut(now: number): void {
    const oldest = this.#pending.first?.job;
    if (this.#target === undefined && oldest && oldest.endsAtMs <= now) this.rollBack();
    for (let job = this.#waiting.first; job && job.endsAtMs <= now; job = this.#waiting.first) {
      this.#waiting.shift();
      this.#end(job);
    }
  }

  /** Sends the unacknowledged writes again. Without a backup they run anew, because their callers may have gone. */
  setTarget(target: Target): void {
    this.#target = target;
    if (target === "alone" && this.hasPending) this.rollBack();
    for (const pending of this.#pending) this.#replicate(pending);
  }

  /**
   * Undoes the unacknowledged writes, whose calls wait again. A former backup may have them, so the term ends: its mark
   * must never cover them. There must be no backup meanwhile.
   */
  rollBack(): void {
    const waiting = new LinkedQueue<Job>();
    for (const job of withReadIds(Array.from(this.#pending, ({ job }) => job))) waiting.push(job);
    for (const { isRepeat, records, receipt, readReceipt } of this.#pending) {
      if (isRepeat) continue;
      for (const each of [receipt, readReceipt]) if (each) this.#copy.receipts.delete(each);
      for (const record of records) this.#budget.pendingBytes -= sizeOf(record);
    }
    for (const job of this.#waiting) waiting.push(job);
    this.#waiting = waiting;
    this.#pending = new LinkedQueue();
    this.#overlay.clear();
    this.term = newId(this.#context);
    this.#lastStamp = 0;
  }

  /** Drops a record here and at the backup. Returns false if a pending call needs it. */
  forget(record: StoreRecord): boolean {
    if (this.#overlay.has(record.key)) return false;
    this.#copy.forget(record);
    if (typeof this.#target === "object") this.#target.addWrite(forgotten(record));
    return true;
  }

  /** Drops the receipts that a caller no longer needs, here and at the backup. */
  releaseReceipts(release: Receipt): void {
    if (this.#copy.receipts.release(release) && typeof this.#target === "object")
      this.#target.addWrite(undefined, release);
  }

  onAck(): void {
    for (let first = this.#pending.first; first !== undefined; first = this.#pending.first) {
      if (first.receipt !== undefined && first.batch?.isAcknowledged !== true) return;
      this.#pending.shift();
      this.#commit(first);
    }
  }

  read(key: string, clockMs: number): StoreRecord | undefined {
    const record = this.#overlay.get(key)?.record;
    return record === undefined ? this.#copy.records.get(key, clockMs) : asOf(record, clockMs);
  }

  keys(): Iterable<string> {
    return new Set([...this.#copy.records.keys(), ...this.#overlay.keys()]);
  }

  nextStamp(now: number): number {
    const stamp = stampAt(this.#context, now) + this.#stampOffset;
    this.#lastStamp = Math.max(stamp, this.#copy.highestStamp + 1);
    this.#copy.raiseStamp(this.#lastStamp);
    return this.#lastStamp;
  }

  hasRoom(bytes: number, growth: number, now: number): boolean {
    return this.#budget.admits(bytes, growth, now);
  }

  #read(job: Job, now: number): void {
    const { id, operation, readId } = job.call;
    const earlier = readId === 0 ? undefined : this.#copy.receipts.find(job.caller, readId);
    const answer = earlier ? { ...earlier.answer, id } : execute(job.call, this, now).answer;
    const mustWait = operation.name === "get" ? this.#overlay.has(operation.key) : this.hasPending;
    if (!mustWait) return this.#answer(job, answer, undefined);
    this.#enqueue({
      job,
      answer,
      records: NO_RECORDS,
      isRepeat: false,
      receipt: undefined,
      readReceipt: undefined,
      batch: undefined,
    });
  }

  /** A refused write gets a receipt too, or its repeat could succeed after the caller's later calls. */
  #write(job: Job, now: number): void {
    const { caller, call } = job;
    const { receipts } = this.#copy;
    const earlier = receipts.find(caller, call.id);
    const isRepeat = earlier !== undefined;
    const readReceipt =
      isRepeat || call.readId === 0
        ? receipts.find(caller, call.readId)
        : this.#addReceipt(job, read(call.readId, call.operation.key, this, now), now);
    const { answer, records } = isRepeat
      ? { answer: earlier.answer, records: recordsOf(call.operation, this, now) }
      : execute(call, this, now);
    const receipt = earlier ?? this.#addReceipt(job, answer, now);
    const pending = { job, answer, records, isRepeat, receipt, readReceipt, batch: undefined };
    if (!isRepeat) for (const record of records) this.#budget.pendingBytes += sizeOf(record);
    if (this.#needsBackup(pending)) this.#enqueue(pending);
    else this.#commit(pending);
  }

  /** A lone member below `minMembers` acknowledges no change, but it still refuses a write at once. */
  #needsBackup({ records }: PendingJob): boolean {
    if (this.#target !== undefined) return this.#target !== "alone";
    return records.length > 0 || this.hasPending || this.#context.mayWriteAlone();
  }

  #addReceipt({ caller, call }: Job, answer: Answer, now: number): Receipt {
    const receipt = {
      caller,
      oldestId: call.oldestId,
      shard: this.#copy.shard,
      answer,
      isPending: true,
    };
    this.#copy.receipts.add(receipt, now);
    return receipt;
  }

  #enqueue(pending: PendingJob): void {
    const { key } = pending.job.call.operation;
    if (pending.records.length === 0)
      this.#overlay.set(key, { last: pending, record: this.#overlay.get(key)?.record });
    for (const record of pending.records) this.#overlay.set(record.key, { last: pending, record });
    this.#pending.push(pending);
    this.#replicate(pending);
  }

  #replicate(pending: PendingJob): void {
    const { job, records, receipt, readReceipt } = pending;
    const target = this.#target;
    pending.batch = undefined;
    if (receipt === undefined || typeof target !== "object") return;
    if (readReceipt !== undefined) target.addWrite(undefined, readReceipt);
    for (let index = 0; index < records.length - 1; index += 1) target.addWrite(records[index]);
    pending.batch = target.addWrite(records.at(-1), receipt);
    pending.batch.listeners?.add(this);
    const isRemote = job.channel.address !== this.#context.mesh.membership.address;
    if (isRemote) job.channel.onReplicating(pending.batch);
  }

  #commit(pending: PendingJob): void {
    const { job, answer, records, isRepeat, batch, receipt, readReceipt } = pending;
    if (records.length === 0) this.#leaveOverlay(job.call.operation.key, pending);
    for (const record of records) {
      this.#leaveOverlay(record.key, pending);
      if (isRepeat) continue;
      this.#copy.commit(record);
      this.#budget.pendingBytes -= sizeOf(record);
    }
    if (readReceipt !== undefined) this.#copy.commitReceipt(readReceipt);
    if (receipt !== undefined) this.#copy.commitReceipt(receipt);
    this.#answer(job, answer, batch);
  }

  #leaveOverlay(key: string, pending: PendingJob): void {
    if (this.#overlay.get(key)?.last === pending) this.#overlay.delete(key);
  }

  #answer(job: Job, answer: Answer, batch: Batch | undefined): void {
    if (answer.outcome === "done") this.#budget.onUsed(job.call.operation);
    job.channel.addAnswer(answer, batch);
    this.#end(job);
  }

  #end({ call }: Job): void {
    this.#budget.queuedBytes -= sizeOf(call.operation);
  }
}

/** A merge may bring undone writes back, so the reads before them learn where their receipts would be. */
function withReadIds(jobs: readonly Job[]): Job[] {
  const readIds = new Map<string, number>();
  const latestFirst = jobs.toReversed().map((job) => {
    const { operation, readId } = job.call;
    const callerAndKey = `${job.caller} ${operation.key}`;
    if (readId !== 0) readIds.set(callerAndKey, readId);
    if (operation.name !== "get") return job;
    return { ...job, call: { ...job.call, readId: readIds.get(callerAndKey) ?? 0 } };
  });
  return latestFirst.reverse();
}
