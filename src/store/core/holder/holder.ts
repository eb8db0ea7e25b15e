// Manages the shards of one store that this member holds. The shard protocol decides which shards this member claims,
// and this module opens and closes them accordingly.
//
// Invariant: a call runs only if three conditions hold. The claim that the call names is open. All required copies of
// the shard have been merged. This process has not stalled since it last confirmed that it is still the holder.

import type { LocalCopies } from "../backup/local-copies.js";
import type { Leases } from "../cache/leases.js";
import { Readers } from "../cache/readers.js";
import { Renewals } from "../cache/renewals.js";
import { Succession } from "../cache/succession.js";
import { BudgetShare } from "../capacity/budget-share.js";
import { Eviction } from "../capacity/eviction.js";
import { MemoryBudget } from "../capacity/memory-budget.js";
import type { Channel } from "../channels/channel.js";
import type { StoreContext } from "../context/store-context.js";
import type { Copy } from "../copy/copy.js";
import type { Waiter } from "../liveness/silence.js";
import type { Operation } from "../model/operation.js";
import { OPERATIONS } from "../model/operation.js";
import type { Answer, CallsFrame } from "../model/store-frames.js";
import { isWithdrawal } from "../model/store-frames.js";
import type { WaitReason } from "../model/wait-reason.js";
import { ShardTargets } from "../placement/shard-targets.js";
import { LatestCopies } from "../recovery/latest-copies.js";
import { OldCopies } from "../recovery/old-copies.js";
import { CallBudget } from "./call-budget.js";
import type { Job } from "./job-queue.js";
import { Losses } from "./losses.js";
import type { MoveQueue } from "./move-queue.js";
import { Mover } from "./mover.js";
import type { RemoteCopiesParts, RemoteCopyFrame } from "./remote-copies.js";
import { RemoteCopies } from "./remote-copies.js";
import type { JobsParts } from "./shard-jobs.js";
import { ShardJobs } from "./shard-jobs.js";
import { StandbyHeir } from "./standby-heir.js";

/** The state of a held shard, from when it first opens until its claim ends. */
interface HeldShard {
  readonly copy: Copy;
  readonly claimId: number;
  readonly jobs: ShardJobs;
  /** The state of the shard's replication to its backups. Undefined while the shard is closed. */
  remotes: RemoteCopies | undefined;
  /** Whether an adoption or a transfer may be unfinished, so that ticks check the shard even if it has no calls. */
  mayAwaitCopies: boolean;
}

/** This member as a holder of one store. */
export class Holder implements Waiter {
  /** The number of shards that this member has taken over from another member, or recovered from its disk. */
  takeovers = 0;
  readonly callBudget: CallBudget;
  readonly budget: MemoryBudget;
  readonly eviction: Eviction;
  readonly readers: Readers;
  readonly renewals: Renewals;
  readonly losses: Losses;
  readonly oldCopies: OldCopies;
  readonly targets: ShardTargets;
  readonly mover: Mover;
  readonly succession: Succession;
  readonly heir: StandbyHeir;
  readonly #latestCopies: LatestCopies;
  readonly #jobsParts: JobsParts;
  readonly #context: StoreContext;
  readonly #copies: LocalCopies;
  readonly #moveQueue: MoveQueue;
  readonly #leases: Leases;
  /** True if the memory budget must be recomputed, because the holders have changed or the periodic cleanup has run. */
  #isReviewDue = true;
  readonly #held = new Map<number, HeldShard>();
  readonly #open = new Map<number, HeldShard>();
  readonly #dirty = new Set<number>();
  /** The shards whose waiting calls may run now. */
  readonly #resumed = new Set<number>();
  /**
   * The shards that the next timer tick must check, for example because they have waiting calls or await a backup's
   * answer.
   */
  readonly #busy = new Set<number>();

  constructor(context: StoreContext, copies: LocalCopies, leases: Leases, moveQueue: MoveQueue) {
    this.#context = context;
    this.#copies = copies;
    this.#moveQueue = moveQueue;
    this.#leases = leases;
    leases.keepers = () => [
      ...new Set(
        [...this.#open.values()].flatMap(({ remotes }) => remotes?.keepers.addresses ?? []),
      ),
    ];
    this.readers = new Readers(context, (shard) => this.#resumed.add(shard));
    this.succession = new Succession(context, (shard) => this.#resumed.add(shard));
    this.heir = new StandbyHeir(context);
    const { readers, succession } = this;
    this.renewals = new Renewals({ context, leases, readers, succession });
    this.eviction = new Eviction(context, this.readers);
    this.targets = new ShardTargets(context.directory, context.shardCount);
    this.mover = new Mover(context, moveQueue, copies, this.#held, this.targets);
    const share = new BudgetShare(context, this.mover.room);
    this.budget = new MemoryBudget(context, this.#open, this.eviction, share);
    this.callBudget = new CallBudget(context.guard, (call) =>
      context.afterInput(() => {
        call();
        this.resumeAll();
        context.wake();
      }),
    );
    this.#jobsParts = {
      context,
      callBudget: this.callBudget,
      budget: this.budget,
      readers: this.readers,
      leases,
      admits: (shard, bytes, growth, now) =>
        this.budget.admits(this.#open.get(shard) as HeldShard, bytes, growth, now),
      isShort: (shard) => this.budget.isShort(this.#open.get(shard) as HeldShard),
      onUsed: (operation, now) => this.onUsed(operation, now),
    };
    this.losses = new Losses(context);
    this.oldCopies = new OldCopies(context);
    this.#latestCopies = new LatestCopies(context);
    context.silence.add(this);
  }

  get keyCount(): number {
    return [...this.#open.values()].reduce((sum, { copy }) => sum + copy.records.valueCount, 0);
  }

  /** The counts of an atomic store's records by class, if its shard is open here. */
  get classCounts(): Int32Array | undefined {
    return this.#open.get(0)?.copy.records.classCounts();
  }

  get needsReconcile(): boolean {
    return this.#dirty.size > 0 || this.mover.hasGrown;
  }

  get shardCount(): number {
    return this.#open.size;
  }

  /**
   * Opens or closes the shard to match this member's claim. Closing stops replication immediately, so that no later
   * frame is applied to a closed shard.
   */
  onClaimChanged(shard: number, now: number): void {
    const { directory, mesh } = this.#context;
    const claim = directory.claimOf(shard, mesh.membership.address);
    const held = this.#held.get(shard);
    this.targets.onShardChanged(shard);
    this.#latestCopies.onShardChanged(shard);
    if (held !== undefined) this.mover.onOwnShardChanged();
    else this.mover.planning.onNews();
    this.budget.share.onClaimChanged();
    this.succession.onClaimChanged(shard, now);
    this.readers.revokeShard(shard, now);
    if (held !== undefined && (claim?.state !== "open" || claim.id !== held.claimId)) {
      this.#close(shard, held, now);
      // Drop the shard's waiting calls only if this member's claim to the shard has ended or has a new id. Under the
      // same claim the shard may reopen, and callers that did not notice the closure would never resend dropped calls.
      if (claim?.id !== held.claimId) {
        held.jobs.dropTimedOut(Infinity);
        this.#held.delete(shard);
      }
    }
    if (claim?.state === "open" && !this.#open.has(shard)) this.#begin(shard, claim.id, now);
  }

  onCopiesChanged(shard: number): void {
    this.targets.onShardChanged(shard);
    if (this.#open.has(shard)) this.#dirty.add(shard);
    else this.mover.planning.onNews();
    this.losses.onCopiesChanged(shard);
    this.#latestCopies.onShardChanged(shard);
  }

  /**
   * Called when a member's link changes, or when the member stops or resumes answering. If `address` is omitted, the
   * change may concern any holder.
   */
  onMemberChanged(address?: string): void {
    this.#isReviewDue ||= address === undefined;
    this.mover.onMemberChanged();
    for (const [shard, { remotes }] of this.#open)
      if (address === undefined || remotes?.has(address) === true) this.#dirty.add(shard);
  }

  /** Called when the voters, or this member's side of a split, have changed. */
  onSideChanged(): void {
    this.#latestCopies.onSideChanged();
    for (const shard of this.#open.keys()) this.#dirty.add(shard);
    if (this.#dirty.size > 0) this.#context.wake();
  }

  hasUseFor(address: string): boolean {
    return [...this.#open.values()].some(({ remotes }) => remotes?.has(address));
  }

  onCalls(channel: Channel, { calls, from, releases }: CallsFrame, now: number): void {
    const { caller } = from;
    this.#moveQueue.onCall(now);
    for (const release of releases) {
      this.#open.get(release.shard)?.jobs.releaseReceipts(release);
      if (isWithdrawal(release)) this.#held.get(release.shard)?.jobs.withdraw(channel);
    }
    if (releases.length > 0) this.resumeAll();
    for (const call of calls) {
      this.#admit({ call, caller, channel, endsAtMs: now + call.timeoutMs }, now);
    }
  }

  readAtOnce(operation: Operation, now: number): Answer | undefined {
    const { shard } = operation;
    const held = this.#open.get(shard);
    if (held === undefined || this.#dirty.has(shard)) return undefined;
    return this.#waitReason(held, now) === undefined
      ? held.jobs.readAtOnce(operation, now)
      : undefined;
  }

  /** Whether no other holder can have changed the shard. */
  mayRead(shard: number, now: number): boolean {
    const held = this.#open.get(shard);
    if (held === undefined || this.#dirty.has(shard)) return false;
    return this.#waitReason(held, now) === undefined && this.#leases.useOwn(now, now);
  }

  /** Returns what an unanswered call from `channel` is waiting for. */
  waitReasonOf({ shard, hash }: Operation, channel: Channel, now: number): WaitReason {
    const held = this.#held.get(shard);
    if (held === undefined) return "holder";
    return this.#waitReason(held, now) ?? held.jobs.waitReasonOf(hash, channel);
  }

  /** Records a use of a key for the eviction order. Returns false for a scan, or if the shard is not open here. */
  onUsed(use: Pick<Operation, "name" | "shard" | "key" | "isPeek">, now: number): boolean {
    const { name, shard, key, isPeek } = use;
    const held = this.#open.get(shard);
    const { isScan, isWrite } = OPERATIONS[name];
    if (held === undefined || isScan) return false;
    if (isWrite) this.eviction.onWritten(held, key, now);
    else if (!isPeek) this.eviction.onRead(held, key, now);
    return true;
  }

  /**
   * Whether callers may still have keys of this shard in their near caches. If the shard moved now, its next holder
   * would not know about those cached keys.
   */
  awaitsReaders(shard: number): boolean {
    return this.readers.isRevokingIn(shard) || this.succession.awaitsCallers(shard);
  }

  /**
   * Retries the deferred calls of all shards. Called when this holder has been granted a lease, or when capacity has
   * been freed.
   */
  resumeAll(): void {
    for (const shard of this.#busy)
      if (this.#open.get(shard)?.jobs.hasParked) this.#resumed.add(shard);
  }

  onRemoteCopyFrame(channel: Channel, frame: RemoteCopyFrame, now: number): void {
    this.#open.get(frame.shard)?.remotes?.onFrame(channel, frame, now);
  }

  reconcile(now: number): void {
    if (this.#isReviewDue) this.budget.countHolders(now);
    this.#isReviewDue = false;
    this.#latestCopies.update(now);
    if (this.#dirty.size > 0) this.mover.onOwnShardChanged();
    this.mover.update(now);
    this.budget.share.update(now);
    if (this.#dirty.size > 0) this.#updateDirty(now);
    this.eviction.update(now);
  }

  serveResumed(now: number): void {
    if (this.callBudget.shouldRetryWrites()) this.resumeAll();
    if (this.#resumed.size === 0) return;
    for (const shard of this.#resumed) {
      const held = this.#open.get(shard);
      this.#resumed.delete(shard);
      held?.jobs.resume();
      if (held !== undefined) this.#serve(shard, held, now);
    }
  }

  onTick(now: number): string[] {
    const awaited: string[] = [];
    const shards = [...this.#busy];
    this.#busy.clear();
    if (shards.length > 0) awaited.push(...this.#leases.awaited(now));
    for (const shard of shards) {
      const held = this.#held.get(shard);
      if (held === undefined || (held.jobs.isIdle && !held.mayAwaitCopies)) continue;
      const owing = held.remotes?.awaited() ?? [];
      awaited.push(...owing);
      if (held.remotes?.onTick() === true) this.#dirty.add(shard);
      held.mayAwaitCopies = owing.length > 0;
      if (held.mayAwaitCopies) this.#watch(shard, now);
      held.jobs.dropTimedOut(now);
      if (!this.#dirty.has(shard)) this.#serve(shard, held, now);
    }
    return awaited;
  }

  /** Runs periodic maintenance that needs no exact timing. */
  onSweep(now: number): void {
    this.#context.missing.prune(now);
    this.readers.sweep();
    this.losses.report();
    this.oldCopies.report();
    this.mover.describeSelf(now);
    this.#isReviewDue = true;
  }

  /** Runs one shard's periodic cleanup, and returns the number of tombstones that it purged. */
  sweepShard(shard: number, now: number): number {
    const held = this.#open.get(shard);
    if (held === undefined || this.#dirty.has(shard)) return 0;
    held.jobs.tokens.sweep(now);
    this.eviction.report(held);
    return this.budget.sweep(held, now);
  }

  #updateDirty(now: number): void {
    for (const shard of this.#dirty) {
      const held = this.#open.get(shard);
      held?.remotes?.update(now);
      this.#dirty.delete(shard);
      if (held?.remotes?.waitReason !== "transfer") this.targets.setArriving(shard, false);
      if (held === undefined) continue;
      this.#serve(shard, held, now);
      held.mayAwaitCopies = true;
      this.#watch(shard, now);
    }
  }

  #admit(job: Job, now: number): void {
    const { shard } = job.call.operation;
    const held = this.#held.get(shard);
    if (held?.claimId !== job.call.claimId) return;
    if (!this.callBudget.hasRoomFor(job.channel))
      return this.#context.mesh.reject("store-overloaded", job.channel.address);
    const mayRun = !this.#dirty.has(shard) && this.#waitReason(held, now) === undefined;
    held.jobs.add(job, mayRun, now);
    if (!held.jobs.isIdle) this.#watch(shard, now);
  }

  #begin(shard: number, claimId: number, now: number): void {
    const [context, copies] = [this.#context, this.#copies];
    const local = copies.of(shard);
    const { copy } = local;
    const before = this.#held.get(shard);
    const jobs = before?.copy === copy ? before.jobs : new ShardJobs(this.#jobsParts, copy);
    if (before?.jobs !== jobs) before?.jobs.moveTo(jobs);
    const held: HeldShard = { claimId, copy, jobs, remotes: undefined, mayAwaitCopies: true };
    const parts: RemoteCopiesParts = {
      context,
      copies,
      local,
      jobs,
      isSilent: (address) =>
        context.silence.isSilent(address) || context.directory.excluded.has(address),
      onDue: () => this.#dirty.add(shard),
      onChanged: (changedAtMs) => {
        this.readers.revokeShard(shard, changedAtMs);
        jobs.tokens.clear();
      },
      onMerged: ({ losses }) => {
        this.eviction.onKeysAdded(held);
        this.losses.onMerged(losses);
      },
      onTakenOver: () => {
        this.takeovers += 1;
      },
      losses: this.losses,
      heir: this.heir,
      oldCopies: this.oldCopies,
      latestCopies: this.#latestCopies,
    };
    held.remotes = new RemoteCopies(parts, now);
    copy.setHeld(true);
    this.eviction.onKeysAdded(held);
    this.succession.onOpened(shard, now);
    this.targets.setArriving(shard, true);
    this.#held.set(shard, held);
    this.#open.set(shard, held);
    this.#dirty.add(shard);
  }

  #close(shard: number, held: HeldShard, now: number): void {
    if (!this.#open.delete(shard)) return;
    this.targets.setArriving(shard, false);
    this.eviction.report(held);
    held.jobs.tokens.clear();
    held.remotes?.end(now);
    held.remotes = undefined;
    held.copy.setHeld(false);
  }

  /** Returns why all calls to the shard must wait, or undefined if they may run. */
  #waitReason({ copy: { shard }, remotes }: HeldShard, now: number): WaitReason | undefined {
    if (remotes === undefined) return "holder";
    if (!remotes.isServing) return remotes.waitReason;
    const mayHaveRival = this.succession.isWaiting(shard) || this.#context.isPaused(shard, now);
    return mayHaveRival ? "lease" : undefined;
  }

  #serve(shard: number, held: HeldShard, now: number): void {
    const { jobs } = held;
    if (jobs.isIdle) return;
    if (this.#waitReason(held, now) === undefined) jobs.run(now);
    if (!jobs.isIdle) this.#watch(shard, now);
  }

  #watch(shard: number, now: number): void {
    this.#busy.add(shard);
    this.#context.silence.scheduleTick(now);
  }
}
