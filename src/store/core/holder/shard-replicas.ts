// Manages the other members' copies of one shard, for as long as the shard stays open at this holder. The holder first
// takes control of ("adopts") every copy that the registry lists, and merges it into its own copy. It then resyncs the
// backups. Finally it tells the remaining members to drop ("release") their copies.
//
// Invariant: calls run only when every listed copy is merged, and `ShardOpening` finds the result recent
// enough. A copy at an unresponsive member is exempt if it is not needed. A copy is released only
// after it is merged, the holder's journal has synced the merge, and the backups are in sync.

import { assert } from "../../../base/core/assert.js";
import type { LocalCopies } from "../backup/local-copies.js";
import type { Channel } from "../channels/channel.js";
import type { StoreContext } from "../context/store-context.js";
import { Merge } from "../copy/merge.js";
import { winningCopy } from "../copy/winning-copy.js";
import type { PageFrame, RefusalFrame, Summary, SummaryFrame } from "../model/store-frames.js";
import type { WaitReason } from "../model/wait-reason.js";
import { Tenure } from "./epochs.js";
import { FullCopies } from "./full-copies.js";
import { Keepers } from "./keepers.js";
import { MergedCopies } from "./merged-copies.js";
import { Replica } from "./replica.js";
import { ShardBackups } from "./shard-backups.js";
import type { ShardJobs } from "./shard-jobs.js";
import { type OpeningParts, ShardOpening } from "./shard-opening.js";
import type { StandbyHeir } from "./standby-heir.js";

type Context = OpeningParts["context"] &
  Pick<
    StoreContext,
    "mesh" | "mayWriteAlone" | "silence" | "missing" | "channelTo" | "confirm" | "wake"
  >;

export interface ReplicasParts extends OpeningParts {
  readonly context: Context;
  readonly copies: LocalCopies;
  readonly jobs: ShardJobs;
  readonly heir: StandbyHeir;
  isSilent(address: string): boolean;
  /** Requests a call of {@link ShardReplicas.update} soon. */
  onDue(): void;
  /**
   * Called when merging another member's copy of the shard has changed local records. The rest of that copy may still
   * be in transit.
   */
  onChanged(now: number): void;
  onMerged(merge: Merge): void;
  /**
   * Called when this member starts to serve a shard that it has taken over with existing data, as opposed to a newly
   * created shard.
   */
  onTakenOver(): void;
}

/** The frames that a member with a copy of a shard sends to the shard's holder. */
export type ReplicaFrame = SummaryFrame | RefusalFrame | PageFrame;

/** The holder's view of the other copies of one shard, for as long as the shard stays open at this holder. */
export class ShardReplicas {
  /** Whether the holder may run calls to this shard. */
  isServing = false;
  readonly keepers: Keepers;
  /** The members that have been chosen as this shard's backups. Undefined until the first choice is made. */
  #chosen: readonly string[] | undefined;
  readonly #parts: ReplicasParts;
  readonly #shard: number;
  readonly #tenure: Tenure;
  readonly #replicas = new Map<string, Replica>();
  readonly #backups: ShardBackups;
  readonly #merged: MergedCopies;
  readonly #opening: ShardOpening;
  readonly #fullCopies: FullCopies;
  /** The number of merges that the journal has not yet synced, and that a power cut could therefore undo. */
  #unsyncedMerges = 0;

  constructor(parts: ReplicasParts, now: number) {
    const { context, copies, local, jobs, onDue } = parts;
    this.#parts = parts;
    this.#shard = local.copy.shard;
    this.#tenure = new Tenure(context, this.#shard);
    this.#backups = new ShardBackups(local.copy, jobs, onDue);
    this.keepers = new Keepers(parts, this.#shard);
    this.#fullCopies = new FullCopies(this.#backups, this.keepers.addresses);
    this.#merged = new MergedCopies(parts);
    this.#opening = new ShardOpening(parts, this.#merged);
    const holderEpoch = this.#tenure.epoch;
    copies.adopt(local, { holderEpoch, round: undefined, channel: undefined }, now);
  }

  /** Whether every other member with a copy is either an in-sync backup, or has been told to drop its copy. */
  get isSettled(): boolean {
    return [...this.#replicas.values()].every(
      (replica) => this.#backups.isInSync(replica) || replica.stage.name === "released",
    );
  }

  get chosenBackups(): readonly string[] {
    return this.#chosen ?? [];
  }

  /**
   * The addresses of the chosen backups that are still receiving the shard's copy. Backups that refuse the copy for
   * lack of memory are left out.
   */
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
    return this.#replicas.get(address)?.isReleased === true;
  }

  /** Whether a member that is no longer chosen still gets the writes, because it has yet to drop its copy. */
  get hasFormerBackup(): boolean {
    return (
      !this.#parts.context.side.prevailsWith(this.chosenBackups) &&
      [...this.#replicas.values()].some(
        (replica) => this.#backups.has(replica) && !this.chosenBackups.includes(replica.address),
      )
    );
  }

  chooseBackups(addresses: readonly string[]): void {
    if (addresses.join() === this.#chosen?.join()) return;
    this.#chosen = addresses;
    this.#parts.onDue();
  }

  /** Why the shard is not serving, or undefined if it is. */
  get waitReason(): WaitReason | undefined {
    if (this.isServing) return undefined;
    return this.#opening.waitReason ?? (this.#lacksRoom ? "memory" : "transfer");
  }

  /** The members from which this holder expects an answer. */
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

  /** Called at each timer tick. Returns true if {@link update} should run, because it has something to retry. */
  onTick(): boolean {
    const refused = [...this.#replicas.values()].filter(({ stage }) => stage.name === "refused");
    for (const replica of refused) replica.restart(replica.channel);
    return refused.length > 0 || this.#backups.isMissing || this.#opening.waitReason === "transfer";
  }

  update(now: number): void {
    if (this.#chosen === undefined) return;
    const wanted = [...this.#chosen, ...this.#parts.heir.choose()];
    this.#track(wanted, now);
    const all = [...this.#replicas.values()];
    const chosen = all.filter(({ address }) => wanted.includes(address));
    this.#dropOtherBackups(chosen);
    // Check the former holder first, because its copy may make the other copies unnecessary.
    for (const replica of [...all.filter(isFormerHolder), ...all]) this.#mergeIfEqual(replica, now);
    for (const replica of all) this.#skipIfLosing(replica);
    for (const replica of chosen) if (this.#backups.needsAdoption(replica)) this.#restart(replica);
    for (const replica of all) this.#adopt(replica, now);
    const mayServe = this.#reviewServing(all, now);
    this.#chooseBackups(chosen, now);
    if (this.#renumber(mayServe, now)) return this.update(now);
    if (!this.isServing) return;
    this.#announceUnsynced(chosen, now);
    for (const replica of chosen) this.#resync(replica, now);
    if (!this.#mayRelease(chosen)) return;
    for (const replica of all) if (!chosen.includes(replica)) this.#release(replica);
  }

  /**
   * Fetches the next copy if one is needed, and returns whether the shard has the data to serve. A holder that was
   * replaced also needs a new epoch.
   */
  #reviewServing(all: readonly Replica[], now: number): boolean {
    const { local } = this.#parts;
    const { isOld, isComplete } = local.copy.versions;
    const needed = all.filter((replica) => this.#merged.mustWaitFor(replica));
    const unmerged = needed.every(isUnpulledJournal) ? "journals" : "running-members";
    const choice = this.#opening.choose(needed.length === 0 ? "nowhere" : unmerged, now);
    const sparesJournals =
      choice.type === "fetch" ? !choice.withJournals : this.#opening.waitReason === "journals";
    this.#pullNext(sparesJournals ? all.filter((replica) => !isUnpulledJournal(replica)) : all);
    const mayServe = choice.type === "serve" || choice.type === "serve-empty";
    this.isServing = mayServe && !this.#merged.wasReplaced;
    if (!this.isServing && this.#backups.isMissing) this.#rollBackPending();
    if (!this.isServing) return mayServe;
    // Resync the backups, because they do not yet know that the old copy was accepted or emptied.
    if (isOld) for (const replica of this.#replicas.values()) this.#backups.restartResync(replica);
    if (!local.isCurrent) this.#beginServing(isComplete, now);
    return true;
  }

  /**
   * Begins a new epoch after a replacement, or a later run of rounds after the loss of a keeper. Returns true if it has.
   * The backups are then adopted again, so that they list the new numbers before they get another write.
   */
  #renumber(mayServe: boolean, now: number): boolean {
    const { context, copies, local } = this.#parts;
    if (mayServe && this.#merged.wasReplaced && context.side.goesOn) {
      this.#merged.onNewEpoch();
      local.holderEpoch = this.#tenure.renew();
      copies.announce(local, now);
    } else if (this.keepers.takeLoss()) this.#tenure.onKeeperLost();
    else return false;
    this.#backups.dropUpTo(this.#tenure.nextRound());
    return true;
  }

  #announceUnsynced(chosen: readonly Replica[], now: number): void {
    const { context, copies, local } = this.#parts;
    const isSilent = (address: string): boolean => context.side.isSilent(address);
    local.unsynced = this.#fullCopies.review(this.#replicas, chosen, isSilent);
    copies.announce(local, now);
  }

  #chooseBackups(chosen: readonly Replica[], now: number): void {
    const backups = [...this.#replicas.values()].filter((replica) => this.#backups.has(replica));
    const isBackup = (address: string): boolean => backups.some((each) => each.address === address);
    // A chosen member whose copy is not merged yet gets no writes, so it does not count for this side of a split.
    const ready = chosen.filter(({ stage }) => stage.name === "merged");
    const keepers = Array.from(new Set([...ready, ...backups]), ({ address }) => address);
    if (keepers.length === 0 && chosen.length > 0) return this.#backups.dropAll();
    const mayBeUnaware = (address: string): boolean =>
      this.#replicas.get(address)?.mayBeUnaware === true;
    if (this.keepers.mayBecome(keepers, { isBackup, mayBeUnaware }, now))
      this.#backups.add(chosen, chosen.length === 0 && this.#parts.context.mayWriteAlone());
    else this.#backups.dropAll();
  }

  /**
   * Resyncs a backup with this holder's copy of the shard. The resync is postponed while the backup lacks memory.
   * During that time the backup still receives new writes, and no other member is told to drop its copy.
   */
  #resync(replica: Replica, now: number): void {
    const lacksRoom = this.#parts.context.directory.lacksRoom(replica.address, this.#shard);
    if (lacksRoom && !this.#backups.isInSync(replica)) this.#backups.restartResync(replica);
    else this.#backups.resyncIfDue(replica, now);
  }

  #mayRelease(chosen: readonly Replica[]): boolean {
    const areInSync = chosen.every((replica) => this.#backups.isInSync(replica));
    return this.isServing && areInSync && this.#unsyncedMerges === 0 && !this.keepers.isChanging;
  }

  /**
   * Stops replicating to the backups that are not in `chosen`. A removed backup must stop advertising its copy as in
   * sync. If a split cut it off before that, it would take the shard over without the later writes. So a backup that
   * answers keeps getting the writes until it has dropped its copy. For any other removed backup, the holder
   * restarts the replication handshake, which clears the in-sync state.
   */
  #dropOtherBackups(chosen: readonly Replica[]): void {
    const isReplaced = chosen.every((replica) => this.#backups.isInSync(replica));
    const prevails = this.#parts.context.side.prevailsWith(this.chosenBackups);
    for (const replica of this.#replicas.values()) {
      const isFormer = !chosen.includes(replica) || replica.isReleased;
      if (!this.#backups.has(replica) || !isFormer) continue;
      const keepsWrites = isReplaced && !prevails && !this.#parts.isSilent(replica.address);
      if (keepsWrites) this.#releaseBackup(replica, chosen);
      else this.#dropBackup(replica, chosen);
    }
  }

  #dropBackup(replica: Replica, chosen: readonly Replica[]): void {
    this.#backups.drop(replica);
    if (this.#mayRelease(chosen)) this.#release(replica);
    if (!replica.isReleased) this.#restart(replica);
  }

  #releaseBackup(replica: Replica, chosen: readonly Replica[]): void {
    if (replica.isReleased || !this.#mayRelease(chosen)) return;
    replica.release(this.#shard, () => {
      this.#backups.drop(replica);
      this.#parts.onDue();
    });
  }

  onFrame(channel: Channel, frame: ReplicaFrame, now: number): void {
    const replica = this.#replicas.get(channel.address);
    if (replica?.channel !== channel) return;
    // Ignore frames from before the latest replication handshake (`adopt`) with this member. Most frames carry the
    // handshake's number, `round`. A write refusal is stale while the handshake is unanswered, and after a release.
    const isOfWrite = frame.kind === "write-refused";
    const isStale = replica.stage.name === "adopting" || replica.stage.name === "released";
    if (isOfWrite ? isStale : frame.round !== replica.round) return;
    if (isOfWrite || frame.kind === "refusal") this.#onRefusal(replica);
    else if (frame.kind === "summary") this.#onSummary(replica, frame, now);
    else this.#onPage(replica, frame, now);
    this.#parts.onDue();
  }

  /**
   * Stops replication because the shard closes at this holder. If this member has received only part of the shard, it
   * lists that partial copy in the registry now, so that the next holder can tell it to drop the copy.
   */
  end(now: number): void {
    this.#parts.copies.announce(this.#parts.local, now);
    this.keepers.stop();
    this.#opening.end(now);
    this.#backups.rollBack();
    for (const replica of this.#replicas.values()) this.#remove(replica);
  }

  /**
   * Whether this member lacks the memory to receive the shard's data. If so, the shard moves to another member that has
   * free memory or already has a copy.
   */
  get #lacksRoom(): boolean {
    const { directory, mesh } = this.#parts.context;
    return directory.lacksRoom(mesh.membership.address, this.#shard);
  }

  /**
   * Updates the set of `Replica` objects: one for each other member with a listed copy of the shard, and one for each
   * chosen backup. An unresponsive holder keeps its `Replica` too, so that this holder notices when that member answers
   * again.
   */
  #track(backups: readonly string[], now: number): void {
    const { directory, mesh, silence, channelTo } = this.#parts.context;
    const silent = [...this.#replicas.keys()].filter(
      (address) => silence.isSilent(address) && directory.holders.has(address),
    );
    const listings = directory.copiesOf(this.#shard);
    listings.delete(mesh.membership.address);
    const needed = new Set([...listings.keys(), ...backups, ...silent]);
    for (const address of needed) this.#add(address, now);
    for (const replica of this.#replicas.values()) {
      const { address, stage, channel } = replica;
      const listing = listings.get(address);
      const wasAdoptedByAnotherHolder = replica.onListing(listing, this.#tenure.isOwn(listing));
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

  /**
   * Stops serving the shard until the given member's copy is merged, because that copy may have writes that this holder
   * lacks. Pending writes were executed without that data. They are rolled back if the shard has no backup, or if the
   * given member is a backup.
   */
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
    replica.adopt({
      kind: "adopt",
      shard: this.#shard,
      round: this.#tenure.nextRound(),
      holderEpoch: this.#tenure.epoch,
      missing: this.#parts.context.missing.list(now),
    });
  }

  #onRefusal(replica: Replica): void {
    this.#expectNewerWrites(replica);
    this.#restart(replica);
    replica.onRefused();
  }

  #onSummary(replica: Replica, answer: SummaryFrame, now: number): void {
    if (replica.stage.name !== "adopting") return;
    const { summary } = answer;
    const isEmpty = !summary.isComplete && summary.highestStamp === 0;
    this.#parts.local.copy.raiseStamp(summary.highestStamp);
    if (isEmpty || replica.isUnchanged(answer)) return replica.onMerged(summary);
    this.#opening.reportIfDiverged(replica.formerListing, summary);
    replica.onDiffering({ ...answer, summary: this.#opening.beforeMerge(summary, now) });
    this.#expectNewerWrites(replica);
  }

  #mergeIfEqual(replica: Replica, now: number): void {
    if (replica.stage.name !== "differing") return;
    const { copy } = this.#parts.local;
    const { summary, receipts, previousRound } = replica.stage.answer;
    if (this.#merged.hasOnlyUndoneWrites(replica) && replica.isAsListed(previousRound))
      return replica.onMerged(summary);
    // Do not skip the fetch if the local copy was loaded from a journal and the other copy was not, even if their
    // records are equal. The other copy's expiry times are more reliable, because times from a journal depend on the
    // wall clock.
    if (copy.isRecovered && !summary.isRecovered) return;
    if (receipts === undefined) return;
    const digest = summary.isRecovered && !copy.isRecovered ? undefined : summary.digest;
    const isIncluded = summary.isAllSeen && !copy.isDoubtful && copy.versions.includes(summary);
    if (!isIncluded && !copy.hasDigest(summary.digest)) return;
    // Merge the other copy's cached write results (`receipts`), which deduplicate retries. Skip them if that copy is
    // outdated and has no changes that the local copy lacks. Their ages are not saved on disk, so a departed member's
    // copy would otherwise bring back expired results at every deploy.
    if (!isIncluded || !summary.isOld || copy.versions.isOld) copy.receipts.merge(receipts, now);
    if (!isIncluded) copy.absorb(summary);
    this.#onMerged(replica, { ...summary, digest });
  }

  /** A merge would ignore every record of an atomic store's losing copy, while all calls waited for the transfer. */
  #skipIfLosing(replica: Replica): void {
    const { copy } = this.#parts.local;
    if (!copy.usage.isAtomic || replica.stage.name !== "differing") return;
    const { summary } = replica.stage.answer;
    if (winningCopy(copy, summary) === "own") this.#onMerged(replica, summary);
  }

  /**
   * Fetches the next copy that differs from this holder's copy. Copies are fetched one at a time, because after one
   * merge the remaining copies often equal the holder's. A former holder's copy is fetched first, because it has no
   * unacknowledged writes.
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
    // If this member is out of memory, abort the transfer by restarting the handshake with the sender. The local
    // version vector does not advance, and the sender keeps its copy.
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
    this.#merged.add(replica.formerListing, summary.isRecovered);
    const { log } = this.#parts.local.copy;
    if (log === undefined) return;
    this.#unsyncedMerges += 1;
    log.whenSynced(() => {
      this.#unsyncedMerges -= 1;
      this.#parts.onDue();
    });
  }

  #beginServing(hadData: boolean, now: number): void {
    const { context, copies, local } = this.#parts;
    if (hadData) this.#parts.onTakenOver();
    context.stamps.see(local.copy.highestStamp, now);
    copies.onServing(local, now);
    // Do not merge the copy of an unresponsive former backup if its only extra writes were never acknowledged, and were
    // rolled back by its holder. Mark that copy as merged instead, because merging it later would apply those writes
    // out of order.
    for (const replica of this.#replicas.values())
      if (replica.mayHaveNewerWrites && this.#merged.hasOnlyUndoneWrites(replica))
        replica.skipFormerWrites();
  }

  #release(replica: Replica): void {
    if (replica.stage.name !== "merged" || this.#parts.isSilent(replica.address)) return;
    if (this.#backups.has(replica)) return;
    assert(this.#parts.local.isCurrent, "only a holder that serves releases a copy");
    replica.release(this.#shard);
  }
}

/** Whether the member is a former holder of the shard whose copy this holder has yet to compare or fetch. */
function isFormerHolder({ formerListing, stage }: Replica): boolean {
  const isOwnCopy = formerListing !== undefined && formerListing.round === undefined;
  return isOwnCopy && (stage.name === "adopting" || stage.name === "differing");
}

function isUnpulledJournal({ stage }: Replica): boolean {
  return stage.name === "differing" && stage.answer.summary.isRecovered;
}
