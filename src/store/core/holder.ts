// The shards of one store that this member holds. It follows its own claims, which the shards' protocol decides.

import type { Channel } from "./channel.js";
import type { Keeper } from "./keeper.js";
import type { RoomyShard } from "./room.js";
import { Room } from "./room.js";
import { ShardJobs } from "./shard-jobs.js";
import type { ReplicasParts } from "./shard-replicas.js";
import { ShardReplicas } from "./shard-replicas.js";
import { Silence, TICKS_UNTIL_SILENT } from "./silence.js";
import type { StoreContext } from "./store-context.js";
import type { FrameBody } from "./store-frames.js";
import { clockAt } from "./store-frames.js";

/** Callers keep within a window, so only a faulty one reaches this. */
const MAX_QUEUED_BYTES = 128 * 1_024 * 1_024;
const SWEEP_PERIOD_MS = 1_000;
/** One sweep looks at about this many records. If more are due, the next follows sooner. */
const SWEPT_RECORDS = 20_000;

/** A shard, from its first open to the end of its claim. */
interface Held extends RoomyShard {
  readonly claimId: number;
  readonly jobs: ShardJobs;
  /** Undefined while the shard is closed. */
  replicas: ShardReplicas | undefined;
}

/** This member as a holder of one store. */
export class Holder {
  readonly room: Room;
  /** The shards that opened empty here although they had had a whole copy. */
  lostShards = 0;
  readonly #context: StoreContext;
  readonly #keeper: Keeper;
  readonly #silence: Silence;
  readonly #held = new Map<number, Held>();
  readonly #open = new Map<number, Held>();
  readonly #dirty = new Set<number>();
  /** The shards that the next tick looks at. */
  readonly #busy = new Set<number>();
  /** The shards of which this member has seen a whole copy. */
  readonly #existing = new Set<number>();
  #unreportedLosses = 0;
  #tickAtMs = Infinity;
  #sweepAtMs = 0;
  #sweptShard = 0;

  constructor(context: StoreContext, keeper: Keeper) {
    this.#context = context;
    this.#keeper = keeper;
    this.room = new Room(context, this.#open);
    this.#silence = new Silence(context.mesh.links, (address) => this.onMemberChanged(address));
    for (let shard = 0; shard < context.shardCount; shard += 1) this.onCopiesChanged(shard);
  }

  get keyCount(): number {
    return [...this.#open.values()].reduce((sum, { copy }) => sum + copy.keyCount, 0);
  }

  get shardCount(): number {
    return this.#open.size;
  }

  /** A term ends at once, so that no frame meets a shard that has closed. */
  onClaimChanged(shard: number, now: number): void {
    const { directory, mesh } = this.#context;
    const claim = directory.claimOf(shard, mesh.membership.address);
    const held = this.#held.get(shard);
    if (held !== undefined && (claim?.state !== "open" || claim.id !== held.claimId)) {
      this.#close(shard, held);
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
    if (this.#existing.has(shard)) return;
    const copies = [...this.#context.directory.copiesOf(shard).values()];
    if (copies.some(({ state }) => state !== "partial")) this.#existing.add(shard);
  }

  /** For a change of one member's link or silence, or without an address of any holder. */
  onMemberChanged(address?: string): void {
    for (const [shard, { replicas }] of this.#open)
      if (address === undefined || replicas?.has(address) === true) this.#dirty.add(shard);
  }

  onHeard(address: string): void {
    this.#silence.onHeard(address);
  }

  onCalls(channel: Channel, { calls = [], from }: FrameBody, now: number): void {
    if (from === undefined) return;
    if (this.room.queuedBytes > MAX_QUEUED_BYTES)
      return this.#context.mesh.reject("store-overloaded", channel.address, calls.length);
    for (const call of calls) {
      const { shard } = call.operation;
      const held = this.#held.get(shard);
      if (held?.claimId !== call.claimId) continue;
      const endsAtMs = now + call.timeoutMs;
      held.jobs.add({ call, from, channel, endsAtMs, effect: undefined, batch: undefined });
      if (!this.#dirty.has(shard)) this.#serve(shard, held, now);
    }
  }

  onReplicaFrame(channel: Channel, frame: FrameBody, now: number): void {
    this.#open.get(frame.shard ?? 0)?.replicas?.onFrame(channel, frame, now);
  }

  update(now: number): void {
    for (const shard of this.#dirty) {
      const held = this.#open.get(shard);
      held?.replicas?.update(now);
      this.#dirty.delete(shard);
      if (held === undefined) continue;
      this.#serve(shard, held, now);
      this.#watch(shard, now);
    }
  }

  nextAtMs(): number {
    return Math.min(this.#tickAtMs, this.#sweepAtMs);
  }

  onTimeout(now: number): void {
    if (now >= this.#tickAtMs) this.#tick(now);
    if (now >= this.#sweepAtMs) this.#sweep(now);
  }

  #begin(shard: number, claimId: number, now: number): void {
    const [context, keeper, room] = [this.#context, this.#keeper, this.room];
    const kept = keeper.of(shard);
    const { copy } = kept;
    const before = this.#held.get(shard);
    const jobs = before?.copy === copy ? before.jobs : new ShardJobs(context, copy, room);
    if (before?.jobs !== jobs) before?.jobs.dropTimedOut(Infinity);
    const held: Held = { claimId, copy, jobs, replicas: undefined };
    const parts: ReplicasParts = {
      context,
      keeper,
      kept,
      jobs,
      isSilent: (address) => this.#silence.isSilent(address),
      onDue: () => this.#dirty.add(shard),
      onMerged: () => room.onKeysAdded(copy),
      onOpenedEmpty: () => {
        if (this.#existing.has(shard)) this.#unreportedLosses += 1;
      },
    };
    held.replicas = new ShardReplicas(parts, now);
    copy.setHeld(true);
    room.onKeysAdded(copy);
    this.#held.set(shard, held);
    this.#open.set(shard, held);
    this.#dirty.add(shard);
  }

  #close(shard: number, held: Held): void {
    if (!this.#open.delete(shard)) return;
    held.replicas?.end();
    held.replicas = undefined;
    held.copy.setHeld(false);
    this.room.onKeysGone(held.copy.keys());
  }

  #serve(shard: number, { jobs, replicas }: Held, now: number): void {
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
      const owing = [...(held.replicas?.awaited() ?? [])];
      for (const address of owing) awaited.add(address);
      if (held.replicas?.onTick() === true) this.#dirty.add(shard);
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
    const { shardCount } = this.#context;
    let swept = 0;
    for (let left = shardCount; left > 0 && swept < SWEPT_RECORDS; left -= 1) {
      this.#sweptShard = (this.#sweptShard + 1) % shardCount;
      const copy = this.#keeper.all.get(this.#sweptShard)?.copy;
      const held = this.#open.get(this.#sweptShard);
      copy?.receipts.dropIdle(now);
      if (copy?.isDue(clockMs, held ? clockMs : 0) !== true) continue;
      swept += copy.size;
      if (held === undefined) copy.sweep(clockMs, 0);
      else this.room.sweep(held, clockMs, clockMs);
    }
    this.#sweepAtMs = now + SWEEP_PERIOD_MS / (swept < SWEPT_RECORDS ? 1 : 10);
    this.#reportLosses();
  }

  #reportLosses(): void {
    const count = this.#unreportedLosses;
    if (count === 0) return;
    this.#unreportedLosses = 0;
    this.lostShards += count;
    const { report, shardCount } = this.#context;
    const message = `${count} of its ${shardCount} shards opened empty at this member, because all members with a copy have failed or cannot be reached. Their keys are lost, unless one of those members returns with them`;
    report("STATE_LOST", message);
  }
}
