// The shards of one store that this member holds. It follows its own claims, which the shards' protocol decides.
//
// Invariant: a call runs only under the claim that it names, while that claim is open, all needed copies are merged,
// and this process has not stood still unchecked.

import type { LocalCopies } from "../backup/local-copies.js";
import type { Leases } from "../cache/leases.js";
import { Readers } from "../cache/readers.js";
import { Succession } from "../cache/succession.js";
import { Eviction } from "../capacity/eviction.js";
import { MemoryBudget } from "../capacity/memory-budget.js";
import type { Channel } from "../cluster/channel.js";
import { Probation } from "../cluster/probation.js";
import { Silence, TICKS_UNTIL_SILENT } from "../cluster/silence.js";
import type { StoreContext } from "../cluster/store-context.js";
import type { Copy } from "../copy/copy.js";
import { MAX_RECEIPT_BYTES } from "../copy/receipts.js";
import { HARMLESS_BYTES } from "../memory/memory-guard.js";
import type { Operation } from "../model/operation.js";
import { OPERATIONS } from "../model/operation.js";
import type { Answer, Call, CallsFrame } from "../model/store-frames.js";
import { clockAt } from "../model/store-frames.js";
import { sizeOf } from "../model/store-record.js";
import { CallAdmission } from "./call-admission.js";
import type { Job } from "./job-queue.js";
import { Losses } from "./losses.js";
import type { JobsParts } from "./shard-jobs.js";
import { ShardJobs } from "./shard-jobs.js";
import type { ReplicaFrame, ReplicasParts } from "./shard-replicas.js";
import { ShardReplicas } from "./shard-replicas.js";

/** With this many frames waiting for a link, its calls wait too. */
const MAX_BACKLOG = 1_024;
const MAX_QUEUED_BYTES = 128 * 1_024 * 1_024;
const SWEEP_PERIOD_MS = 1_000;
/** One sweep looks at about this many records. If more are due, the next follows sooner. */
const SWEPT_RECORDS = 20_000;

/** A shard, from its first open to the end of its claim. */
interface HeldShard {
  readonly copy: Copy;
  readonly claimId: number;
  readonly jobs: ShardJobs;
  /** Undefined while the shard is closed. */
  replicas: ShardReplicas | undefined;
}

/** This member as a holder of one store. */
export class Holder {
  readonly budget: MemoryBudget;
  readonly eviction: Eviction;
  readonly readers: Readers;
  readonly losses: Losses;
  readonly #succession: Succession;
  readonly #jobsParts: JobsParts;
  readonly #admission: CallAdmission;
  readonly #context: StoreContext;
  readonly #copies: LocalCopies;
  readonly #silence: Silence;
  readonly #probation: Probation;
  /** The holders have changed, or a sweep has passed. */
  #isReviewDue = true;
  readonly #held = new Map<number, HeldShard>();
  readonly #open = new Map<number, HeldShard>();
  readonly #dirty = new Set<number>();
  /** The shards whose waiting calls may run now. */
  readonly #resumed = new Set<number>();
  /** The shards that the next tick looks at. */
  readonly #busy = new Set<number>();
  #tickAtMs = Infinity;
  #sweepAtMs = 0;
  #sweptShard = 0;

  constructor(context: StoreContext, copies: LocalCopies, leases: Leases) {
    this.#context = context;
    this.#copies = copies;
    this.readers = new Readers(context, (shard) => this.#resumed.add(shard));
    this.#succession = new Succession(context, (shard) => this.#resumed.add(shard));
    this.eviction = new Eviction(context, this.readers);
    this.budget = new MemoryBudget(context, this.#open, this.eviction);
    this.#jobsParts = {
      context,
      budget: this.budget,
      readers: this.readers,
      leases,
      admits: (shard, bytes, growth, now) =>
        this.budget.admits(this.#open.get(shard) as HeldShard, bytes, growth, now),
      onUsed: (operation, now) => this.onUsed(operation, now),
    };
    this.#silence = new Silence(context.mesh.links, (address) => this.onMemberChanged(address));
    this.#probation = new Probation(context);
    this.losses = new Losses(context);
    this.#admission = new CallAdmission({
      hasRoom: (job) => this.#hasRoomFor(job),
      admit: (job, now) => this.#admit(job, now),
      onOverflow: ({ channel }) => context.mesh.reject("store-overloaded", channel.address),
    });
  }

  get keyCount(): number {
    return [...this.#open.values()].reduce((sum, { copy }) => sum + copy.records.valueCount, 0);
  }

  get shardCount(): number {
    return this.#open.size;
  }

  /** An epoch ends at once, so that no frame meets a shard that has closed. */
  onClaimChanged(shard: number, now: number): void {
    const { directory, mesh } = this.#context;
    const claim = directory.claimOf(shard, mesh.membership.address);
    const held = this.#held.get(shard);
    this.#succession.onClaimChanged(shard);
    this.readers.revokeShard(shard, now);
    if (held !== undefined && (claim?.state !== "open" || claim.id !== held.claimId)) {
      this.#close(shard, held, now);
      // A claim may open again, and its callers may not have seen it close.
      if (claim?.id !== held.claimId) {
        held.jobs.dropTimedOut(Infinity);
        this.#held.delete(shard);
      }
    }
    if (claim?.state === "open" && !this.#open.has(shard)) this.#begin(shard, claim.id, now);
  }

  onCopiesChanged(shard: number): void {
    if (this.#open.has(shard)) this.#dirty.add(shard);
    this.losses.onCopiesChanged(shard);
  }

  /** For a change of one member's link or silence, or without an address of any holder. */
  onMemberChanged(address?: string): void {
    this.#isReviewDue ||= address === undefined;
    for (const [shard, { replicas }] of this.#open)
      if (address === undefined || replicas?.has(address) === true) this.#dirty.add(shard);
  }

  onHeard(address: string): void {
    this.#silence.onHeard(address);
  }

  onCalls(channel: Channel, { calls, from, releases }: CallsFrame, now: number): void {
    const { caller } = from;
    for (const release of releases) this.#open.get(release.shard)?.jobs.releaseReceipts(release);
    for (const call of calls) {
      this.readers.timeouts.onCall(call, channel.dialect, now);
      this.#admission.add({ call, caller, channel, endsAtMs: now + call.timeoutMs }, now);
    }
  }

  readAtOnce(operation: Operation, now: number): Answer | undefined {
    const { shard } = operation;
    const held = this.#open.get(shard);
    const mayRead = held !== undefined && !this.#dirty.has(shard) && this.#mayServe(held, now);
    return mayRead ? held.jobs.readAtOnce(operation, now) : undefined;
  }

  /** Returns false if the shard is not open here. */
  onUsed({ name, shard, key }: Pick<Operation, "name" | "shard" | "key">, now: number): boolean {
    const held = this.#open.get(shard);
    const { isScan, isWrite } = OPERATIONS[name];
    if (held === undefined || isScan) return false;
    if (isWrite) this.eviction.onWritten(held, key, now);
    else this.eviction.onRead(held, key, now);
    return true;
  }

  /** A member that a successor's confirmation may have skipped gives no lease. */
  onRenew(channel: Channel, id: number, now: number): void {
    const { directory, mesh, isStalled } = this.#context;
    const isInformed = !isStalled(now) && !directory.excluded.has(mesh.membership.address);
    const allowsCache = isInformed && this.readers.renew(channel, now);
    const allowsOwn = isInformed && !this.#succession.isReplaced(channel.address);
    channel.send({ kind: "lease", id, allowsCache, allowsOwn });
  }

  /** A lease has come, or a link has room again. */
  resumeAll(): void {
    for (const shard of this.#busy)
      if (this.#open.get(shard)?.jobs.hasParked) this.#resumed.add(shard);
  }

  onReplicaFrame(channel: Channel, frame: ReplicaFrame, now: number): void {
    this.#open.get(frame.shard)?.replicas?.onFrame(channel, frame, now);
  }

  update(now: number): void {
    if (this.#isReviewDue) {
      if (this.#probation.review(this.#open.size, now)) this.onMemberChanged();
      this.budget.countHolders(now);
      this.#isReviewDue = false;
    }
    for (const shard of this.#dirty) {
      const held = this.#open.get(shard);
      held?.replicas?.update(now);
      this.#dirty.delete(shard);
      if (held?.replicas?.isArriving !== true) this.#context.directory.arriving.delete(shard);
      if (held === undefined) continue;
      this.#serve(shard, held, now);
      this.#watch(shard, now);
    }
    for (const shard of this.#resumed) {
      const held = this.#open.get(shard);
      this.#resumed.delete(shard);
      held?.jobs.resume();
      if (held !== undefined) this.#serve(shard, held, now);
    }
    this.#admission.update(now);
    this.eviction.update(now);
  }

  nextAtMs(): number {
    return Math.min(
      this.#tickAtMs,
      this.#sweepAtMs,
      this.budget.nextAtMs,
      this.eviction.nextAtMs,
      this.readers.nextAtMs,
      this.#succession.nextAtMs(),
    );
  }

  onTimeout(now: number): void {
    this.readers.onTimeout(now);
    this.#succession.onTimeout(now);
    if (now >= this.#tickAtMs) this.#tick(now);
    if (now >= this.#sweepAtMs) this.#sweep(now);
  }

  #hasRoomFor({ channel, call }: Job): boolean {
    const { usage, guard } = this.#context;
    const maxQueuedBytes = guard.isHeapShort ? HARMLESS_BYTES : MAX_QUEUED_BYTES;
    const maxReceiptBytes = guard.isHeapShort ? HARMLESS_BYTES : MAX_RECEIPT_BYTES;
    return (
      channel.backlog <= MAX_BACKLOG &&
      this.budget.queuedBytes <= maxQueuedBytes &&
      (usage.receiptBytes <= maxReceiptBytes || !needsRoomForReceipt(call))
    );
  }

  #admit(job: Job, now: number): void {
    const { shard } = job.call.operation;
    const held = this.#held.get(shard);
    if (held?.claimId !== job.call.claimId) return;
    held.jobs.add(job);
    this.#context.guard.onGrown(sizeOf(job.call.operation));
    if (!this.#dirty.has(shard)) this.#serve(shard, held, now);
  }

  #begin(shard: number, claimId: number, now: number): void {
    const [context, copies] = [this.#context, this.#copies];
    const local = copies.of(shard);
    const { copy } = local;
    const before = this.#held.get(shard);
    const jobs = before?.copy === copy ? before.jobs : new ShardJobs(this.#jobsParts, copy);
    if (before?.jobs !== jobs) before?.jobs.moveTo(jobs);
    const held: HeldShard = { claimId, copy, jobs, replicas: undefined };
    const parts: ReplicasParts = {
      context,
      copies,
      local,
      jobs,
      isSilent: (address) =>
        this.#silence.isSilent(address) || context.directory.excluded.has(address),
      onDue: () => this.#dirty.add(shard),
      onChanged: (changedAtMs) => {
        this.readers.revokeShard(shard, changedAtMs);
        jobs.tokens.clear();
      },
      onMerged: ({ doubtedKeys }) => {
        this.eviction.onKeysAdded(held);
        this.losses.onKeysDoubted(doubtedKeys);
      },
      losses: this.losses,
    };
    held.replicas = new ShardReplicas(parts, now);
    copy.setHeld(true);
    this.eviction.onKeysAdded(held);
    this.#succession.onOpened(shard, now);
    context.directory.arriving.add(shard);
    this.#held.set(shard, held);
    this.#open.set(shard, held);
    this.#dirty.add(shard);
  }

  #close(shard: number, held: HeldShard, now: number): void {
    if (!this.#open.delete(shard)) return;
    this.#context.directory.arriving.delete(shard);
    this.eviction.report(held);
    held.jobs.tokens.clear();
    held.replicas?.end(now);
    held.replicas = undefined;
    held.copy.setHeld(false);
  }

  #mayServe({ copy: { shard }, replicas }: HeldShard, now: number): boolean {
    const isOpen = replicas?.isServing === true && !this.#succession.isWaiting(shard);
    return isOpen && !this.#context.isPaused(shard, now);
  }

  #serve(shard: number, held: HeldShard, now: number): void {
    const { jobs } = held;
    if (jobs.isIdle) return;
    if (this.#mayServe(held, now)) jobs.run(now);
    if (!jobs.isIdle) this.#watch(shard, now);
  }

  #watch(shard: number, now: number): void {
    this.#busy.add(shard);
    if (this.#tickAtMs === Infinity)
      this.#tickAtMs = now + this.#context.silenceMs / TICKS_UNTIL_SILENT;
  }

  #tick(now: number): void {
    const awaited = new Set<string>();
    const shards = [...this.#busy];
    this.#busy.clear();
    this.#tickAtMs = Infinity;
    for (const shard of shards) {
      const held = this.#held.get(shard);
      if (held === undefined) continue;
      const owing = held.replicas?.awaited() ?? [];
      for (const address of owing) awaited.add(address);
      if (held.replicas?.onTick(now) === true) this.#dirty.add(shard);
      if (owing.length > 0) this.#watch(shard, now);
      held.jobs.dropTimedOut(now);
      if (!this.#dirty.has(shard)) this.#serve(shard, held, now);
    }
    const isUsed = (address: string): boolean =>
      [...this.#open.values()].some(({ replicas }) => replicas?.has(address));
    this.#silence.onTick(awaited, isUsed, now);
  }

  #sweep(now: number): void {
    const clockMs = clockAt(now);
    const { shardCount, missing } = this.#context;
    missing.prune(now);
    this.readers.sweep();
    this.#isReviewDue = true;
    let swept = 0;
    for (let left = shardCount; left > 0 && swept < SWEPT_RECORDS; left -= 1) {
      this.#sweptShard = (this.#sweptShard + 1) % shardCount;
      const copy = this.#copies.all.get(this.#sweptShard)?.copy;
      const held = this.#open.get(this.#sweptShard);
      copy?.receipts.dropIdle(now);
      swept += copy?.records.expire(clockMs) ?? 0;
      if (held === undefined || this.#dirty.has(this.#sweptShard)) continue;
      held.jobs.tokens.sweep(now);
      this.eviction.report(held);
      swept += this.budget.sweep(held, now);
    }
    this.#sweepAtMs = now + SWEEP_PERIOD_MS / (swept < SWEPT_RECORDS ? 1 : 10);
    this.losses.report();
  }
}

/** A caller's oldest call to a shard releases its earlier receipts there. */
function needsRoomForReceipt({ operation, id, oldestId }: Call): boolean {
  return OPERATIONS[operation.name].isWrite && id > oldestId;
}
