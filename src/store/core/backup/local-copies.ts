// Manages this member's copies of a store's shards, and handles the frames that the shards' holders send.
//
// Invariant (fencing): a holder takes control of a copy by sending an `adopt` frame. The copy then accepts writes only
// from that holder. A new holder also merges the copy's data into its own before it serves. So a write from an earlier
// holder is either included in that merge, or refused and never acknowledged.

import { GENERATION_EPOCH_MS } from "../../../base/core/members/own-record.js";
import { claimKey } from "../../../shards/core/shard-entries.js";
import type { Channel } from "../channels/channel.js";
import { pagesOf, sendCopy } from "../channels/transfer.js";
import type { StoreContext } from "../context/store-context.js";
import { newId } from "../context/store-context.js";
import { Copy } from "../copy/copy.js";
import { Merge } from "../copy/merge.js";
import { RECEIPT_FRAME_BYTES } from "../copy/receipts.js";
import type { Listing } from "../directory/store-directory.js";
import { COPIES_TABLE, encodeListing } from "../directory/store-directory.js";
import { HARMLESS_BYTES } from "../memory/memory-guard.js";
import type { ChangeLog } from "../model/change-log.js";
import type {
  AdoptFrame,
  Adoption,
  PageFrame,
  SummaryFrame,
  WritesFrame,
} from "../model/store-frames.js";
import { clockAt } from "../model/store-frames.js";
import { ITEM_BYTES, type StoreRecord } from "../model/store-record.js";
import { BackupFeed } from "./backup-feed.js";

/** Two clocks that differ by at most this much count as equal. */
const SAME_CLOCK_MS = 5_000;

/**
 * This member's copy of a shard, and the fencing state that identifies the one holder whose writes the copy accepts.
 */
export interface LocalCopy {
  readonly copy: Copy;
  holderEpoch: number;
  round: Listing["round"];
  /**
   * The channel to the holder that controls this copy. Undefined if this member is the holder, if no holder controls
   * the copy, or after this member has refused the holder's data.
   */
  channel: Channel | undefined;
  /** Whether the copy is in sync, which means that it has every write that its current holder has acknowledged. */
  isCurrent: boolean;
  isFed: Listing["isFed"];
  unsynced?: Listing["unsynced"];
  feed: BackupFeed;
  listed: Listing | undefined;
  /**
   * The unfinished transfers of this shard from leaving members that have its last copy, keyed by the sender's channel.
   * They are aborted when a holder takes control of the local copy.
   */
  readonly handoffs: Map<Channel, Merge>;
}

type Context = Pick<
  StoreContext,
  | "mesh"
  | "registry"
  | "directory"
  | "shardCount"
  | "rules"
  | "guard"
  | "mayInherit"
  | "usage"
  | "shortage"
  | "missing"
  | "wallClockMs"
>;

/** Merges `other` into `copy`, and then discards `other`. Both are local copies. */
export function mergeInto(copy: Copy, other: Copy, now: number): void {
  const { summary } = other;
  const merge = new Merge(copy, summary);
  const source = { kind: "page", copy: other, summary: () => summary } as const;
  for (const page of pagesOf(source, { ms: clockAt(now) })) merge.add(page, now);
  other.discard();
}

function refuse(channel: Channel, { shard, round }: Pick<PageFrame, "shard" | "round">): void {
  channel.send(
    round === undefined ? { kind: "write-refused", shard } : { kind: "refusal", shard, round },
  );
}

/** The copies of one store at this member. */
export class LocalCopies {
  readonly all = new Map<number, LocalCopy>();
  log: ChangeLog | undefined;
  readonly #context: Context;
  /**
   * Describes the wall clock from which the expiry times of copies loaded from disk were computed. `offsetMs` is its
   * offset from the monotonic clock during the load. `isWrong` is set if that wall clock later proves wrong. The field
   * is defined only while loaded copies wait to be merged.
   */
  #loadClock: { readonly offsetMs: number; isWrong: boolean } | undefined;
  /** Copies whose expiry times were already unreliable when they were loaded, even if `#loadClock` proves correct. */
  readonly #doubtfulOnDisk = new WeakSet<Copy>();

  constructor(context: Context) {
    this.#context = context;
  }

  /**
   * Whether this member accepts shards of the store. False if it is not a holder or its weight is 0, for example while
   * it is leaving, draining or cordoned.
   */
  get takesWork(): boolean {
    const { directory, mesh } = this.#context;
    const { address } = mesh.membership;
    return directory.holders.has(address) && Boolean(directory.candidates.get(address)?.weight);
  }

  of(shard: number): LocalCopy {
    return this.all.get(shard) ?? this.#add(new Copy(shard, this.#context.usage, this.log));
  }

  /** Sets the change log for copies that are created after this call. Existing copies are not affected. */
  logTo(log: ChangeLog | undefined): void {
    this.log = log;
  }

  /**
   * Registers a copy loaded from disk, and lists it in the registry. If this member has already received a copy of the
   * same shard from a leaving member, the received copy is merged into the loaded copy.
   */
  restore(copy: Copy, now: number): void {
    const inherited = this.all.get(copy.shard);
    if (inherited !== undefined) mergeInto(copy, inherited.copy, now);
    if (copy.isDoubtful) this.#doubtfulOnDisk.add(copy);
    const local = this.#add(copy);
    local.listed = inherited?.listed;
    this.#disown(local, now);
  }

  /**
   * Merges `copy`, which was loaded from an absent member's disk, into this member's copy of the same shard. If this
   * member's copy is already in sync with the shard's holder, `copy` is discarded instead.
   */
  takeIn(copy: Copy, now: number): void {
    const local = this.of(copy.shard);
    if (local.isCurrent) return copy.discard();
    mergeInto(local.copy, copy, now);
    if (local.copy.isHeld) this.announce(local, now);
    else this.#disown(local, now);
  }

  /**
   * Records the current wall-clock time, which is used to compute the expiry times of records loaded from disk. Call it
   * when the files are read.
   */
  onLoading(now: number): void {
    const offsetMs = this.#context.wallClockMs() - GENERATION_EPOCH_MS - now;
    this.#loadClock = { offsetMs, isWrong: false };
  }

  /**
   * Checks whether the wall clock was correct when shard copies were loaded from disk. It counts as having been wrong
   * if the local clock has jumped since then, or if it disagrees with most members. In that case the expiry times in
   * the loaded copies are marked as unreliable, so that a merge prefers another copy's expiry times.
   */
  checkClock(now: number): void {
    const clock = this.#loadClock;
    if (clock === undefined || this.all.size === 0) return;
    const loaded = [...this.all.values()].filter(({ copy }) => copy.isRecovered);
    if (loaded.length === 0) this.#loadClock = undefined;
    const { mesh, wallClockMs } = this.#context;
    const times = [mesh.membership.commonMs(now), wallClockMs() - GENERATION_EPOCH_MS];
    const isWrong = times.some((ms) => Math.abs(clock.offsetMs + now - ms) > SAME_CLOCK_MS);
    if (isWrong === clock.isWrong) return;
    clock.isWrong = isWrong;
    for (const local of loaded) {
      if (isWrong || this.#doubtfulOnDisk.has(local.copy)) local.copy.onClockStepped();
      else local.copy.onExpiriesChecked();
      // Detach the copy from its holder, so that the holder compares the copy with its own again (by checksum and
      // version vector).
      if (!local.copy.isHeld) this.#disown(local, now);
    }
  }

  /**
   * Receives one batch (page) of a leaving member's copy. A leaving member hands its copies to non-holders when no
   * holder remains to take them.
   */
  onKeep(channel: Channel, page: PageFrame, now: number): void {
    const { shard, summary, isFirst, isLast } = page;
    const { mayInherit, shortage } = this.#context;
    const local = mayInherit() && !shortage.allowance.refusesCopies ? this.of(shard) : undefined;
    // If this member refuses the page, abort the transfer, so that later pages cannot mark the copy as complete.
    if (local === undefined) this.all.get(shard)?.handoffs.delete(channel);
    else if (isFirst) {
      if (local.round !== undefined) this.#disown(local, now);
      local.handoffs.set(channel, new Merge(local.copy, summary));
    }
    const merge = local?.handoffs.get(channel);
    merge?.add(page, now);
    if (local === undefined || merge === undefined)
      return channel.send({ kind: "write-refused", shard });
    if (isLast) local.handoffs.delete(channel);
    this.announce(local, now);
  }

  /**
   * Puts the copy under a holder's control, which fences off writes from earlier holders. Without a channel, the holder
   * is this member.
   */
  adopt(
    local: LocalCopy,
    to: Pick<LocalCopy, "holderEpoch" | "round" | "channel">,
    now: number,
  ): void {
    // A holder that reopens the shard may have rolled back writes that it had sent here, and they are still undone.
    const isSameHolder = to.channel !== undefined && to.channel.address === local.channel?.address;
    local.isFed &&= isSameHolder || to.holderEpoch === local.holderEpoch;
    Object.assign(local, to, { isCurrent: false, feed: new BackupFeed(local.copy) });
    local.unsynced = undefined;
    local.handoffs.clear();
    this.announce(local, now);
  }

  /** Called when this member, as the shard's holder, has merged the other copies and starts to serve. */
  onServing(local: LocalCopy, now: number): void {
    local.copy.onServing();
    local.isCurrent = true;
    this.announce(local, now);
  }

  /**
   * Lists the copy in the registry. A new holder finds copies there, so a copy must be announced before any write to it
   * is acknowledged.
   */
  announce(local: LocalCopy, now: number): void {
    const { copy, holderEpoch, round, isCurrent, isFed, unsynced, listed } = local;
    const earlier = copy.versions.isComplete ? "whole" : "partial";
    const state = isCurrent ? "current" : earlier;
    if (listed === undefined && state === "partial" && copy.records.size === 0) return;
    const isSameAdoption = listed?.holderEpoch === holderEpoch && listed.round === round;
    const isSameState = listed?.state === state && listed.isFed === isFed;
    if (isSameAdoption && isSameState && listed.unsynced === unsynced) return;
    local.listed = { holderEpoch, round, state, isFed, unsynced };
    this.#context.registry.set(COPIES_TABLE, this.#keyOf(copy), encodeListing(local.listed), now);
  }

  /**
   * Handles a holder's request to take control of this member's copy of a shard. Accepting the request fences off
   * earlier holders. The request is refused if another member is the shard's holder, because two members could
   * otherwise keep taking the copy from each other forever.
   */
  onAdopt(channel: Channel, { shard, round, holderEpoch }: AdoptFrame, now: number): void {
    const { directory, mesh, missing } = this.#context;
    const isOpenHere = directory.claimOf(shard, mesh.membership.address)?.state === "open";
    if (isOpenHere || !this.#isCurrentHolder(channel, shard))
      return channel.send({ kind: "refusal", shard, round });
    const local = this.of(shard);
    // Ignore a stale request to take control of the copy (`adopt` frame), which was delayed on an earlier link. The
    // holder numbers these requests in `round`.
    if (holderEpoch === local.holderEpoch && round < (local.round ?? round)) return;
    const { summary, receipts } = local.copy;
    const isShort = receipts.bytes <= RECEIPT_FRAME_BYTES;
    const answer: SummaryFrame = {
      kind: "summary",
      shard,
      round,
      previousRound: local.round,
      summary: { ...summary, isAllSeen: local.copy.isAllSeen() },
      receipts: isShort ? receipts.withAges(receipts.all(), now) : undefined,
      missing: missing.list(now),
    };
    channel.send(answer, ITEM_BYTES + (isShort ? receipts.bytes : 0));
    this.adopt(local, { holderEpoch, round, channel }, now);
  }

  onPull(channel: Channel, adoption: Adoption, now: number): void {
    const copy = this.#adopted(channel, adoption)?.copy;
    if (copy === undefined) return;
    const { shard, round } = adoption;
    if (channel.pages.waiting > 2 * this.#context.shardCount)
      return channel.send({ kind: "refusal", shard, round });
    const isWanted = (): boolean => this.#adopted(channel, adoption) !== undefined;
    sendCopy(channel, { kind: "page", round, copy, summary: () => copy.summary, isWanted }, now);
  }

  onResync(channel: Channel, page: PageFrame, now: number): void {
    const local = this.#adopted(channel, page);
    if (local === undefined) return;
    const needsRoom = page.records.length > 0 || page.packed !== undefined;
    if (this.#refuses(channel, local, needsRoom)) {
      local.channel = undefined;
      return refuse(channel, page);
    }
    local.isFed = true;
    local.isCurrent = local.feed.onPage(page, now);
    this.announce(local, now);
  }

  onWrites(channel: Channel, frame: WritesFrame, now: number): void {
    const { receipts } = frame;
    const records = frame.records.map((record) => this.#checked(channel, record));
    let refused: Set<number> | undefined;
    const adoptedOf = (shard: number): LocalCopy | undefined => {
      const local = this.all.get(shard);
      if (local?.channel === channel) return local;
      refused ??= new Set();
      return void refused.add(shard);
    };
    for (const record of records) {
      const local = adoptedOf(record.shard);
      if (local === undefined) continue;
      local.isFed = true;
      local.feed.onWrite(record, now);
      if (!local.listed?.isFed) this.announce(local, now);
    }
    for (const receipt of receipts) {
      const copy = adoptedOf(receipt.shard)?.copy;
      copy?.receipts.add(receipt, now);
      copy?.commitReceipt(receipt);
    }
    if (this.#context.usage.isAtomic && refused === undefined)
      this.all.get(0)?.copy.recentWrites.add(frame);
    for (const shard of refused ?? []) channel.send({ kind: "write-refused", shard });
  }

  onRelease(channel: Channel, { shard, round }: Adoption, now: number): void {
    const local = this.all.get(shard);
    if (local?.channel !== channel || local.round !== round) return;
    this.all.delete(shard);
    local.copy.discard();
    this.#context.registry.delete(COPIES_TABLE, this.#keyOf(local.copy), now);
  }

  /**
   * Whether this backup must refuse further values: the process is out of memory, and the store's records take well
   * over twice `maxBytes`. Refusing is a last resort. Holders react to a memory shortage long before this point, unless
   * they are faulty or unaware of the shortage.
   */
  get #isOverrun(): boolean {
    const { guard, usage, rules } = this.#context;
    return guard.isExhausted && usage.recordBytes > 2 * rules.maxBytes + HARMLESS_BYTES;
  }

  /**
   * Checks a record that a holder has replicated to this member, and returns it. A `touch` record arrives without a
   * value, so the local value is filled in. If the record cannot be accepted, this member detaches its copy of the
   * shard from the holder, and so stores none of that shard's records from the frame.
   */
  #checked(channel: Channel, record: StoreRecord): StoreRecord {
    const { shard, kind } = record;
    const local = this.all.get(shard);
    if (local?.channel !== channel) return record;
    const whole = kind === "touched" ? local.feed.withValue(record) : record;
    if (whole === undefined || this.#refuses(channel, local, kind === "value"))
      local.channel = undefined;
    return whole ?? record;
  }

  #refuses(channel: Channel, { listed, copy }: LocalCopy, needsRoom: boolean): boolean {
    // A new holder finds copies through the registry, so it cannot fence the old holder off from a copy that is not
    // listed there. For such a copy, check here whether the sender is still the holder.
    const isReplaced = listed === undefined && !this.#isCurrentHolder(channel, copy.shard);
    return isReplaced || (needsRoom && this.#isOverrun);
  }

  #isCurrentHolder({ address }: Channel, shard: number): boolean {
    return (this.#context.directory.holderOf(shard) ?? address) === address;
  }

  /**
   * Returns the local copy of the shard if the sender is the holder that controls it. That is the case if the channel
   * and the `round` number match the latest accepted takeover (`adopt` frame). Otherwise sends a refusal and returns
   * undefined.
   */
  #adopted(channel: Channel, { shard, round }: Adoption | PageFrame): LocalCopy | undefined {
    const local = this.all.get(shard);
    if (local?.channel === channel && local.round === round) return local;
    return void refuse(channel, { shard, round });
  }

  /**
   * Detaches the copy from its holder, and lists it in the registry under a new random `holderEpoch`. The holder
   * notices the changed `holderEpoch`, and merges the copy again.
   */
  #disown(local: LocalCopy, now: number): void {
    this.adopt(
      local,
      { holderEpoch: newId(this.#context), round: undefined, channel: undefined },
      now,
    );
  }

  #add(copy: Copy): LocalCopy {
    const local = {
      copy,
      holderEpoch: 0,
      round: undefined,
      channel: undefined,
      isCurrent: false,
      isFed: false,
      feed: new BackupFeed(copy),
      listed: undefined,
      handoffs: new Map(),
    };
    this.all.set(copy.shard, local);
    return local;
  }

  #keyOf({ shard }: Copy): string {
    return claimKey(this.#context.directory.group, shard);
  }
}
