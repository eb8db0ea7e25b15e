// The pure state machine of one store at one member. It combines this member's own calls to the store, the shards that
// it serves, and its local shard copies, and connects them to other members.
//
// Invariant: a link's frames are handled in order. Every batch of a shard transfer and every `writes` frame is
// acknowledged.

import { StallMeter } from "../../base/core/timing/stall-meter.js";
import type { ReadyLink } from "../../membership/core/links/link-details.js";
import type { Program } from "./atomic/atomic-view.js";
import { LastCopyHandoff } from "./backup/last-copy-handoff.js";
import { LocalCopies } from "./backup/local-copies.js";
import type { LeasePrefetch } from "./cache/lease-prefetch.js";
import { Leases } from "./cache/leases.js";
import { NearCache } from "./cache/near-cache.js";
import { OwnShortage } from "./capacity/shortage.js";
import type { Channel } from "./channels/channel.js";
import { Channels } from "./channels/channels.js";
import type { OnResult } from "./client/calls.js";
import { Calls } from "./client/calls.js";
import { StampClock } from "./clocks/stamp-clock.js";
import type { StoreContext, StoreHost } from "./context/store-context.js";
import { newId, stampAt } from "./context/store-context.js";
import type { Usage } from "./copy/copy.js";
import { MAX_TIMEOUT_MS } from "./copy/receipts.js";
import { MissingHolders } from "./directory/missing-holders.js";
import { Holder } from "./holder/holder.js";
import type { MoveQueue } from "./holder/move-queue.js";
import { Silence } from "./liveness/silence.js";
import { Slabs } from "./memory/slabs.js";
import { isAtomicName } from "./model/atomic-stores.js";
import type { Operation } from "./model/operation.js";
import type { AdoptFrame, FrameBody, Notice, StoreFrame } from "./model/store-frames.js";
import { hashOf, shardOf } from "./model/store-frames.js";
import type { StoreRecord } from "./model/store-record.js";
import { lastChangeOf } from "./model/store-record.js";
import { Timers } from "./model/timers.js";
import { RecoveryGate } from "./recovery/recovery-gate.js";
import { Sweep } from "./sweep.js";

/**
 * How far a write timestamp may be ahead of the wall clock, in microseconds (35 years). Frames with a later timestamp
 * are rejected as forged. This ensures that a holder can always generate a timestamp above any timestamp that it has
 * accepted.
 */
const STAMP_HEADROOM = 2 ** 50;
/**
 * If more than this many frames are queued for a member, the member is assumed not to be reading its replies, and its
 * channel is closed.
 */
const MAX_UNREAD_FRAMES = 65_536;

type ControlFrame = Exclude<FrameBody, { kind: "calls" | "writes" | "ack" | "answers" }>;

/** These replace the fields of the same names in the member's `StoreShare`. */
export type UserShare = Record<
  "commands" | "hits" | "misses" | "writes" | "evictions" | "refusedWrites",
  number
> & {
  readonly whenFull: string;
  readonly isEvicting: boolean;
};

/**
 * The user of an atomic store at one member. Its callbacks must not throw, and must not call the store synchronously.
 */
export interface AtomicUser {
  readonly program: Program;
  /** Returns how many of the user's keys the records hold. One key may take many records. */
  countKeys(classCounts: Int32Array): number;
  /** Returns the figures that only the user can count. `whenFull` is what the holders' settings allow. */
  shareOf(whenFull: string): UserShare;
  onSignal(text: string): void;
  /** Must drop what it has cached from the records whose keys have these hashes. */
  onRevoked(hashes: readonly number[]): void;
  /** Called when the holder or the link to it may have changed, so that signals may have been lost. */
  onRouteChanged(): void;
}

export class StoreCore {
  atomicUser: AtomicUser | undefined;
  readonly calls: Calls;
  readonly copies: LocalCopies;
  readonly usage: Usage;
  readonly missing: MissingHolders;
  readonly gate: RecoveryGate;
  handoff: LastCopyHandoff | undefined;
  /** This member's role as a holder of the store's shards. Undefined if the member only calls the store. */
  holder: Holder | undefined;
  readonly shortage: OwnShortage;
  readonly cache: NearCache;
  readonly channels: Channels;
  /** Whether the core has received input since `nextAtMs` was last called. */
  #hasInput = true;
  /** Whether that input was more than calls, their answers, replicated writes and their acknowledgements. */
  #isReconcileDue = true;
  /**
   * It sees only this store's overdue timers. Late writes skip `CallerCheck` after a stall, so a more sensitive detector
   * would let more of them through.
   */
  readonly #stalls: StallMeter;
  readonly #timers = new Timers();
  readonly #leases: Leases;
  readonly #prefetch: LeasePrefetch;
  readonly #sweep: Sweep;
  readonly #context: StoreContext;

  constructor(host: StoreHost, prefetch: LeasePrefetch) {
    const timers = this.#timers;
    this.#stalls = new StallMeter(host.silenceMs);
    this.usage = {
      recordBytes: 0,
      heldBytes: 0,
      receiptBytes: 0,
      guard: host.guard,
      slabs: new Slabs(host.guard.memory, (bytes) => host.guard.onGrown(bytes)),
      hashSeed: newId(host) | 0,
      isAtomic: isAtomicName(host.directory.name),
    };
    this.shortage = new OwnShortage(host, this.usage);
    this.missing = new MissingHolders(host.directory);
    const stamps = new StampClock(host.mesh.membership);
    this.gate = new RecoveryGate({ ...host, timers }, () => this.holder?.onMemberChanged());
    this.#context = {
      ...host,
      timers,
      silence: new Silence(host.mesh.links, timers, host.silenceMs, host.patience),
      gate: this.gate,
      stamps,
      usage: this.usage,
      shortage: this.shortage,
      missing: this.missing,
      program: () => this.atomicUser?.program,
      channelTo: (address) => this.channels.to(address),
      wake: () => {
        this.#isReconcileDue = true;
        host.wake();
      },
    };
    this.channels = new Channels({
      ...this.#context,
      givesWay: () => this.shortage.evicts && host.hasUrgentMove(),
      onCallerConfirmed: () => this.holder?.resumeAll(),
      onOwnFrame: (body, now) => this.#handle(this.channels.own, body, now),
    });
    this.#prefetch = prefetch;
    this.#leases = new Leases(this.#context, prefetch);
    this.cache = new NearCache(this.#context, this.#leases);
    // A batch is retried for as long as its receipt lasts, because nothing can tell its outcome after that.
    const rules = this.usage.isAtomic ? { timeoutMs: MAX_TIMEOUT_MS } : host.rules;
    this.calls = new Calls({ ...this.#context, rules }, this.cache, (operation, now) =>
      this.holder?.readAtOnce(operation, now),
    );
    this.copies = new LocalCopies(this.#context);
    this.#sweep = new Sweep(this.#context, this.copies);
    timers.on("sweep", (now) => this.#sweep.run(this.holder, now));
    timers.on("compaction", () => this.usage.slabs.compact());
  }

  /** Whether this store has work to do. It lets the peer skip idle stores while another store is busy. */
  get needsFlush(): boolean {
    return this.#hasInput || this.channels.hasDue;
  }

  get needsReconcile(): boolean {
    if (this.#isReconcileDue || this.handoff !== undefined) return true;
    return this.shortage.hasNewAllowance || this.holder?.needsReconcile === true;
  }

  call(operation: Operation, onResult: OnResult, now: number): void {
    this.#hasInput = true;
    this.#prefetch.onCall(operation, now);
    this.#context.patience.onCall(now);
    this.calls.add(operation, onResult, now);
  }

  /** Makes this member a holder: from now on it keeps copies, and serves the shards that it claims. */
  hold(moveQueue: MoveQueue): Holder {
    this.holder = new Holder(this.#context, this.copies, this.#leases, moveQueue);
    return this.holder;
  }

  /**
   * Called when this member leaves and no other holder can take its shard copies. Sends all the copies to the first
   * `candidates` that accept them. The candidates are members that have not opened the store. They only keep the copies
   * until a holder takes them over.
   */
  handOffLastCopies(candidates: string[], onEnd: () => void): void {
    const copies = Array.from(this.copies.all.values(), ({ copy }) => copy);
    this.handoff = new LastCopyHandoff(this.#context, copies, candidates, onEnd);
  }

  onFrame(link: ReadyLink, frame: StoreFrame, now: number): void {
    const { mesh } = this.#context;
    const channel = this.channels.over(link);
    if (this.#isForged(frame, now)) return mesh.reject("sequence-out-of-range", link.address);
    if (channel.backlog > MAX_UNREAD_FRAMES || channel.joiner.isOverloaded) channel.end();
    if (channel.isOver) return mesh.reject("store-overloaded", link.address);
    this.#hasInput = true;
    channel.endBurst();
    this.#context.silence.onHeard(link.address);
    this.#stalls.measure(this.#timers.nextAtMs, now);
    channel.onFrame(frame, now < this.#stalls.endedAtMs + this.#context.silenceMs, now);
    this.#handle(channel, this.usage.isAtomic ? channel.joiner.join(frame) : frame, now);
  }

  onClaimChanged(shard: number, now: number): void {
    this.#isReconcileDue = true;
    this.cache.onClaimChanged(shard);
    this.calls.onRoutesChanged();
    this.atomicUser?.onRouteChanged();
    this.holder?.onClaimChanged(shard, now);
    this.gate.onShardsChanged();
  }

  /** Called when a link has become ready, has drained, or has closed. */
  onLinkChanged({ linkId, address }: ReadyLink): void {
    const channel = this.channels.find(linkId);
    this.#isReconcileDue = true;
    if (channel?.isCongested === false) this.holder?.resumeAll();
    if (channel !== undefined && this.#context.mesh.links.get(linkId) !== undefined)
      return channel.endBurst();
    this.channels.end(linkId);
    if (channel !== undefined) {
      this.#leases.forget(channel);
      this.holder?.renewals.forget(channel);
    }
    this.calls.onRoutesChanged();
    this.atomicUser?.onRouteChanged();
    this.holder?.onMemberChanged(address);
  }

  onClockStepped(): void {
    for (const { copy } of this.copies.all.values()) copy.onClockStepped();
    this.copies.log?.onClockStepped();
  }

  /** Adapts the shards, their copies and the routes of calls to whatever has changed. Calls alone never need this. */
  reconcile(now: number): void {
    this.#isReconcileDue = false;
    if (this.gate.update(now)) this.copies.log?.onRosterChanged();
    this.copies.checkClock(now);
    if (this.shortage.hasNewAllowance) {
      this.cache.onMemoryChecked();
      this.holder?.mover.describeSelf(now);
      this.shortage.update(this.copies.all.size, now);
    }
    this.handoff?.update(now);
    this.calls.update(now);
    // While this leaving member hands its last shard copies to other members, do not run its holder logic, which would
    // take those copies back.
    if (this.handoff?.pausesHolder !== true) this.holder?.reconcile(now);
    if (this.holder !== undefined || this.copies.all.size > 0) this.#sweep.schedule(now);
  }

  /** Runs this member's calls to its own shards and the calls that have waited, and sends all frames. */
  flush(now: number): void {
    this.#hasInput = true;
    if (this.handoff?.pausesHolder !== true) this.holder?.serveResumed(now);
    this.channels.own.flush(now);
    this.holder?.budget.shrink(now);
    this.holder?.readers.flush();
    if (this.usage.slabs.needsCompaction) this.#timers.setIfEarlier("compaction", now);
    this.channels.flush(now);
    // Write the journal now. The frames that this flush has queued are sent only after it returns, so the changes are
    // in the journal before any of those frames is sent.
    this.copies.log?.flush();
  }

  /**
   * Returns the store's next timer deadline. It also clears the flag for unhandled input, because the peer calls this
   * method only after it has processed all pending events.
   */
  nextAtMs(): number {
    this.#hasInput = false;
    return this.#timers.nextAtMs;
  }

  onTimeout(now: number): void {
    if (now < this.#timers.nextAtMs) return;
    this.#isReconcileDue = true;
    this.#stalls.measure(this.#timers.nextAtMs, now);
    this.#timers.fire(now);
  }

  #isForged(frame: FrameBody, now: number): boolean {
    const { kind } = frame;
    if (kind === "calls" || kind === "answers" || kind === "ack") return false;
    const highest = stampAt(this.#context, now) + STAMP_HEADROOM;
    if (kind === "writes") return hasChangeAfter(frame.records, highest);
    if ("shard" in frame && frame.shard >= this.#context.shardCount) return true;
    if ("summary" in frame && frame.summary.highestStamp > highest) return true;
    return "records" in frame && hasChangeAfter(frame.records, highest);
  }

  #handle(channel: Channel, frame: FrameBody, now: number): void {
    switch (frame.kind) {
      case "calls":
        return this.holder?.onCalls(channel, frame, now);
      case "writes":
        this.copies.onWrites(channel, frame, now);
        return channel.send({ kind: "ack" });
      case "ack":
        if (channel.onAck(now, frame) !== "writes") this.#isReconcileDue = true;
        return;
      case "answers":
        return this.calls.onAnswers(channel, frame, now);
      default:
        this.#isReconcileDue = true;
        return this.#onControlFrame(channel, frame, now);
    }
  }

  #onControlFrame(channel: Channel, frame: ControlFrame, now: number): void {
    const { holder, copies, missing } = this;
    switch (frame.kind) {
      case "adopt":
        return this.#onAdopt(channel, frame, now);
      case "pull":
        return copies.onPull(channel, frame, now);
      case "release":
        return copies.onRelease(channel, frame, now);
      case "summary":
        missing.onReported(frame.missing, now);
        return holder?.onRemoteCopyFrame(channel, frame, now);
      case "refusal":
      case "write-refused":
        this.handoff?.onRefusal(channel.address);
        if (holder?.heir.onRefusal(channel.address)) holder.onMemberChanged();
        return holder?.onRemoteCopyFrame(channel, frame, now);
      case "page":
        holder?.onRemoteCopyFrame(channel, frame, now);
        break;
      case "keep":
        copies.onKeep(channel, frame, now);
        break;
      case "resync":
      case "same":
        copies.onResync(channel, frame, now);
        return channel.send({ kind: "ack", needsAll: copies.all.get(frame.shard)?.feed.needsAll });
      default:
        return this.#onNotice(channel, frame, now);
    }
    channel.send({ kind: "ack" });
  }

  /**
   * Handles a new holder's request to take control of this member's copy of a shard. A member that was the shard's
   * previous holder refuses until all near caches have dropped the entries that it served. Otherwise the new holder
   * could write while stale entries are still cached.
   */
  #onAdopt(channel: Channel, frame: AdoptFrame, now: number): void {
    const { shard, round } = frame;
    const isHeir = !this.#context.directory.hasTaker && this.#context.mayInherit();
    const isRefused = this.holder?.awaitsReaders(shard) ?? !(isHeir || this.copies.all.has(shard));
    if (isRefused) return channel.send({ kind: "refusal", shard, round });
    this.missing.onReported(frame.missing, now);
    this.copies.onAdopt(channel, frame, now);
  }

  #onNotice(channel: Channel, notice: Notice, now: number): void {
    if (notice.kind === "renew") this.holder?.renewals.onRequest(channel, notice, now);
    else if (notice.kind === "revoked") this.holder?.readers.onRevoked(channel, notice.id);
    else if (notice.kind === "uses") for (const key of notice.keys) this.#onUsed(key, now);
    else if (notice.kind === "signal") this.atomicUser?.onSignal(notice.text);
    else if (notice.kind === "lease") {
      this.#leases.onLease(channel, notice, now);
      if (notice.allowsOwn) this.holder?.renewals.onOwnLease(now);
      this.holder?.resumeAll();
    } else if (notice.kind === "revoke") {
      for (const hash of notice.hashes) this.cache.drop(hash);
      this.atomicUser?.onRevoked(notice.hashes);
      if (notice.id !== 0) channel.send({ kind: "revoked", id: notice.id });
    }
  }

  #onUsed(key: string, now: number): void {
    const shard = shardOf(hashOf(key), this.#context.shardCount);
    if (this.holder?.onUsed({ name: "get", shard, key }, now) === true) return;
    this.copies.all.get(shard)?.copy.records.use(key, this.#context.stamps.at(now));
  }
}

function hasChangeAfter(records: readonly StoreRecord[], stamp: number): boolean {
  return records.some((record) => lastChangeOf(record) > stamp);
}
