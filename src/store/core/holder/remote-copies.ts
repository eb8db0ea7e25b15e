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
import { RemoteCopy } from "./remote-copy.js";
import { ShardBackups } from "./shard-backups.js";
import type { ShardJobs } from "./shard-jobs.js";
import { type OpeningParts, ShardOpening } from "./shard-opening.js";
import type { StandbyHeir } from "./standby-heir.js";

type Context = OpeningParts["context"] &
  Pick<
    StoreContext,
    "mesh" | "mayWriteAlone" | "silence" | "missing" | "channelTo" | "confirm" | "wake"
  >;

export interface RemoteCopiesParts extends OpeningParts {
  readonly context: Context;
  readonly copies: LocalCopies;
  readonly jobs: ShardJobs;
  readonly heir: StandbyHeir;
  isSilent(address: string): boolean;
  /** Requests a call of {@link RemoteCopies.update} soon. */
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
export type RemoteCopyFrame = SummaryFrame | RefusalFrame | PageFrame;

/** The holder's view of the other copies of one shard, for as long as the shard stays open at this holder. */
export class RemoteCopies {
  /** Whether the holder may run calls to this shard. */
  isServing = false;
  readonly keepers: Keepers;
  /** The members that have been chosen as this shard's backups. Undefined until the first choice is made. */
  #chosen: readonly string[] | undefined;
  readonly #parts: RemoteCopiesParts;
  readonly #shard: number;
  readonly #tenure: Tenure;
  readonly #remotes = new Map<string, RemoteCopy>();
  readonly #backups: ShardBackups;
  readonly #merged: MergedCopies;
  readonly #opening: ShardOpening;
  readonly #fullCopies: FullCopies;
  /** The number of merges that the journal has not yet synced, and that a power cut could therefore undo. */
  #unsyncedMerges = 0;

  constructor(parts: RemoteCopiesParts, now: number) {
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
    return [...this.#remotes.values()].every(
      (remote) => this.#backups.isInSync(remote) || remote.stage.name === "released",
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
    const remote = this.#remotes.get(address);
    return remote !== undefined && this.#backups.isInSync(remote);
  }

  hasReleased(address: string): boolean {
    return this.#remotes.get(address)?.isReleased === true;
  }

  /** Whether a member that is no longer chosen still gets the writes, because it has yet to drop its copy. */
  get hasFormerBackup(): boolean {
    return (
      !this.#parts.context.side.prevailsWith(this.chosenBackups) &&
      [...this.#remotes.values()].some(
        (remote) => this.#backups.has(remote) && !this.chosenBackups.includes(remote.address),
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
    return [...this.#remotes.values()]
      .filter((remote) => !isUnpulledJournal(remote))
      .filter(({ stage }) => !(stage.name === "differing" && this.#lacksRoom))
      .filter((remote) => remote.owesAnswer || this.#backups.owesAnswer(remote))
      .map(({ address }) => address);
  }

  has(address: string): boolean {
    return this.#remotes.has(address);
  }

  /** Called at each timer tick. Returns true if {@link update} should run, because it has something to retry. */
  onTick(): boolean {
    const refused = [...this.#remotes.values()].filter(({ stage }) => stage.name === "refused");
    for (const remote of refused) remote.restart(remote.channel);
    return refused.length > 0 || this.#backups.isMissing || this.#opening.waitReason === "transfer";
  }

  update(now: number): void {
    if (this.#chosen === undefined) return;
    const wanted = [...this.#chosen, ...this.#parts.heir.choose()];
    this.#track(wanted, now);
    const all = [...this.#remotes.values()];
    const chosen = all.filter(({ address }) => wanted.includes(address));
    this.#dropOtherBackups(chosen);
    // Check the former holder first, because its copy may make the other copies unnecessary.
    for (const remote of [...all.filter(isFormerHolder), ...all]) this.#mergeIfEqual(remote, now);
    for (const remote of all) this.#skipIfLosing(remote);
    for (const remote of chosen) if (this.#backups.needsAdoption(remote)) this.#restart(remote);
    for (const remote of all) this.#adopt(remote, now);
    const mayServe = this.#reviewServing(all, now);
    this.#chooseBackups(chosen, now);
    if (this.#renumber(mayServe, now)) return this.update(now);
    if (!this.isServing) return;
    this.#announceUnsynced(chosen, now);
    for (const remote of chosen) this.#resync(remote, now);
    if (!this.#mayRelease(chosen)) return;
    for (const remote of all) if (!chosen.includes(remote)) this.#release(remote);
  }

  /**
   * Fetches the next copy if one is needed, and returns whether the shard has the data to serve. A holder that was
   * replaced also needs a new epoch.
   */
  #reviewServing(all: readonly RemoteCopy[], now: number): boolean {
    const { local } = this.#parts;
    const { isOld, isComplete } = local.copy.versions;
    const needed = all.filter((remote) => this.#merged.mustWaitFor(remote));
    const unmerged = needed.every(isUnpulledJournal) ? "journals" : "running-members";
    const choice = this.#opening.choose(needed.length === 0 ? "nowhere" : unmerged, now);
    const sparesJournals =
      choice.type === "fetch" ? !choice.withJournals : this.#opening.waitReason === "journals";
    this.#pullNext(sparesJournals ? all.filter((remote) => !isUnpulledJournal(remote)) : all);
    const mayServe = choice.type === "serve" || choice.type === "serve-empty";
    this.isServing = mayServe && !this.#merged.wasReplaced;
    if (!this.isServing && this.#backups.isMissing) this.#rollBackPending();
    if (!this.isServing) return mayServe;
    // Resync the backups, because they do not yet know that the old copy was accepted or emptied.
    if (isOld) for (const remote of this.#remotes.values()) this.#backups.restartResync(remote);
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

  #announceUnsynced(chosen: readonly RemoteCopy[], now: number): void {
    const { context, copies, local } = this.#parts;
    const isSilent = (address: string): boolean => context.side.isSilent(address);
    local.unsynced = this.#fullCopies.review(this.#remotes, chosen, isSilent);
    copies.announce(local, now);
  }

  #chooseBackups(chosen: readonly RemoteCopy[], now: number): void {
    const backups = [...this.#remotes.values()].filter((remote) => this.#backups.has(remote));
    const isBackup = (address: string): boolean => backups.some((each) => each.address === address);
    // A chosen member whose copy is not merged yet gets no writes, so it does not count for this side of a split.
    const ready = chosen.filter(({ stage }) => stage.name === "merged");
    const keepers = Array.from(new Set([...ready, ...backups]), ({ address }) => address);
    if (keepers.length === 0 && chosen.length > 0) return this.#backups.dropAll();
    const mayBeUnaware = (address: string): boolean =>
      this.#remotes.get(address)?.mayBeUnaware === true;
    if (this.keepers.mayBecome(keepers, { isBackup, mayBeUnaware }, now))
      this.#backups.add(chosen, chosen.length === 0 && this.#parts.context.mayWriteAlone());
    else this.#backups.dropAll();
  }

  /**
   * Resyncs a backup with this holder's copy of the shard. The resync is postponed while the backup lacks memory.
   * During that time the backup still receives new writes, and no other member is told to drop its copy.
   */
  #resync(remote: RemoteCopy, now: number): void {
    const lacksRoom = this.#parts.context.directory.lacksRoom(remote.address, this.#shard);
    if (lacksRoom && !this.#backups.isInSync(remote)) this.#backups.restartResync(remote);
    else this.#backups.resyncIfDue(remote, now);
  }

  #mayRelease(chosen: readonly RemoteCopy[]): boolean {
    const areInSync = chosen.every((remote) => this.#backups.isInSync(remote));
    return this.isServing && areInSync && this.#unsyncedMerges === 0 && !this.keepers.isChanging;
  }

  /**
   * Stops replicating to the backups that are not in `chosen`. A removed backup must stop advertising its copy as in
   * sync. If a split cut it off before that, it would take the shard over without the later writes. So a backup that
   * answers keeps getting the writes until it has dropped its copy. For any other removed backup, the holder
   * restarts the replication handshake, which clears the in-sync state.
   */
  #dropOtherBackups(chosen: readonly RemoteCopy[]): void {
    const isReplaced = chosen.every((remote) => this.#backups.isInSync(remote));
    const prevails = this.#parts.context.side.prevailsWith(this.chosenBackups);
    for (const remote of this.#remotes.values()) {
      const isFormer = !chosen.includes(remote) || remote.isReleased;
      if (!this.#backups.has(remote) || !isFormer) continue;
      const keepsWrites = isReplaced && !prevails && !this.#parts.isSilent(remote.address);
      if (keepsWrites) this.#releaseBackup(remote, chosen);
      else this.#dropBackup(remote, chosen);
    }
  }

  #dropBackup(remote: RemoteCopy, chosen: readonly RemoteCopy[]): void {
    this.#backups.drop(remote);
    if (this.#mayRelease(chosen)) this.#release(remote);
    if (!remote.isReleased) this.#restart(remote);
  }

  #releaseBackup(remote: RemoteCopy, chosen: readonly RemoteCopy[]): void {
    if (remote.isReleased || !this.#mayRelease(chosen)) return;
    remote.release(this.#shard, () => {
      this.#backups.drop(remote);
      this.#parts.onDue();
    });
  }

  onFrame(channel: Channel, frame: RemoteCopyFrame, now: number): void {
    const remote = this.#remotes.get(channel.address);
    if (remote?.channel !== channel) return;
    // Ignore frames from before the latest replication handshake (`adopt`) with this member. Most frames carry the
    // handshake's number, `round`. A write refusal is stale while the handshake is unanswered, and after a release.
    const isOfWrite = frame.kind === "write-refused";
    const isStale = remote.stage.name === "adopting" || remote.stage.name === "released";
    if (isOfWrite ? isStale : frame.round !== remote.round) return;
    if (isOfWrite || frame.kind === "refusal") this.#onRefusal(remote);
    else if (frame.kind === "summary") this.#onSummary(remote, frame, now);
    else this.#onPage(remote, frame, now);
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
    for (const remote of this.#remotes.values()) this.#remove(remote);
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
   * Updates the set of `RemoteCopy` objects: one for each other member with a listed copy of the shard, and one for each
   * chosen backup. An unresponsive holder keeps its `RemoteCopy` too, so that this holder notices when that member answers
   * again.
   */
  #track(backups: readonly string[], now: number): void {
    const { directory, mesh, silence, channelTo } = this.#parts.context;
    const silent = [...this.#remotes.keys()].filter(
      (address) => silence.isSilent(address) && directory.holders.has(address),
    );
    const listings = directory.copiesOf(this.#shard);
    listings.delete(mesh.membership.address);
    const needed = new Set([...listings.keys(), ...backups, ...silent]);
    for (const address of needed) this.#add(address, now);
    for (const remote of this.#remotes.values()) {
      const { address, stage, channel } = remote;
      const listing = listings.get(address);
      const wasAdoptedByAnotherHolder = remote.onListing(listing, this.#tenure.isOwn(listing));
      const hasSameLink = channel === channelTo(address);
      const awaitsRelease = (stage.name === "adopting" || stage.name === "merged") && hasSameLink;
      if (wasAdoptedByAnotherHolder) this.#expectNewerWrites(remote);
      if (!needed.has(address) && !awaitsRelease) this.#remove(remote);
      else if (wasAdoptedByAnotherHolder || !hasSameLink) this.#restart(remote);
    }
  }

  #add(address: string, now: number): void {
    if (this.#remotes.has(address)) return;
    this.#parts.context.mesh.links.want(address, now, "keeping");
    this.#remotes.set(address, new RemoteCopy(address));
  }

  #remove(remote: RemoteCopy): void {
    const { address } = remote;
    this.#backups.drop(remote);
    this.#parts.context.mesh.links.release(address, "keeping");
    this.#remotes.delete(address);
  }

  #restart(remote: RemoteCopy): void {
    this.#backups.drop(remote);
    remote.restart(this.#parts.context.channelTo(remote.address));
  }

  /**
   * Stops serving the shard until the given member's copy is merged, because that copy may have writes that this holder
   * lacks. Pending writes were executed without that data. They are rolled back if the shard has no backup, or if the
   * given member is a backup.
   */
  #expectNewerWrites(remote: RemoteCopy): void {
    remote.expectNewerWrites();
    this.isServing = false;
    if (this.#backups.isMissing || this.#backups.has(remote)) this.#rollBackPending();
  }

  #rollBackPending(): void {
    if (this.#parts.jobs.hasPending) this.#backups.rollBack();
  }

  #adopt(remote: RemoteCopy, now: number): void {
    if (remote.stage.name !== "unadopted" || remote.channel === undefined) return;
    remote.adopt({
      kind: "adopt",
      shard: this.#shard,
      round: this.#tenure.nextRound(),
      holderEpoch: this.#tenure.epoch,
      missing: this.#parts.context.missing.list(now),
    });
  }

  #onRefusal(remote: RemoteCopy): void {
    this.#expectNewerWrites(remote);
    this.#restart(remote);
    remote.onRefused();
  }

  #onSummary(remote: RemoteCopy, answer: SummaryFrame, now: number): void {
    if (remote.stage.name !== "adopting") return;
    const { summary } = answer;
    const isEmpty = !summary.isComplete && summary.highestStamp === 0;
    this.#parts.local.copy.raiseStamp(summary.highestStamp);
    if (isEmpty || remote.isUnchanged(answer)) return remote.onMerged(summary);
    this.#opening.reportIfDiverged(remote.formerListing, summary);
    remote.onDiffering({ ...answer, summary: this.#opening.beforeMerge(summary, now) });
    this.#expectNewerWrites(remote);
  }

  #mergeIfEqual(remote: RemoteCopy, now: number): void {
    if (remote.stage.name !== "differing") return;
    const { copy } = this.#parts.local;
    const { summary, receipts, previousRound } = remote.stage.answer;
    if (this.#merged.hasOnlyUndoneWrites(remote) && remote.isAsListed(previousRound))
      return remote.onMerged(summary);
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
    this.#onMerged(remote, { ...summary, digest });
  }

  /** A merge would ignore every record of an atomic store's losing copy, while all calls waited for the transfer. */
  #skipIfLosing(remote: RemoteCopy): void {
    const { copy } = this.#parts.local;
    if (!copy.usage.isAtomic || remote.stage.name !== "differing") return;
    const { summary } = remote.stage.answer;
    if (winningCopy(copy, summary) === "own") this.#onMerged(remote, summary);
  }

  /**
   * Fetches the next copy that differs from this holder's copy. Copies are fetched one at a time, because after one
   * merge the remaining copies often equal the holder's. A former holder's copy is fetched first, because it has no
   * unacknowledged writes.
   */
  #pullNext(all: readonly RemoteCopy[]): void {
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

  #onPage(remote: RemoteCopy, page: PageFrame, now: number): void {
    if (remote.stage.name !== "pulling") return;
    // If this member is out of memory, abort the transfer by restarting the handshake with the sender. The local
    // version vector does not advance, and the sender keeps its copy.
    if (this.#lacksRoom) return this.#restart(remote);
    const { merge } = remote.stage;
    if (page.isLast) this.#rollBackPending();
    merge.add(page, now);
    if (merge.hasChanged) this.#parts.onChanged(now);
    if (!page.isLast) return;
    if (merge.hasChanged)
      for (const each of this.#remotes.values()) this.#backups.restartResync(each);
    this.#onMerged(remote, page.summary);
    this.#parts.onMerged(merge);
  }

  #onMerged(remote: RemoteCopy, summary: Summary): void {
    remote.onMerged(summary);
    this.#merged.add(remote.formerListing, summary.isRecovered);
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
    for (const remote of this.#remotes.values())
      if (remote.mayHaveNewerWrites && this.#merged.hasOnlyUndoneWrites(remote))
        remote.skipFormerWrites();
  }

  #release(remote: RemoteCopy): void {
    if (remote.stage.name !== "merged" || this.#parts.isSilent(remote.address)) return;
    if (this.#backups.has(remote)) return;
    assert(this.#parts.local.isCurrent, "only a holder that serves releases a copy");
    remote.release(this.#shard);
  }
}

/** Whether the member is a former holder of the shard whose copy this holder has yet to compare or fetch. */
function isFormerHolder({ formerListing, stage }: RemoteCopy): boolean {
  const isOwnCopy = formerListing !== undefined && formerListing.round === undefined;
  return isOwnCopy && (stage.name === "adopting" || stage.name === "differing");
}

function isUnpulledJournal({ stage }: RemoteCopy): boolean {
  return stage.name === "differing" && stage.answer.summary.isRecovered;
}
