// A holder's dealings with the other copies of one shard during one epoch, which lasts while the shard stays open
// there. It adopts and merges every copy that the registry lists, resyncs the backups, and then releases the others.
//
// Invariant: calls run only while each listed copy is merged, or is silent and not needed, and the recovery gate is
// open. A copy is released only once it is merged, the holder's journal has synced that, and the backups are in sync.

import { assert } from "../../../base/core/assert.js";
import type { LocalCopies, LocalCopy } from "../backup/local-copies.js";
import type { Channel } from "../cluster/channel.js";
import type { StoreContext } from "../cluster/store-context.js";
import { newId } from "../cluster/store-context.js";
import type { Listing } from "../cluster/store-directory.js";
import { isServed } from "../cluster/store-directory.js";
import { Merge } from "../copy/merge.js";
import type { PageFrame, RefusalFrame, Summary, SummaryFrame } from "../model/store-frames.js";
import type { WaitReason } from "../model/wait-reason.js";
import { covers, nextEpoch } from "./epochs.js";
import type { Losses } from "./losses.js";
import { Replica } from "./replica.js";
import { ShardBackups } from "./shard-backups.js";
import type { ShardJobs } from "./shard-jobs.js";

/** Covers the rounding of the start of a process, and of the age of a call. */
const START_SLACK_MS = 100;

type Context = Pick<
  StoreContext,
  "mesh" | "directory" | "rules" | "mayWriteAlone" | "silence" | "gate" | "missing" | "channelTo"
>;

/** What the replicas of a shard work with. */
export interface ReplicasParts {
  readonly context: Context;
  readonly copies: LocalCopies;
  readonly local: LocalCopy;
  readonly jobs: ShardJobs;
  readonly losses: Losses;
  isSilent(address: string): boolean;
  /** {@link ShardReplicas.update} must be called soon. */
  onDue(): void;
  /** A merge has changed records, perhaps before its last page. */
  onChanged(now: number): void;
  onMerged(merge: Merge): void;
  /** It begins to serve a shard that has existed before. */
  onTakenOver(): void;
}

/** What an adopted copy sends to its holder. */
export type ReplicaFrame = SummaryFrame | RefusalFrame | PageFrame;

/** One epoch of one shard. */
export class ShardReplicas {
  /** Whether calls may run. */
  isServing = false;
  /** The members that placement wants as backups. Undefined until it has chosen. */
  #chosen: readonly string[] | undefined;
  readonly #parts: ReplicasParts;
  readonly #shard: number;
  readonly #holderEpoch: number;
  readonly #replicas = new Map<string, Replica>();
  readonly #backups: ShardBackups;
  /** The current copies of earlier epochs that it has merged. */
  readonly #merged = new Set<Listing>();
  /** The giver's listing. It served without the excluded members, even if a crash or an older release has broken the chain of epochs. */
  readonly #predecessor: Listing | undefined;
  #latestRound: number;
  /** `passed`: the shard serves although journals are absent. */
  #gate: "open" | "closed" | "passed" = "open";
  /** The merges that a power cut could still undo. */
  #unsyncedMerges = 0;

  constructor(parts: ReplicasParts, now: number) {
    const { context, copies, local, jobs, onDue } = parts;
    this.#parts = parts;
    this.#shard = local.copy.shard;
    this.#holderEpoch = nextEpoch(context, this.#shard);
    this.#latestRound = newId(context);
    this.#backups = new ShardBackups(local.copy, jobs, onDue);
    const { directory, mesh } = context;
    this.#predecessor = directory
      .giversTo(mesh.membership.address, this.#shard)
      .map((address) => directory.copiesOf(this.#shard).get(address))
      .find(isServed);
    if (local.listed?.state === "current") this.#merged.add(local.listed);
    copies.adopt(
      local,
      { holderEpoch: this.#holderEpoch, round: undefined, channel: undefined },
      now,
    );
  }

  /** Whether no listed copy lags behind the holder's. */
  get isSettled(): boolean {
    return [...this.#replicas.values()].every(
      (replica) => this.#backups.isInSync(replica) || replica.stage.name === "released",
    );
  }

  get chosenBackups(): readonly string[] {
    return this.#chosen ?? [];
  }

  /** The backups that take their copies, and are not in sync yet. */
  get receivers(): string[] {
    const { directory } = this.#parts.context;
    return this.chosenBackups.filter(
      (address) => !this.isInSync(address) && !directory.lacksRoom(address, this.#shard),
    );
  }

  get isCopying(): boolean {
    return this.isServing && this.receivers.length > 0;
  }

  isInSync(address: string): boolean {
    const replica = this.#replicas.get(address);
    return replica !== undefined && this.#backups.isInSync(replica);
  }

  hasReleased(address: string): boolean {
    return this.#replicas.get(address)?.stage.name === "released";
  }

  chooseBackups(addresses: readonly string[]): void {
    if (addresses.join() === this.#chosen?.join()) return;
    this.#chosen = addresses;
    this.#parts.onDue();
  }

  /** Why it does not serve. */
  get waitReason(): WaitReason | undefined {
    if (this.isServing) return undefined;
    if (this.#gate === "closed") return "journals";
    return this.#lacksRoom ? "memory" : "transfer";
  }

  /** The members that owe an answer. */
  awaited(): string[] {
    return [...this.#replicas.values()]
      .filter((replica) => !isUnpulledJournal(replica))
      .filter(({ stage }) => !(stage.name === "differing" && this.#lacksRoom))
      .filter((replica) => replica.owesAnswer || this.#backups.owesAnswer(replica))
      .map(({ address }) => address);
  }

  has(address: string): boolean {
    return this.#replicas.has(address);
  }

  /** Returns true if {@link update} has something to try again. */
  onTick(now: number): boolean {
    const refused = [...this.#replicas.values()].filter(({ stage }) => stage.name === "refused");
    for (const replica of refused) replica.restart(replica.channel);
    if (this.#gate === "closed" && this.#isOverdue(now)) return true;
    return refused.length > 0 || this.#backups.isMissing;
  }

  update(now: number): void {
    const { context, local } = this.#parts;
    if (this.#chosen === undefined) return;
    this.#track(now);
    const all = [...this.#replicas.values()];
    const chosen = all.filter(({ address }) => this.chosenBackups.includes(address));
    this.#dropOtherBackups(chosen);
    // The former holder comes first, because its copy may make the others needless.
    for (const replica of [...all.filter(isFormerHolder), ...all]) this.#mergeIfEqual(replica, now);
    for (const replica of chosen) if (this.#backups.needsAdoption(replica)) this.#restart(replica);
    for (const replica of all) this.#adopt(replica, now);
    const needed = all.filter((replica) => this.#mustWaitFor(replica));
    // Shards move with each member that returns, so journals are pulled only once the gate is open.
    const isGateOpen = needed.every(isUnpulledJournal) && this.#passesGate(now);
    this.#pullNext(isGateOpen ? all : all.filter((replica) => !isUnpulledJournal(replica)));
    this.isServing = isGateOpen && needed.length === 0;
    if (this.isServing && !local.isCurrent) this.#beginServing(now);

    this.#backups.add(chosen, chosen.length === 0 && context.mayWriteAlone());
    if (this.isServing) for (const replica of chosen) this.#resync(replica, now);
    if (!this.#mayRelease(chosen)) return;
    for (const replica of all) if (!chosen.includes(replica)) this.#release(replica);
  }

  /** A backup without room still gets the writes, and the other copies stay. */
  #resync(replica: Replica, now: number): void {
    const lacksRoom = this.#parts.context.directory.lacksRoom(replica.address, this.#shard);
    if (lacksRoom && !this.#backups.isInSync(replica)) this.#backups.restartResync(replica);
    else this.#backups.resyncIfDue(replica, now);
  }

  #mayRelease(chosen: readonly Replica[]): boolean {
    const areInSync = chosen.every((replica) => this.#backups.isInSync(replica));
    return this.isServing && areInSync && this.#unsyncedMerges === 0;
  }

  /** A replaced backup must stop listing its copy as current: it is released, or else adopted anew. */
  #dropOtherBackups(chosen: readonly Replica[]): void {
    const replaced = [...this.#replicas.values()].filter(
      (replica) => this.#backups.has(replica) && !chosen.includes(replica),
    );
    for (const replica of replaced) this.#backups.drop(replica);
    for (const replica of replaced) {
      if (this.#mayRelease(chosen)) this.#release(replica);
      if (replica.stage.name !== "released") this.#restart(replica);
    }
  }

  onFrame(channel: Channel, frame: ReplicaFrame, now: number): void {
    const replica = this.#replicas.get(channel.address);
    if (replica?.channel !== channel) return;
    // Writes that are refused during an adoption were sent before it.
    const isOfWrite = frame.kind === "write-refused";
    if (isOfWrite ? replica.stage.name === "adopting" : frame.round !== replica.round) return;
    if (isOfWrite || frame.kind === "refusal") this.#onRefusal(replica);
    else if (frame.kind === "summary") this.#onSummary(replica, frame);
    else this.#onPage(replica, frame, now);
    this.#parts.onDue();
  }

  /** A copy that has only begun to arrive is listed now, so that the next holder releases it. */
  end(now: number): void {
    this.#parts.copies.announce(this.#parts.local, now);
    this.#backups.rollBack();
    for (const replica of this.#replicas.values()) this.#remove(replica);
  }

  /** The shard then goes to a member that has room, or has a copy already. */
  get #lacksRoom(): boolean {
    const { directory, mesh } = this.#parts.context;
    return directory.lacksRoom(mesh.membership.address, this.#shard);
  }

  /** Keeps one replica for each listed copy and each chosen backup. A silent holder stays, so that its answer is noticed. */
  #track(now: number): void {
    const { directory, mesh, silence, channelTo } = this.#parts.context;
    const silent = [...this.#replicas.keys()].filter(
      (address) => silence.isSilent(address) && directory.holders.has(address),
    );
    const listings = directory.copiesOf(this.#shard);
    listings.delete(mesh.membership.address);
    const needed = new Set([...listings.keys(), ...this.chosenBackups, ...silent]);
    for (const address of needed) this.#add(address, now);
    for (const replica of this.#replicas.values()) {
      const { address, stage, channel } = replica;
      const wasAdoptedByAnotherHolder = replica.onListing(listings.get(address), this.#holderEpoch);
      const hasSameLink = channel === channelTo(address);
      const awaitsRelease = (stage.name === "adopting" || stage.name === "merged") && hasSameLink;
      if (wasAdoptedByAnotherHolder) this.#expectNewerWrites(replica);
      if (!needed.has(address) && !awaitsRelease) this.#remove(replica);
      else if (wasAdoptedByAnotherHolder || !hasSameLink) this.#restart(replica);
    }
  }

  #add(address: string, now: number): void {
    if (this.#replicas.has(address)) return;
    this.#parts.context.mesh.links.want(address, now, "keeping");
    this.#replicas.set(address, new Replica(address));
  }

  #remove(replica: Replica): void {
    const { address } = replica;
    this.#backups.drop(replica);
    this.#parts.context.mesh.links.release(address, "keeping");
    this.#replicas.delete(address);
  }

  #restart(replica: Replica): void {
    this.#backups.drop(replica);
    replica.restart(this.#parts.context.channelTo(replica.address));
  }

  /** Writes that have no backup were made without that copy, and must not be sent on. */
  #expectNewerWrites(replica: Replica): void {
    replica.expectNewerWrites();
    this.isServing = false;
    if (this.#backups.isMissing || this.#backups.has(replica)) this.#rollBackPending();
  }

  #rollBackPending(): void {
    if (this.#parts.jobs.hasPending) this.#backups.rollBack();
  }

  #adopt(replica: Replica, now: number): void {
    if (replica.stage.name !== "unadopted" || replica.channel === undefined) return;
    this.#latestRound += 1;
    replica.adopt({
      kind: "adopt",
      shard: this.#shard,
      round: this.#latestRound,
      holderEpoch: this.#holderEpoch,
      missing: this.#parts.context.missing.list(now),
    });
  }

  #onRefusal(replica: Replica): void {
    this.#expectNewerWrites(replica);
    this.#restart(replica);
    replica.onRefused();
  }

  #onSummary(replica: Replica, answer: SummaryFrame): void {
    if (replica.stage.name !== "adopting") return;
    const { summary } = answer;
    const isEmpty = !summary.isComplete && summary.highestStamp === 0;
    this.#parts.local.copy.raiseStamp(summary.highestStamp);
    if (isEmpty || replica.isUnchanged(answer)) return replica.onMerged(summary);
    replica.onDiffering(answer);
    this.#expectNewerWrites(replica);
  }

  #mergeIfEqual(replica: Replica, now: number): void {
    if (replica.stage.name !== "differing") return;
    const { copy } = this.#parts.local;
    const { summary, receipts, previousRound } = replica.stage.answer;
    if (this.#hasOnlyUndoneWrites(replica) && previousRound === replica.formerListing?.round)
      return replica.onMerged(summary);
    // The lifetimes in a journal depend on the time of day, so those of a running copy replace them.
    if (copy.isRecovered && !summary.isRecovered) return;
    if (receipts === undefined) return;
    const digest = summary.isRecovered && !copy.isRecovered ? undefined : summary.digest;
    const isIncluded = summary.isAllSeen && !copy.isDoubtful && copy.versions.includes(summary);
    if (!isIncluded && !copy.hasDigest(summary.digest)) return;
    // A disk keeps no ages, so a leaver's copy would bring back ended receipts at each deploy.
    if (!isIncluded || !summary.isOld || copy.versions.isOld) copy.receipts.merge(receipts, now);
    if (!isIncluded) copy.absorb(summary);
    this.#onMerged(replica, { ...summary, digest });
  }

  /**
   * One at a time, because the others then often turn out to be equal. A former holder goes first, because it has no
   * unacknowledged write.
   */
  #pullNext(all: readonly Replica[]): void {
    const { local, isSilent } = this.#parts;
    const answering = all.filter(({ address }) => !isSilent(address));
    const next =
      answering.find(({ stage }) => stage.name === "pulling") ??
      answering.find(isFormerHolder) ??
      all.find(({ stage }) => stage.name === "differing");
    if (next?.stage.name !== "differing" || this.#lacksRoom) return;
    next.pull(this.#shard, new Merge(local.copy, next.stage.answer.summary));
    this.#pullNext(all);
  }

  #onPage(replica: Replica, page: PageFrame, now: number): void {
    if (replica.stage.name !== "pulling") return;
    // A new adoption ends the transfer. Nothing is marked as seen, and the source keeps its copy.
    if (this.#lacksRoom) return this.#restart(replica);
    const { merge } = replica.stage;
    if (page.isLast) this.#rollBackPending();
    merge.add(page, now);
    if (merge.hasChanged) this.#parts.onChanged(now);
    if (!page.isLast) return;
    if (merge.hasChanged)
      for (const each of this.#replicas.values()) this.#backups.restartResync(each);
    this.#onMerged(replica, page.summary);
    this.#parts.onMerged(merge);
  }

  #onMerged(replica: Replica, summary: Summary): void {
    replica.onMerged(summary);
    if (replica.formerListing?.state === "current") this.#merged.add(replica.formerListing);
    const { log } = this.#parts.local.copy;
    if (log === undefined) return;
    this.#unsyncedMerges += 1;
    log.whenSynced(() => {
      this.#unsyncedMerges -= 1;
      this.#parts.onDue();
    });
  }

  #passesGate(now: number): boolean {
    if (this.#gate === "passed") return true;
    const { context, local, losses } = this.#parts;
    const wasCurrent = local.isCurrent || this.#merged.size > 0;
    const verdict = context.gate.verdictOn(local.copy, wasCurrent, now);
    if (verdict === "open") this.#gate = "open";
    else if (verdict === "wait" && !this.#isOverdue(now)) this.#gate = "closed";
    else {
      this.#gate = "passed";
      losses.onUnsure(this.#shard, now);
    }
    return this.#gate !== "closed";
  }

  /** At its default, the gate makes no call fail. A call from before this process started has waited for the outage. */
  #isOverdue(now: number): boolean {
    const { context, jobs } = this.#parts;
    const nextTickAtMs = now + context.silence.tickMs;
    const { membership } = context.mesh;
    const startedAtMs =
      now - Math.max(0, membership.wallMs(now) - membership.generation()) - START_SLACK_MS;
    return context.rules.recoveryMs === undefined && jobs.isOverdue(nextTickAtMs, startedAtMs);
  }

  /** A silent copy is not needed once we serve, or if we have one that is as recent. */
  #mustWaitFor({ mayHaveNewerWrites, address, formerListing }: Replica): boolean {
    if (!mayHaveNewerWrites) return false;
    const { context, local, isSilent } = this.#parts;
    const hasSucceeded = this.#predecessor && this.#hasHoldersCopy(this.#predecessor);
    if (hasSucceeded && context.directory.excluded.has(address)) return false;
    const isCovered =
      formerListing !== undefined && [...this.#merged].some((each) => covers(each, formerListing));
    return !(isSilent(address) && (local.isCurrent || isCovered));
  }

  #hasHoldersCopy({ holderEpoch }: Listing): boolean {
    return [...this.#merged].some((each) => each.holderEpoch === holderEpoch && isServed(each));
  }

  #beginServing(now: number): void {
    const { copies, local, losses } = this.#parts;
    if (local.copy.versions.isComplete) this.#parts.onTakenOver();
    losses.onServing(local.copy, this.#gate === "passed", now);
    copies.onServing(local, now);
    // Merged later, the undone writes of a silent backup would come out of order.
    for (const replica of this.#replicas.values())
      if (replica.mayHaveNewerWrites && this.#hasOnlyUndoneWrites(replica))
        replica.skipFormerWrites();
  }

  /** Whether it was a backup in sync, and we have its holder's copy. */
  #hasOnlyUndoneWrites({ formerListing: listing }: Replica): boolean {
    return (
      listing?.state === "current" && listing.round !== undefined && this.#hasHoldersCopy(listing)
    );
  }

  #release(replica: Replica): void {
    if (replica.stage.name !== "merged" || this.#parts.isSilent(replica.address)) return;
    assert(this.#parts.local.isCurrent, "only a holder that serves releases a copy");
    assert(!this.#backups.has(replica), "a backup is not released");
    replica.release(this.#shard);
  }
}

/** Only until it is merged. */
function isFormerHolder({ formerListing, stage }: Replica): boolean {
  const isOwnCopy = formerListing !== undefined && formerListing.round === undefined;
  return isOwnCopy && (stage.name === "adopting" || stage.name === "differing");
}

function isUnpulledJournal({ stage }: Replica): boolean {
  return stage.name === "differing" && stage.answer.summary.isRecovered;
}
