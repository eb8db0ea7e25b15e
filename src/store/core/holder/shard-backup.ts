// A holder's stream of writes to the backup of one shard, and the fill that goes with it.
//
// Invariant: writes go only to a merged replica, under a later adoption than that of every earlier backup. So of two
// current copies, the one with the higher round has all acknowledged writes. A filled backup has all of the holder's.

import type { Transfer } from "../cluster/transfer.js";
import { sendCopy } from "../cluster/transfer.js";
import type { Copy } from "../copy/copy.js";
import type { Replica } from "./replica.js";
import type { ShardJobs } from "./shard-jobs.js";

/** The backup of one shard, for one tenure. */
export class ShardBackup {
  /** `alone` if writes need no backup, and undefined while they wait for one. */
  target: Replica | "alone" | undefined;
  readonly #copy: Copy;
  readonly #jobs: ShardJobs;
  readonly #onFilled: () => void;
  /** The first fill needs no records if the copies are equal. */
  #fill: "first" | "again" | Transfer | "done" = "first";
  #latestRound = 0;

  constructor(copy: Copy, jobs: ShardJobs, onFilled: () => void) {
    this.#copy = copy;
    this.#jobs = jobs;
    this.#onFilled = onFilled;
  }

  get isFilled(): boolean {
    return this.#fill === "done";
  }

  get owesAnswer(): boolean {
    return typeof this.#fill === "object" || this.#jobs.hasPending;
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
    this.#fill = "first";
    if (typeof target === "object") this.#latestRound = target.round;
    this.#jobs.setTarget(typeof target === "object" ? target.channel : target);
  }

  /** Undoes the unacknowledged writes. The next fill removes them from the backup. */
  rollBack(): void {
    this.setTarget(undefined);
    this.#jobs.rollBack();
  }

  /** The holder's copy has changed in a merge, or the backup has no room to go on with its fill. */
  refill(): void {
    this.#jobs.isBackupFilled = false;
    this.#fill = "again";
  }

  fillIfDue(now: number): void {
    if (typeof this.target !== "object" || (this.#fill !== "first" && this.#fill !== "again"))
      return;
    const { channel, round, stage } = this.target;
    if (channel === undefined || stage.name !== "merged") return;
    const isEqual = this.#fill === "first" && this.#copy.hasDigest(stage.digest);
    const transfer: Transfer = {
      kind: isEqual ? "same" : "fill",
      round,
      copy: this.#copy,
      summary: () => this.#jobs.summary,
      isWanted: () => this.#fill === transfer,
      onArrived: () => {
        this.#fill = "done";
        this.#jobs.isBackupFilled = true;
        this.#onFilled();
      },
    };
    this.#fill = transfer;
    sendCopy(channel, transfer, now);
  }
}
