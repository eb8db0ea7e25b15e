// Streams a holder's writes to the backups of one shard, and resyncs those backups. A shard has one backup, and a
// second one during a move.
//
// Invariants:
// - A member receives writes only after the holder has merged that member's copy into its own.
// - The holder takes control of each copy with a numbered request (`round`), and a new backup has a higher `round` than
//   every former backup. So of two in-sync copies, the copy with the higher `round` has all acknowledged writes.
// - A backup that is in sync has all of the holder's writes.

import { assert } from "../../../base/core/assert.js";
import type { Channel } from "../channels/channel.js";
import { ResumableResync } from "../channels/resumable-resync.js";
import type { Transfer } from "../channels/transfer.js";
import { sendCopy } from "../channels/transfer.js";
import type { Copy } from "../copy/copy.js";
import type { Summary } from "../model/store-frames.js";
import type { RemoteCopy } from "./remote-copy.js";
import type { ShardJobs } from "./shard-jobs.js";

/** A member to which the holder replicates writes. */
interface Backup {
  readonly channel: Channel;
  readonly round: number;
  /**
   * The state of the transfer that brings this backup up to date. `first` and `again` mean that the transfer is still
   * due. A `first` transfer needs to send only the records that the backup lacked when this holder took control of the
   * backup's copy.
   */
  resync: "first" | "again" | Transfer | "done";
  /** Only for an atomic store, and only while it is known what the backup lacks. */
  resumable?: ResumableResync | undefined;
}

/** The backups of one shard, for as long as the shard stays open at this holder. */
export class ShardBackups {
  /** The `round` of the latest backup that has been in sync. */
  lastSyncedRound = 0;
  readonly #all = new Map<RemoteCopy, Backup>();
  readonly #copy: Copy;
  readonly #jobs: ShardJobs;
  readonly #onInSync: () => void;
  #latestRound = 0;

  constructor(copy: Copy, jobs: ShardJobs, onInSync: () => void) {
    this.#copy = copy;
    this.#jobs = jobs;
    this.#onInSync = onInSync;
    jobs.suspendedResyncs.clear();
  }

  /** True if the shard needs a backup and has none, so that writes must wait. */
  get isMissing(): boolean {
    return this.#all.size === 0 && !this.#jobs.isAlone;
  }

  /** True if writes are acknowledged without a backup. */
  get isAlone(): boolean {
    return this.#jobs.isAlone;
  }

  has(remote: RemoteCopy): boolean {
    return this.#all.has(remote);
  }

  isInSync(remote: RemoteCopy): boolean {
    return this.#all.get(remote)?.resync === "done" && !remote.isReleased;
  }

  owesAnswer(remote: RemoteCopy): boolean {
    const backup = this.#all.get(remote);
    if (backup === undefined) return false;
    return typeof backup.resync === "object" || this.#jobs.awaits(backup.channel);
  }

  /**
   * Whether the holder must take control of this member's copy again, with a new `adopt` frame, before making the
   * member a backup. These frames are numbered (`round`), and a new backup needs a higher number than all earlier
   * backups.
   */
  needsAdoption(remote: RemoteCopy): boolean {
    if (this.has(remote) || remote.owesAnswer) return false;
    return remote.stage.name === "released" || remote.round <= this.#latestRound;
  }

  /**
   * Makes backups of the given `remotes`, so that they receive the shard's writes. A copy is skipped unless the
   * holder has already merged it into its own. If `mayBeAlone` is true, writes need no backup.
   */
  add(remotes: readonly RemoteCopy[], mayBeAlone: boolean): void {
    const { size } = this.#all;
    for (const remote of remotes.toSorted((a, b) => a.round - b.round)) {
      const { channel, round, stage } = remote;
      if (this.has(remote) || stage.name !== "merged" || channel === undefined) continue;
      assert(round > this.#latestRound, "a backup is adopted after all earlier ones");
      this.#latestRound = round;
      const resumable = this.#resumableFor(channel, stage.summary, round);
      this.#all.set(remote, { channel, round, resync: "first", resumable });
    }
    const isAlone = mayBeAlone && this.#all.size === 0;
    if (size !== this.#all.size || isAlone !== this.#jobs.isAlone) this.#redirectWrites(isAlone);
  }

  /**
   * Removes a backup, and also all backups that were added before it. The reason is that after a failover, the copy of
   * the backup that was added last (highest `round`) counts as the most recent. If earlier backups kept receiving
   * writes, the removed backup's stale copy would win over theirs.
   */
  drop(remote: RemoteCopy): void {
    const dropped = this.#all.get(remote);
    if (dropped === undefined) return;
    this.#remove(dropped.round);
    this.#redirectWrites();
  }

  /** Removes all backups, so that writes wait. */
  dropAll(): void {
    if (this.isMissing) return;
    this.#remove(Infinity);
    this.#redirectWrites(false);
  }

  /** Like {@link dropAll}. Only a copy that is adopted after `round` can become a backup again. */
  dropUpTo(round: number): void {
    this.dropAll();
    this.#latestRound = round;
  }

  /**
   * Removes all backups, and rolls back the unacknowledged writes. A backup that has already stored those writes drops
   * them at its next resync.
   */
  rollBack(): void {
    this.#remove(Infinity);
    this.#redirectWrites(false);
    this.#jobs.rollBack();
  }

  /**
   * Schedules a backup's resync to start again. Called when a merge has changed the holder's copy, or when the backup
   * has run out of memory.
   */
  restartResync(remote: RemoteCopy): void {
    const backup = this.#all.get(remote);
    if (backup === undefined) return;
    backup.resync = "again";
    backup.resumable = undefined;
    this.#noteSync();
  }

  resyncIfDue(remote: RemoteCopy, now: number): void {
    const backup = this.#all.get(remote);
    const { stage } = remote;
    if (stage.name !== "merged" || (backup?.resync !== "first" && backup?.resync !== "again"))
      return;
    const theirs = backup.resync === "first" ? stage.summary : undefined;
    if (backup.resumable?.isUsable === false) backup.resumable = undefined;
    // In the kind `same`, the backup keeps the records that no page mentions.
    const isSame = backup.resumable !== undefined || this.#copy.hasDigest(theirs?.digest);
    const transfer: Transfer = {
      kind: isSame ? "same" : "resync",
      resumable: backup.resumable,
      round: backup.round,
      copy: this.#copy,
      ...(theirs && { theirs }),
      summary: () => this.#jobs.summary,
      isWanted: () => this.#all.get(remote)?.resync === transfer,
      onArrived: () => {
        backup.resync = "done";
        if (this.#copy.usage.isAtomic)
          backup.resumable = new ResumableResync(this.#copy, this.#jobs, "in-sync");
        this.#jobs.suspendedResyncs.clear();
        this.lastSyncedRound = Math.max(this.lastSyncedRound, backup.round);
        this.#copy.recentWrites.clear();
        this.#noteSync();
        this.#onInSync();
      },
    };
    backup.resync = transfer;
    sendCopy(backup.channel, transfer, now);
  }

  #resumableFor(channel: Channel, theirs: Summary, round: number): ResumableResync | undefined {
    if (!this.#copy.usage.isAtomic) return undefined;
    const { suspendedResyncs } = this.#jobs;
    const suspended = suspendedResyncs.get(channel.address);
    suspendedResyncs.delete(channel.address);
    if (suspended?.fits(theirs, channel.previousRound, round)) return suspended;
    const isEmpty = !theirs.isComplete && theirs.highestStamp === 0;
    return isEmpty ? new ResumableResync(this.#copy, this.#jobs, "empty") : undefined;
  }

  #remove(lastRound: number): void {
    for (const [remote, { round, resumable }] of this.#all) {
      if (round > lastRound) continue;
      this.#all.delete(remote);
      resumable?.onDropped(round);
      if (resumable?.isUsable) this.#jobs.suspendedResyncs.set(remote.address, resumable);
    }
  }

  #redirectWrites(isAlone = this.#jobs.isAlone): void {
    const channels = Array.from(this.#all.values(), ({ channel }) => channel);
    this.#noteSync();
    this.#jobs.setBackups(channels, isAlone);
  }

  #noteSync(): void {
    this.#jobs.allowBareTouches([...this.#all.values()].every(({ resync }) => resync === "done"));
  }
}
