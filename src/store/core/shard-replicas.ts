// A holder's dealings with the other copies of one shard, for as long as the shard stays open there. It adopts and
// merges every copy that the registry lists, fills the backup, and then releases the others.

import type { Channel } from "./channel.js";
import type { Keeper, Kept } from "./keeper.js";
import type { ShardJobs } from "./shard-jobs.js";
import type { StoreContext } from "./store-context.js";
import { newId, stampAt } from "./store-context.js";
import type { Listing } from "./store-directory.js";
import type { FrameBody, Summary } from "./store-frames.js";
import type { Transfer } from "./transfer.js";
import { Arrival, sendCopy } from "./transfer.js";

/**
 * - `due`: it is to be adopted, and `asked`: it has been asked to;
 * - `known`: its copy differs from ours, and `pulling`: it is sending it;
 * - `merged`: we have all that it has;
 * - `filling`, `filled`: it is the backup;
 * - `released`: it drops its copy.
 */
type Stage = "due" | "asked" | "known" | "pulling" | "merged" | "filling" | "filled" | "released";

/** Another member that has a copy, or is to get one. */
interface Replica {
  readonly address: string;
  channel: Channel | undefined;
  stage: Stage;
  round: number;
  /** The adoption in which we last merged its copy. */
  mergedRound: number | undefined;
  /** The term under which the registry lists its copy. */
  listedTerm: number | undefined;
  /** Its latest listing under another term than ours. */
  earlier: Listing | undefined;
  /** It may have writes that we lack, so calls wait for it. */
  hasNews: boolean;
  /** It has refused us, and is asked again at the next tick. */
  isResting: boolean;
  /** The digest of its copy, until it gets a write. */
  digest: number;
  /** Its summary while it is `known`, and then the transfer in either direction. */
  transfer: FrameBody | Arrival | Transfer | undefined;
}

/** What the replicas of a shard work with. */
export interface ReplicasParts {
  readonly context: StoreContext;
  readonly keeper: Keeper;
  readonly kept: Kept;
  readonly jobs: ShardJobs;
  isSilent(address: string): boolean;
  /** {@link ShardReplicas.update} must be called soon. */
  onDue(): void;
  /** No whole copy was found. */
  onOpenedEmpty(): void;
  onMerged(): void;
}

/** One term of one shard. */
export class ShardReplicas {
  /** Whether calls may run. */
  isServing = false;
  readonly #parts: ReplicasParts;
  readonly #term: number;
  readonly #replicas = new Map<string, Replica>();
  /** By term: the latest adoption of which we have a whole copy. */
  readonly #wholeRounds = new Map<number, number>();
  #rounds = 0;
  #backup: Replica | undefined;
  #target: Replica | "alone" | undefined;

  constructor(parts: ReplicasParts, now: number) {
    const { context, keeper, kept } = parts;
    this.#parts = parts;
    this.#term = newId(context);
    if (kept.isCurrent) this.#noteWhole(kept);
    keeper.adopt(kept, { term: this.#term, round: 0, channel: undefined }, now);
  }

  /** The members that owe an answer. */
  *awaited(): Generator<string> {
    for (const replica of this.#replicas.values()) {
      const isAtRest = ["merged", "filled", "released"].includes(replica.stage);
      if (!isAtRest || (replica === this.#backup && this.#parts.jobs.hasPending))
        yield replica.address;
    }
  }

  has(address: string): boolean {
    return this.#replicas.has(address);
  }

  /** Returns true if {@link update} has something to try again. */
  onTick(): boolean {
    const resting = [...this.#replicas.values()].filter(({ isResting }) => isResting);
    for (const replica of resting) replica.isResting = false;
    return resting.length > 0 || this.#target === undefined;
  }

  update(now: number): void {
    const { context, keeper, kept, isSilent } = this.#parts;
    const backups = this.#follow(now);
    const all = [...this.#replicas.values()];
    for (const replica of all) this.#adopt(replica);
    const isPulling = ({ stage, address }: Replica): boolean =>
      stage === "pulling" && !isSilent(address);
    // One at a time, because the others then often turn out to be equal.
    for (const replica of all)
      if (replica.stage === "known") this.#pull(replica, all.some(isPulling), now);
    const isNeeded = ({ hasNews, address, earlier }: Replica): boolean =>
      hasNews && !(isSilent(address) && (kept.isCurrent || this.#covers(earlier)));
    this.isServing = !all.some(isNeeded);
    if (this.isServing && !kept.isCurrent) {
      if (!kept.copy.isComplete) this.#beginEmpty(now);
      kept.isCurrent = true;
      keeper.announce(kept, now);
    }
    const isAlone = backups.length === 0 && context.mayWriteAlone();
    this.#setTarget(isAlone ? "alone" : this.#backup);
    if (!this.isServing) return;
    if (this.#backup?.stage === "merged") this.#fill(this.#backup, now);
    if (backups.length === 0 || this.#backup?.stage === "filled") this.#releaseOthers();
  }

  /** Handles `summary`, `refusal` and `page`. */
  onFrame(channel: Channel, frame: FrameBody, now: number): void {
    const replica = this.#replicas.get(channel.address);
    if (replica?.channel !== channel) return;
    const { kind, round, summary } = frame;
    const isOfWrite = kind === "refusal" && !round && replica.stage !== "asked";
    if (round !== replica.round && !isOfWrite) return;
    if (kind === "refusal") {
      if (replica === this.#backup) this.#parts.jobs.rollBack();
      this.#restart(replica, true);
      replica.isResting = true;
    } else if (kind === "summary" && summary !== undefined && replica.stage === "asked") {
      this.#onSummary(replica, frame, summary);
    } else if (kind === "page" && replica.transfer instanceof Arrival) {
      if (replica.transfer.add(frame, now)) this.#refill();
      if (frame.isLast === true) {
        this.#onMerged(replica, summary);
        this.#parts.onMerged();
      }
    }
    this.#parts.onDue();
  }

  end(): void {
    for (const replica of this.#replicas.values()) this.#remove(replica);
    this.#setTarget(undefined);
    this.#parts.jobs.rollBack();
  }

  /** Takes in the listed copies, and chooses the backup. Returns the members that could be it. */
  #follow(now: number): readonly string[] {
    const { context, kept, isSilent } = this.#parts;
    const { address: own } = context.mesh.membership;
    const listed = context.directory.copiesOf(kept.copy.shard);
    const backups = context.directory.backupsOf(kept.copy.shard, own);
    const index = backups.findIndex((address) => !isSilent(address));
    // Silent members stay, so that we notice when they answer again.
    const wanted = index < 0 ? backups : backups.slice(0, index + 1);
    listed.delete(own);
    for (const address of [...listed.keys(), ...wanted]) this.#add(address, now);
    this.#backup = this.#replicas.get(backups[Math.max(0, index)] ?? "");
    for (const replica of this.#replicas.values()) {
      const { address, stage, channel, listedTerm } = replica;
      replica.listedTerm = listed.get(address)?.term;
      if (replica.listedTerm !== this.#term) replica.earlier = listed.get(address);
      const isAdopted = ["merged", "filling", "filled"].includes(stage);
      const isLinked = channel === context.channelTo(address);
      if (!listed.has(address) && !wanted.includes(address) && !(isAdopted && isLinked))
        this.#remove(replica);
      else if (![listedTerm, this.#term, undefined].includes(replica.listedTerm))
        this.#restart(replica, true);
      else if (!isLinked || (stage === "released" && replica === this.#backup))
        this.#restart(replica, false);
    }
    return backups;
  }

  #add(address: string, now: number): void {
    if (this.#replicas.has(address)) return;
    this.#parts.context.mesh.links.want(address, now, "keeping");
    this.#replicas.set(address, {
      address,
      channel: undefined,
      stage: "due",
      round: 0,
      mergedRound: undefined,
      listedTerm: undefined,
      earlier: undefined,
      hasNews: false,
      isResting: false,
      digest: 0,
      transfer: undefined,
    });
  }

  #remove(replica: Replica): void {
    this.#parts.context.mesh.links.release(replica.address, "keeping");
    this.#replicas.delete(replica.address);
    replica.transfer = undefined;
  }

  #restart(replica: Replica, hasNews: boolean): void {
    if (replica === this.#target) this.#setTarget(undefined);
    replica.channel = this.#parts.context.channelTo(replica.address);
    replica.stage = "due";
    replica.transfer = undefined;
    replica.hasNews ||= hasNews;
    if (replica.hasNews) this.isServing = false;
  }

  #adopt(replica: Replica): void {
    if (replica.stage !== "due" || replica.channel === undefined || replica.isResting) return;
    replica.stage = "asked";
    this.#rounds += 1;
    replica.round = this.#term + this.#rounds;
    this.#send(replica, { kind: "adopt", reference: this.#term });
  }

  #onSummary(replica: Replica, frame: FrameBody, summary: Summary): void {
    replica.digest = summary.digest;
    const isEmpty = !summary.isComplete && summary.highestStamp === 0;
    if (isEmpty || frame.reference === replica.mergedRound)
      return this.#onMerged(replica, undefined);
    if (replica === this.#backup) this.#parts.jobs.rollBack();
    replica.stage = "known";
    replica.hasNews = true;
    replica.transfer = { ...frame, kind: "same", isLast: true };
    this.isServing = false;
  }

  #pull(replica: Replica, mustWait: boolean, now: number): void {
    const { copy } = this.#parts.kept;
    const known = replica.transfer as FrameBody;
    if (this.#isEqual(replica)) {
      new Arrival(copy).add(known, now);
      this.#onMerged(replica, known.summary);
    } else if (!mustWait) {
      replica.stage = "pulling";
      replica.transfer = new Arrival(copy);
      this.#send(replica, { kind: "pull" });
    }
  }

  #onMerged(replica: Replica, summary: Summary | undefined): void {
    if (summary?.isComplete === true && replica.earlier) this.#noteWhole(replica.earlier);
    replica.stage = "merged";
    replica.mergedRound = replica.round;
    replica.hasNews = false;
    replica.transfer = undefined;
  }

  /** The holder of a term, whose round is 0, has all of it. */
  #noteWhole({ term, round }: Pick<Listing, "term" | "round">): void {
    this.#wholeRounds.set(term, Math.max(round || Infinity, this.#wholeRounds.get(term) ?? 0));
  }

  /** Whether we have all that this copy has. A backup that was replaced lacks what its successor got. */
  #covers(listing: Listing | undefined): boolean {
    return listing !== undefined && (this.#wholeRounds.get(listing.term) ?? -1) >= listing.round;
  }

  #isEqual({ digest }: Replica): boolean {
    return digest !== 0 && digest === this.#parts.kept.copy.summary.digest;
  }

  #beginEmpty(now: number): void {
    const { context, kept, onOpenedEmpty } = this.#parts;
    const since = Math.max(stampAt(context, now), kept.copy.highestStamp);
    kept.copy.absorb({ digest: 0, highestStamp: since, isComplete: true, since, floor: 0 });
    onOpenedEmpty();
  }

  /** A backup gets writes only once it is adopted and merged. */
  #setTarget(wanted: Replica | "alone" | undefined): void {
    const isReady =
      typeof wanted !== "object" || ["merged", "filling", "filled"].includes(wanted.stage);
    const target = isReady ? wanted : undefined;
    if (target === this.#target) return;
    this.#refill();
    this.#target = target;
    this.#parts.jobs.setTarget(typeof target === "object" ? target.channel : target);
  }

  /** The backup may lack something from now on. */
  #refill(): void {
    const target = this.#target;
    if (typeof target === "object")
      Object.assign(target, { stage: "merged", digest: 0, transfer: undefined });
  }

  #fill(backup: Replica, now: number): void {
    const { channel, round } = backup;
    const { copy } = this.#parts.kept;
    if (channel === undefined) return;
    const transfer: Transfer = {
      kind: this.#isEqual(backup) ? "same" : "fill",
      round,
      copy,
      isWanted: () => backup.transfer === transfer,
      onArrived: () => {
        backup.stage = "filled";
        this.#parts.onDue();
      },
    };
    Object.assign(backup, { stage: "filling", transfer, digest: 0 });
    sendCopy(channel, transfer, now);
  }

  #releaseOthers(): void {
    for (const replica of this.#replicas.values()) {
      if (replica === this.#backup || replica.stage !== "merged") continue;
      if (this.#parts.isSilent(replica.address)) continue;
      replica.stage = "released";
      replica.mergedRound = undefined;
      this.#send(replica, { kind: "release" });
    }
  }

  #send({ channel, round }: Replica, body: FrameBody): void {
    channel?.send({ ...body, shard: this.#parts.kept.copy.shard, round });
  }
}
