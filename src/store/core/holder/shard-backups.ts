// Streams a holder's writes to the backups of one shard, and resyncs those backups. A shard has one backup, and a
// second one during a move.
//
// Invariant: writes go only to copies that the holder has merged. Each request with which the holder takes control of a
// copy has a sequence number (`round`), and a new backup has a higher `round` than every former backup. So of two
// in-sync copies, the copy with the higher `round` has all acknowledged writes. A backup that is in sync has all of the
// holder's writes.

import { assert } from "../../../base/core/assert.js";
import type { Channel } from "../cluster/channel.js";
import type { Transfer } from "../cluster/transfer.js";
import { sendCopy } from "../cluster/transfer.js";
import type { Copy } from "../copy/copy.js";
import type { Replica } from "./replica.js";
import type { ShardJobs } from "./shard-jobs.js";

/** A member to which the holder replicates writes. */
interface Backup {
  readonly channel: Channel;
  readonly round: number;
  /**
   * The state of the backup's resync. The `first` resync needs to send only the records that the backup lacked when
   * this holder took control of its copy.
   */
  resync: "first" | "again" | Transfer | "done";
}

/** The backups of one shard, for as long as the shard stays open at this holder. */
export class ShardBackups {
  readonly #all = new Map<Replica, Backup>();
  readonly #copy: Copy;
  readonly #jobs: ShardJobs;
  readonly #onInSync: () => void;
  #latestRound = 0;

  constructor(copy: Copy, jobs: ShardJobs, onInSync: () => void) {
    this.#copy = copy;
    this.#jobs = jobs;
    this.#onInSync = onInSync;
  }

  /** True if the shard needs a backup and has none, so that writes must wait. */
  get isMissing(): boolean {
    return this.#all.size === 0 && !this.#jobs.isAlone;
  }

  has(replica: Replica): boolean {
    return this.#all.has(replica);
  }

  isInSync(replica: Replica): boolean {
    return this.#all.get(replica)?.resync === "done";
  }

  owesAnswer(replica: Replica): boolean {
    const backup = this.#all.get(replica);
    if (backup === undefined) return false;
    return typeof backup.resync === "object" || this.#jobs.awaits(backup.channel);
  }

  /**
   * Whether the holder must send this member a new `adopt` frame before making it a backup. A new backup needs a higher
   * sequence number (`round`) than all earlier backups.
   */
  needsAdoption(replica: Replica): boolean {
    if (this.has(replica) || replica.owesAnswer) return false;
    return replica.stage.name === "released" || replica.round <= this.#latestRound;
  }

  /**
   * Starts to replicate writes to those `replicas` whose copies the holder has merged. If `isAlone` is true, writes
   * need no backup.
   */
  add(replicas: readonly Replica[], isAlone: boolean): void {
    const { size } = this.#all;
    for (const replica of replicas.toSorted((a, b) => a.round - b.round)) {
      const { channel, round, stage } = replica;
      if (this.has(replica) || stage.name !== "merged" || channel === undefined) continue;
      assert(round > this.#latestRound, "a backup is adopted after all earlier ones");
      this.#latestRound = round;
      this.#all.set(replica, { channel, round, resync: "first" });
    }
    if (size !== this.#all.size || isAlone !== this.#jobs.isAlone) this.#redirectWrites(isAlone);
  }

  /**
   * Removes a backup, and also all backups that were added before it. After a failover, the copy with the highest
   * sequence number (`round`) counts as the most recent. If the earlier backups kept receiving writes, the removed copy
   * would wrongly outrank them.
   */
  drop(replica: Replica): void {
    const dropped = this.#all.get(replica);
    if (dropped === undefined) return;
    for (const [each, { round }] of this.#all) if (round <= dropped.round) this.#all.delete(each);
    this.#redirectWrites();
  }

  /**
   * Removes all backups, and rolls back the unacknowledged writes. A backup that has already stored those writes drops
   * them at its next resync.
   */
  rollBack(): void {
    this.#all.clear();
    this.#redirectWrites(false);
    this.#jobs.rollBack();
  }

  /** Restarts a backup's resync, because a merge has changed the holder's copy or the backup has run out of memory. */
  restartResync(replica: Replica): void {
    const backup = this.#all.get(replica);
    if (backup === undefined) return;
    backup.resync = "again";
    this.#noteSync();
  }

  resyncIfDue(replica: Replica, now: number): void {
    const backup = this.#all.get(replica);
    const { stage } = replica;
    if (stage.name !== "merged" || (backup?.resync !== "first" && backup?.resync !== "again"))
      return;
    const theirs = backup.resync === "first" ? stage.summary : undefined;
    const transfer: Transfer = {
      kind: theirs !== undefined && this.#copy.hasDigest(theirs.digest) ? "same" : "resync",
      round: backup.round,
      copy: this.#copy,
      ...(theirs && { theirs }),
      summary: () => this.#jobs.summary,
      isWanted: () => this.#all.get(replica)?.resync === transfer,
      onArrived: () => {
        backup.resync = "done";
        this.#noteSync();
        this.#onInSync();
      },
    };
    backup.resync = transfer;
    sendCopy(backup.channel, transfer, now);
  }

  #redirectWrites(isAlone = this.#jobs.isAlone): void {
    const channels = Array.from(this.#all.values(), ({ channel }) => channel);
    this.#noteSync();
    this.#jobs.setBackups(channels, isAlone);
  }

  #noteSync(): void {
    const takesBareTouches = ({ resync, channel }: Backup): boolean =>
      resync === "done" && channel.dialect.takesBareTouches;
    this.#jobs.allowBareTouches([...this.#all.values()].every(takesBareTouches));
  }
}
