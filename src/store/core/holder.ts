// The shards of one store that this member holds. It follows its own claims, which the shards' protocol decides.
//
// Invariant: a call runs only under the claim that it names, while that claim is open, all needed copies are merged,
// and this process has not stood still unchecked.

import { CallAdmission } from "./call-admission.js";
import type { Channel } from "./channel.js";
import type { Copy } from "./copy.js";
import type { LocalCopies } from "./local-copies.js";
import { Losses } from "./losses.js";
import { MemoryBudget } from "./memory-budget.js";
import { isWrite } from "./operations.js";
import { Probation } from "./probation.js";
import { MAX_RECEIPT_BYTES } from "./receipts.js";
import type { Job } from "./shard-jobs.js";
import { ShardJobs } from "./shard-jobs.js";
import type { ReplicaFrame, ReplicasParts } from "./shard-replicas.js";
import { ShardReplicas } from "./shard-replicas.js";
import { Silence, TICKS_UNTIL_SILENT } from "./silence.js";
import type { StoreContext } from "./store-context.js";
import type { Call, CallsFrame } from "./store-frames.js";
import { clockAt } from "./store-frames.js";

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
  readonly losses: Losses;
  readonly #admission: CallAdmission;
  readonly #context: StoreContext;
  readonly #copies: LocalCopies;
  readonly #silence: Silence;
  readonly #probation: Probation;
  #isProbationDue = true;
  readonly #held = new Map<number, HeldShard>();
  readonly #open = new Map<number, HeldShard>();
  readonly #dirty = new Set<number>();
  /** The shards that the next tick looks at. */
  readonly #busy = new Set<number>();
  #tickAtMs = Infinity;
  #sweepAtMs = 0;
  #sweptShard = 0;

  constructor(context: StoreContext, copies: LocalCopies) {
    this.#context = context;
    this.#copies = copies;
    this.budget = new MemoryBudget(context, this.#open);
    this.#silence = new Silence(context.mesh.links, (address) => this.onMemberChanged(address));
    this.#probation = new Probation(context);
    this.losses = new Losses(context);
    this.#admission = new CallAdmission({
      hasRoom: ({ channel, call }) =>
        channel.backlog <= MAX_BACKLOG &&
        this.budget.queuedBytes <= MAX_QUEUED_BYTES &&
        (context.usage.receiptBytes <= MAX_RECEIPT_BYTES || !needsRoomForReceipt(call)),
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

  /** A tenure ends at once, so that no frame meets a shard that has closed. */
  onClaimChanged(shard: number, now: number): void {
    const { directory, mesh } = this.#context;
    const claim = directory.claimOf(shard, mesh.membership.address);
    const held = this.#held.get(shard);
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
    this.#isProbationDue ||= address === undefined;
    for (const [shard, { replicas }] of this.#open)
      if (address === undefined || replicas?.has(address) === true) this.#dirty.add(shard);
  }

  onHeard(address: string): void {
    this.#silence.onHeard(address);
  }

  onCalls(channel: Channel, { calls, from, releases }: CallsFrame, now: number): void {
    const { caller } = from;
    for (const release of releases) this.#open.get(release.shard)?.jobs.releaseReceipts(release);
    for (const call of calls)
      this.#admission.add({ call, caller, channel, endsAtMs: now + call.timeoutMs }, now);
  }

  onReplicaFrame(channel: Channel, frame: ReplicaFrame, now: number): void {
    this.#open.get(frame.shard)?.replicas?.onFrame(channel, frame, now);
  }

  update(now: number): void {
    if (this.#isProbationDue) {
      const fellows = this.#probation.fellows(this.#open.size, now);
      if (this.#context.directory.avoid(fellows)) this.onMemberChanged();
      this.#isProbationDue = false;
    }
    for (const shard of this.#dirty) {
      const held = this.#open.get(shard);
      held?.replicas?.update(now);
      this.#dirty.delete(shard);
      if (held === undefined) continue;
      this.#serve(shard, held, now);
      this.#watch(shard, now);
    }
    this.#admission.update(now);
  }

  nextAtMs(): number {
    return Math.min(this.#tickAtMs, this.#sweepAtMs);
  }

  onTimeout(now: number): void {
    if (now >= this.#tickAtMs) this.#tick(now);
    if (now >= this.#sweepAtMs) this.#sweep(now);
  }

  #admit(job: Job, now: number): void {
    const { shard } = job.call.operation;
    const held = this.#held.get(shard);
    if (held?.claimId !== job.call.claimId) return;
    held.jobs.add(job);
    if (!this.#dirty.has(shard)) this.#serve(shard, held, now);
  }

  #begin(shard: number, claimId: number, now: number): void {
    const [context, copies, budget] = [this.#context, this.#copies, this.budget];
    const local = copies.of(shard);
    const { copy } = local;
    const before = this.#held.get(shard);
    const jobs = before?.copy === copy ? before.jobs : new ShardJobs(context, copy, budget);
    if (before?.jobs !== jobs) before?.jobs.moveTo(jobs);
    const held: HeldShard = { claimId, copy, jobs, replicas: undefined };
    const parts: ReplicasParts = {
      context,
      copies,
      local,
      jobs,
      isSilent: (address) => this.#silence.isSilent(address),
      onDue: () => this.#dirty.add(shard),
      onMerged: ({ doubtedKeys }) => {
        budget.onKeysAdded(copy);
        this.losses.onKeysDoubted(doubtedKeys);
      },
      losses: this.losses,
    };
    held.replicas = new ShardReplicas(parts, now);
    copy.setHeld(true);
    budget.onKeysAdded(copy);
    this.#held.set(shard, held);
    this.#open.set(shard, held);
    this.#dirty.add(shard);
  }

  #close(shard: number, held: HeldShard, now: number): void {
    if (!this.#open.delete(shard)) return;
    held.replicas?.end(now);
    held.replicas = undefined;
    held.copy.setHeld(false);
    this.budget.onClosed(held.copy);
  }

  #serve(shard: number, { jobs, replicas }: HeldShard, now: number): void {
    if (jobs.isIdle) return;
    if (replicas?.isServing === true && !this.#context.isPaused(shard, now)) jobs.run(now);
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
    this.#isProbationDue = true;
    let swept = 0;
    for (let left = shardCount; left > 0 && swept < SWEPT_RECORDS; left -= 1) {
      this.#sweptShard = (this.#sweptShard + 1) % shardCount;
      const copy = this.#copies.all.get(this.#sweptShard)?.copy;
      const held = this.#open.get(this.#sweptShard);
      copy?.receipts.dropIdle(now);
      swept += copy?.records.expire(clockMs) ?? 0;
      if (held !== undefined && !this.#dirty.has(this.#sweptShard))
        swept += this.budget.sweep(held, now);
    }
    this.#sweepAtMs = now + SWEEP_PERIOD_MS / (swept < SWEPT_RECORDS ? 1 : 10);
    this.losses.report();
  }
}

/** A caller's oldest call to a shard releases its earlier receipts there. */
function needsRoomForReceipt({ operation, id, oldestId }: Call): boolean {
  return isWrite(operation) && id > oldestId;
}
