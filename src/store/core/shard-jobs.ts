// The calls to one shard at its holder. A write enters the copy only once the backup has acknowledged it. Until then
// it stands in an overlay, which later calls see, and those calls wait behind it.

import { LinkedQueue } from "../../base/core/linked-queue.js";
import type { AckListener, Batch, Channel } from "./channel.js";
import type { Copy } from "./copy.js";
import type { Effect, ShardView } from "./operations.js";
import { execute, repeat } from "./operations.js";
import type { Room } from "./room.js";
import type { StoreContext } from "./store-context.js";
import { newId, stampAt } from "./store-context.js";
import type { Call, Caller, Receipt, StoreRecord } from "./store-frames.js";
import { sizeOf } from "./store-frames.js";

/** A call at its holder. */
export interface Job {
  readonly call: Call;
  readonly from: Caller;
  readonly channel: Channel;
  readonly endsAtMs: number;
  effect: Effect | undefined;
  /** The frame that carries its last record to the backup. */
  batch: Batch | undefined;
}

/** Where writes go: to a backup, or nowhere if there is no other holder. Undefined while they must wait. */
export type Target = Channel | "alone" | undefined;

/** The calls to one shard. */
export class ShardJobs implements ShardView, AckListener {
  readonly #context: StoreContext;
  readonly #copy: Copy;
  readonly #room: Room;
  /** Differs between holders, so that the two sides of a split do not give equal stamps. */
  readonly #stampOffset: number;
  #waiting = new LinkedQueue<Job>();
  /** The calls that have run, and wait for the backup. */
  #pending = new LinkedQueue<Job>();
  readonly #overlay = new Map<string, StoreRecord>();
  #target: Target;

  constructor(context: StoreContext, copy: Copy, room: Room) {
    this.#context = context;
    this.#copy = copy;
    this.#room = room;
    this.#stampOffset = newId(context) % 500;
  }

  get hasPending(): boolean {
    return this.#pending.size > 0;
  }

  get isIdle(): boolean {
    return this.#waiting.size + this.#pending.size === 0;
  }

  add(job: Job): void {
    this.#room.queuedBytes += sizeOf(job.call.operation);
    this.#waiting.push(job);
  }

  run(now: number): void {
    for (let job = this.#waiting.shift(); job !== undefined; job = this.#waiting.shift()) {
      // The caller has given up, or repeats the call over another link.
      if (now >= job.endsAtMs || job.channel.isOver) this.#end(job);
      else this.#run(job, now);
    }
  }

  dropTimedOut(now: number): void {
    for (let job = this.#waiting.first; job && job.endsAtMs <= now; job = this.#waiting.first) {
      this.#waiting.shift();
      this.#end(job);
    }
  }

  /** Sends the unacknowledged writes again. Without a backup they run anew, because their callers may have gone. */
  setTarget(target: Target): void {
    this.#target = target;
    if (target === "alone") this.rollBack();
    for (const job of this.#pending) this.#replicate(job);
  }

  /** Undoes the unacknowledged writes. Their calls wait again. */
  rollBack(): void {
    for (const job of this.#pending) {
      const records = job.effect?.records ?? [];
      if (records.length > 0 && !job.effect?.isRepeat)
        this.#copy.receipts.delete(job.from.caller, job.call.id);
      for (const record of records) this.#room.pendingBytes -= sizeOf(record);
      job.effect = undefined;
    }
    for (const job of this.#waiting) this.#pending.push(job);
    this.#waiting = this.#pending;
    this.#pending = new LinkedQueue();
    this.#overlay.clear();
  }

  /** Tells the backup of keys that were dropped. One that misses this gets the whole copy anyway. */
  passOn(forgotten: readonly StoreRecord[]): void {
    if (typeof this.#target !== "object") return;
    for (const record of forgotten) this.#target.addWrite(record);
  }

  isBeingWritten(key: string): boolean {
    return this.#overlay.has(key);
  }

  onAck(): void {
    for (let job = this.#pending.first; job?.effect !== undefined; job = this.#pending.first) {
      if (job.effect.records.length > 0 && job.batch?.isAcknowledged !== true) return;
      this.#pending.shift();
      this.#commit(job, job.effect);
    }
  }

  read(key: string, clockMs: number): StoreRecord | undefined {
    const record = this.#overlay.get(key);
    if (record === undefined) return this.#copy.get(key, clockMs);
    return record.expiresAtMs !== 0 && record.expiresAtMs <= clockMs ? undefined : record;
  }

  keys(): Iterable<string> {
    return new Set([...this.#copy.keys(), ...this.#overlay.keys()]);
  }

  nextStamp(now: number): number {
    const copy = this.#copy;
    const stamp = stampAt(this.#context, now) + this.#stampOffset;
    copy.highestStamp = Math.max(stamp, copy.highestStamp + 1);
    return copy.highestStamp;
  }

  hasRoom(bytes: number, growth: number, now: number): boolean {
    return this.#room.admits(bytes, growth, now);
  }

  #run(job: Job, now: number): void {
    const { id, operation } = job.call;
    const { receipts } = this.#copy;
    const earlier = operation.name === "get" ? undefined : receipts.find(job.from.caller, id);
    if (earlier === "ended") return this.#end(job);
    const effect = earlier ? repeat(operation, earlier, this, now) : execute(job.call, this, now);
    job.effect = effect;
    for (const record of effect.records) {
      this.#overlay.set(record.key, record);
      this.#room.pendingBytes += sizeOf(record);
    }
    if (effect.records.length > 0) receipts.add(this.#receiptOf(job, effect), now);
    const isFree = operation.name === "get" ? !this.#overlay.has(operation.key) : !this.hasPending;
    if (this.#target === "alone" || (isFree && effect.records.length === 0))
      return this.#commit(job, effect);
    this.#pending.push(job);
    this.#replicate(job);
  }

  #replicate(job: Job): void {
    const [{ effect }, target] = [job, this.#target];
    job.batch = undefined;
    if (effect === undefined || typeof target !== "object") return;
    for (const record of effect.records) {
      const isLast = record === effect.records.at(-1);
      job.batch = target.addWrite(record, isLast ? this.#receiptOf(job, effect) : undefined);
    }
    if (job.batch === undefined) return;
    job.batch.listeners?.add(this);
    const isRemote = job.channel.address !== this.#context.mesh.membership.address;
    if (isRemote) job.channel.onReplicating(job.batch);
  }

  #receiptOf({ from }: Job, { answer }: Effect): Receipt {
    return { caller: from.caller, oldestId: from.oldestId, shard: this.#copy.shard, answer };
  }

  #commit(job: Job, { answer, records }: Effect): void {
    for (const record of records) {
      this.#copy.merge(record);
      this.#room.pendingBytes -= sizeOf(record);
      if (this.#overlay.get(record.key) === record) this.#overlay.delete(record.key);
    }
    if (answer.outcome === "done") this.#room.onUsed(job.call.operation);
    job.channel.addAnswer(answer, job.batch);
    this.#end(job);
  }

  #end({ call }: Job): void {
    this.#room.queuedBytes -= sizeOf(call.operation);
  }
}
