// A holder's stream of writes to the backup of one shard, and the resync that goes with it.
//
// Invariant: writes go only to a merged replica, under a later adoption than that of every earlier backup. So of two
// current copies, the one with the higher round has all acknowledged writes. A backup in sync has all of the holder's.

import { assert } from "../../../base/core/assert.js";
import type { Transfer } from "../cluster/transfer.js";
import { sendCopy } from "../cluster/transfer.js";
import type { Copy } from "../copy/copy.js";
import type { Replica } from "./replica.js";
import type { ShardJobs } from "./shard-jobs.js";

/** The backup of one shard, for one epoch. */
export class ShardBackup {
  /** `alone` if writes need no backup, and undefined while they wait for one. */
  target: Replica | "alone" | undefined;
  readonly #copy: Copy;
  readonly #jobs: ShardJobs;
  readonly #onInSync: () => void;
  /** The first resync needs no records if the copies are equal. */
  #resync: "first" | "again" | Transfer | "done" = "first";
  #latestRound = 0;

  constructor(copy: Copy, jobs: ShardJobs, onInSync: () => void) {
    this.#copy = copy;
    this.#jobs = jobs;
    this.#onInSync = onInSync;
  }

  get isInSync(): boolean {
    return this.#resync === "done";
  }

  get owesAnswer(): boolean {
    return typeof this.#resync === "object" || this.#jobs.hasPending;
  }

  /** Whether the replica must be adopted anew before it can become the backup. */
  needsAdoption(replica: Replica): boolean {
    if (replica === this.target || replica.owesAnswer) return false;
    return replica.stage.name === "released" || replica.round <= this.#latestRound;
  }

  setTarget(wanted: Replica | "alone" | undefined): void {
    const isReady = typeof wanted !== "object" || wanted.stage.name === "merged";
    const target = isReady ? wanted : undefined;
    if (target === this.target) return;
    this.target = target;
    this.#resync = "first";
    if (typeof target === "object") {
      assert(target.round > this.#latestRound, "a backup is adopted after all earlier ones");
      this.#latestRound = target.round;
    }
    this.#jobs.setTarget(typeof target === "object" ? target.channel : target);
  }

  /** Undoes the unacknowledged writes. The next resync removes them from the backup. */
  rollBack(): void {
    this.setTarget(undefined);
    this.#jobs.rollBack();
  }

  /** The holder's copy has changed in a merge, or the backup has no room to go on with its resync. */
  restartResync(): void {
    this.#jobs.setBackupInSync(false);
    this.#resync = "again";
  }

  resyncIfDue(now: number): void {
    if (typeof this.target !== "object" || (this.#resync !== "first" && this.#resync !== "again"))
      return;
    const { channel, round, stage } = this.target;
    if (channel === undefined || stage.name !== "merged") return;
    const isEqual = this.#resync === "first" && this.#copy.hasDigest(stage.digest);
    const transfer: Transfer = {
      kind: isEqual ? "same" : "resync",
      round,
      copy: this.#copy,
      summary: () => this.#jobs.summary,
      isWanted: () => this.#resync === transfer,
      onArrived: () => {
        this.#resync = "done";
        this.#jobs.setBackupInSync(true);
        this.#onInSync();
      },
    };
    this.#resync = transfer;
    sendCopy(channel, transfer, now);
  }
}
