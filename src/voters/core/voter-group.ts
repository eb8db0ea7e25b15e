// One member's part in the voting of one group. It feeds the rules in `agreement.ts` with the other members' ballots and
// with the evidence of crashes, and publishes the result. Every member does so, even if it does not hold the group,
// because a newcomer must learn of voters that are silent.

import { Absences } from "./absences.js";
import {
  adopt,
  type Ballot,
  bindingLists,
  isQuorum,
  learn,
  newBallot,
  nextList,
  propose,
  sign,
  signedProposal,
  standingsOf,
  withEnd,
  withoutStaleEnds,
} from "./agreement.js";
import { Ballots } from "./ballots.js";
import { Founding } from "./founding.js";
import type { Application, GroupContext } from "./group-context.js";
import { Side, type SideFacts } from "./side.js";
import {
  type End,
  idsOf,
  isLeftToArbiter,
  isStandIn,
  membersOf,
  standInFor,
  type Voter,
  type VoterList,
  votersOf,
} from "./voter-list.js";

const REVIEW_MS = 250;
/** The pause between proposals that fail, so that two proposers do not keep overtaking each other. */
const RETRY_MS = 50;
/** Each list costs every member a broadcast, so a larger group lets joins and leaves add up between two lists. */
const SMALL_GROUP = 8;
const PAUSE_MS = 30_000;
/** How much later a smaller side asks the arbiter, so that the larger side usually wins. */
const SMALLER_SIDE_MS = 2_500;
/** How long a member publishes its resignation, and remembers a group whose voters have all ended. */
const LINGER_MS = 10_000;

export class VoterGroup {
  readonly side: Side;
  ballot: Ballot;
  application: Application | undefined;
  /** When {@link review} must be called, if nothing changes before. */
  nextAtMs = 0;
  readonly #context: GroupContext;
  readonly #others = new Ballots();
  readonly #absences: Absences;
  readonly #founding: Founding;
  #present: readonly Voter[] = [];
  /** Whether this member has read a list from its disk, and has met no voter since. */
  #isRestored = false;
  /** A list from this member's disk. It counts once a running member knows a list of the same origin. */
  #remembered: Ballot | undefined;
  #confirmation: "none" | "pending" | "done" = "none";
  #proposeAtMs = 0;
  #pausesUntilMs = 0;
  #needsArbiterSinceMs = Infinity;
  #hasNewsSinceMs = Infinity;
  #lingersUntilMs = 0;
  #activeAtMs = 0;
  #published: { readonly text: string; readonly ballot: Ballot } | undefined;

  constructor(context: GroupContext, saved: Ballot | undefined) {
    this.#context = context;
    this.#remembered = saved;
    this.#absences = new Absences(context);
    this.#founding = new Founding(context);
    this.ballot = newBallot(this.#newVoter(0));
    this.side = new Side(context.whenSplit, this.#facts);
  }

  /** The members for which this or another member waits. */
  get awaited(): Voter[] {
    const all = [this.ballot, ...this.#others.all].flatMap(({ awaited }) => awaited);
    const present = idsOf(this.#present);
    const isAwaited = (voter: Voter): boolean => !present.has(voter.id) && this.#isOpen(voter);
    return [...new Map(all.filter(isAwaited).map((voter) => [voter.id, voter])).values()];
  }

  get countsDeadMember(): boolean {
    const { membership } = this.#context;
    return this.#present.some(
      ({ address }) => address !== membership.address && membership.statusOf(address) !== "live",
    );
  }

  /** This member's proposal, if it only lacks the arbiter's consent. */
  get signedProposal(): VoterList | undefined {
    return signedProposal(this.ballot, [...this.#others.all, ...this.#standIns]);
  }

  /** Whether the group goes on here with all its data, and either outnumbers these members, or has had them as voters. */
  hasOutweighed(addresses: readonly string[]): boolean {
    const { application, side } = this;
    const isWhole = application !== undefined && application.isWhole?.() !== false;
    const known = membersOf(bindingLists(this.ballot)).map(({ address }) => address);
    const hasWon =
      this.#present.length > addresses.length ||
      Boolean(side.list?.via) ||
      addresses.every((address) => known.includes(address));
    return isWhole && side.goesOn && !side.ignoresSplits && hasWon;
  }

  /** Whether this member has nothing to remember about the group. */
  isOver(now: number): boolean {
    return now >= this.#activeAtMs + LINGER_MS && this.#isVacant && this.#others.isEmpty;
  }

  /** Whether this member knows the lists of the member at the address, as far as they have arrived. */
  knowsBallotOf(address: string): boolean {
    this.#others.read(this.ballot);
    return this.#others.isCurrent(address) || this.#context.olderHolders().includes(address);
  }

  onEntry(address: string, text: string | undefined): void {
    if (text !== undefined) return this.#others.set(address, text);
    this.#learn();
    this.#others.delete(address);
  }

  apply(application: Application, directory: number, saved: Ballot | undefined): void {
    const isApplying = this.application !== undefined;
    this.application = application;
    // A hot reload replaces the application, and keeps the vote.
    if (isApplying || this.side.ignoresSplits) return;
    this.ballot = { ...this.ballot, voter: this.#newVoter(directory), applies: true };
    if (saved === undefined) return;
    this.ballot = learn(this.ballot, [{ ...saved, applies: false }]);
    this.#isRestored = true;
  }

  /** Keeps a saved ballot, because this member's former process may have gone on while the others were cut off. */
  remember(saved: Ballot | undefined): void {
    this.#remembered = saved;
  }

  resign(now: number): void {
    this.application = undefined;
    if (!this.ballot.applies) return;
    this.ballot = { ...withEnd(this.ballot, this.ballot.voter.id, "witnessed"), applies: false };
    this.#lingersUntilMs = now + LINGER_MS;
  }

  /**
   * Declares the members at an address gone for good, and returns whether the group was waiting for any. A member that
   * does not apply may only lack a running voter's ballot, so it also needs another member's word.
   */
  forget(address: string, now: number): boolean {
    const isHere = (voter: Voter): boolean => voter.address === address;
    const reported = this.#others.all.flatMap(({ awaited }) => awaited).filter(isHere);
    const own = [...this.#away, ...this.ballot.awaited].filter(
      (voter) => isHere(voter) && !this.#absences.isLive(voter),
    );
    const present = idsOf(this.#present);
    const members = [...reported, ...own].filter(({ id }) => !present.has(id));
    for (const voter of members) this.#end(voter, "forgotten");
    if (members.length > 0) this.#lingersUntilMs = now + LINGER_MS;
    return members.length > 0;
  }

  /** Forgets all awaited members if no voter is running here, as after a restart with only some of the disks. */
  forgetIfDeserted(now: number): void {
    if (!this.#hasVoter) for (const { address } of this.awaited) this.forget(address, now);
  }

  onStored(list: VoterList): void {
    this.ballot = adopt(this.ballot, list);
    this.#proposeAtMs = 0;
  }

  review(now: number): void {
    this.#learn();
    this.#renewVoter();
    this.#findPresent();
    this.#noteEnds(now);
    this.#updateAwaited();
    if (this.application !== undefined && this.ballot.applies) this.#agree(this.application, now);
    this.#updateAwaited();
    if (this.#confirmation === "done") this.#confirmation = "none";
    this.side.update(this.#facts, now);
    this.#publish(now);
    this.nextAtMs = this.#reviewAtMs(now);
  }

  get #facts(): SideFacts {
    const { blocked, arbiter, isUnanswered, memberCount } = this.#context;
    const { ballot, awaited } = this;
    // In a cluster of two without an arbiter, the other member declares no failure sooner than this one.
    const isIsolated = isUnanswered() && (memberCount() > 2 || Boolean(ballot.list?.arbiter));
    const arbiterFault = ballot.list?.arbiter ? arbiter?.fault : undefined;
    return { ballot, present: this.#present, awaited, blocked, isIsolated, arbiterFault };
  }

  /** The members of the binding lists that are not here, including those that have ended. */
  get #away(): Voter[] {
    const present = idsOf(this.#present);
    return membersOf(bindingLists(this.ballot)).filter(({ id }) => !present.has(id));
  }

  /** Whether no voter is left, and this member does not apply. */
  get #isVacant(): boolean {
    const { applies, ends } = this.ballot;
    return !applies && membersOf(bindingLists(this.ballot)).every(({ id }) => ends[id]);
  }

  /** Whether a voter of the agreed list is here. */
  get #hasVoter(): boolean {
    const { list } = this.ballot;
    return list !== undefined && !idsOf(votersOf(list)).isDisjointFrom(idsOf(this.#present));
  }

  /** Whether the group may have to wait for a member that is away. */
  #isOpen({ id }: Voter): boolean {
    const { ends } = this.ballot;
    const isHeldUp = (list: VoterList): boolean =>
      list.proposer === id && isLeftToArbiter(list, ends);
    return !ends[id] || bindingLists(this.ballot).some(isHeldUp);
  }

  #learn(): void {
    this.#others.read(this.ballot);
    const { all } = this.#others;
    this.ballot = withoutStaleEnds(learn(this.ballot, all), all);
    const remembered = this.#remembered;
    if (remembered === undefined || remembered.list?.origin !== this.ballot.list?.origin) return;
    this.#remembered = undefined;
    const before = this.ballot.list;
    this.ballot = learn(this.ballot, [remembered]);
    if (this.ballot.list !== before) this.#hasNewsSinceMs = -Infinity;
  }

  /** A member that was taken for ended applies anew, because the others no longer count its vote. */
  #renewVoter(): void {
    const { voter, applies, ends } = this.ballot;
    const { membership, arbiter } = this.#context;
    const renewed = applies && ends[voter.id] ? this.#newVoter(voter.directory) : voter;
    this.ballot = {
      ...this.ballot,
      voter: { ...renewed, generation: membership.generation() },
      arbiter: arbiter?.id ?? "",
    };
  }

  #newVoter(directory: number): Voter {
    const { membership, uniqueId } = this.#context;
    const { address } = membership;
    return { id: uniqueId().toString(36), address, generation: membership.generation(), directory };
  }

  /** A ballot for each older holder. It signs whatever this member signs, so it is no protection against a split. */
  get #standIns(): Ballot[] {
    const { membership, olderHolders } = this.#context;
    return olderHolders().map((address) => ({
      ...newBallot(standInFor(address, membership.generationOf(address))),
      applies: true,
      signed: this.ballot.signed,
    }));
  }

  get #applying(): Ballot[] {
    const { ends } = this.ballot;
    const all = [this.ballot, ...this.#others.all, ...this.#standIns];
    return all.filter(({ applies, voter }) => applies && !ends[voter.id]);
  }

  #findPresent(): void {
    this.#present = this.#applying.map(({ voter }) => voter);
    this.#founding.onPresent(this.#present, this.#hasVoter);
  }

  #noteEnds(now: number): void {
    const { crashes, membership } = this.#context;
    const others = [...this.#present, ...this.#away, ...this.ballot.awaited].filter(
      ({ id }) => id !== this.ballot.voter.id,
    );
    for (const voter of others)
      if (crashes.endOf(voter, now) === "witnessed") this.#end(voter, "witnessed");
    this.#findPresent();
    this.#absences.update(this.#away, this.side.goesOn, now);
    const present = idsOf(this.#present);
    const hasVoter = this.#hasVoter;
    this.#isRestored &&= !hasVoter;
    // While a voter is here, the other members leave these conclusions to it. A stand-in draws none.
    const isVoter =
      this.ballot.applies && idsOf(membersOf(bindingLists(this.ballot))).has(this.ballot.voter.id);
    const concludes = isVoter || !hasVoter || this.#present.some(isStandIn);
    for (const voter of concludes ? others : []) {
      if (present.has(voter.id) || this.ballot.ends[voter.id] || voter.generation === 0) continue;
      if (this.#isRestored && voter.address !== membership.address) crashes.checkLocal(voter, now);
      // A stand-in cannot resign, so its withdrawal counts instead.
      const end = isStandIn(voter) && this.#absences.hasWithdrawn(voter) ? "witnessed" : "presumed";
      if (this.#seemsEnded(voter, now) && this.#isConfirmed(now)) this.#end(voter, end);
    }
    this.#giveUpUnlisted(now);
  }

  #seemsEnded(voter: Voter, now: number): boolean {
    const trustsSeeds = (): boolean => this.#founding.trustsSeeds;
    if (this.#context.crashes.endOf(voter, now) !== undefined) return true;
    return this.#absences.seemsEnded(voter, this.#present, trustsSeeds);
  }

  /** Only a member without a vote is given up, because the seeds of a smaller side may list only that side. */
  #giveUpUnlisted(now: number): void {
    const forMs = this.application?.recoveryMs?.();
    if (forMs === undefined || !this.side.goesOn) return;
    const absent = idsOf(this.ballot.list?.absent ?? []);
    for (const voter of this.#away) {
      const isDropped = this.#absences.isDropped(voter, this.#present, forMs, now);
      if (isDropped && absent.has(voter.id)) this.#end(voter, "forgotten");
    }
  }

  #end({ id }: Voter, end: End): void {
    this.ballot = withEnd(this.ballot, id, end);
  }

  /** Whether this member has just received all live members' ballots. If not, it asks for them. */
  #isConfirmed(now: number): boolean {
    if (this.#confirmation === "none") {
      this.#confirmation = "pending";
      this.#context.confirm(() => {
        this.#confirmation = "done";
      }, now);
    }
    return this.#confirmation === "done" && !this.#others.areIncomplete;
  }

  /** An ended seed or applicant stays in `awaited`, because no list names it, and its end would be dropped. */
  #updateAwaited(): void {
    const { ballot, application } = this;
    const isFounding = ballot.applies && application !== undefined && !this.#hasVoter;
    const ofFounding = isFounding ? this.#founding.awaited(ballot, this.#present, application) : [];
    const silent = this.#away.filter((voter) => this.#isOpen(voter));
    this.ballot = { ...ballot, awaited: [...silent, ...ofFounding] };
  }

  #agree(application: Application, now: number): void {
    this.ballot = sign(this.ballot);
    this.#propose(application, now);
    const proposal = this.signedProposal;
    if (proposal === undefined) return;
    if (proposal.via !== "") {
      if (this.#mayAskArbiter(this.#signers(application), now)) this.#context.ask(proposal);
      return;
    }
    this.ballot = adopt(this.ballot, proposal);
    this.#proposeAtMs = 0;
    // The list may be outdated already.
    this.#propose(application, now);
  }

  /** Of the members that answer, the one with the lowest address proposes. */
  #propose(application: Application, now: number): void {
    const { ballot } = this;
    const signers = this.#signers(application);
    const isFirst = ({ voter }: Ballot): boolean =>
      isStandIn(voter) || voter.address >= ballot.voter.address;
    const mayAsk = this.#mayAskArbiter(signers, now);
    if (!signers.includes(ballot) || !signers.every(isFirst) || !mayAsk) return;
    if (now < this.#proposeAtMs || this.#isCatchingUp) return;
    const list = nextList(ballot, signers, {
      ...this.#absences.policy(ballot.ends, application, now),
      newOrigin: () => this.#newOrigin(now),
    });
    if (list === undefined || !(this.#hasVoter || this.#mayFound(application, now))) return;
    this.#pausesUntilMs ||= now + (application.admissionMs ?? PAUSE_MS);
    if (now < this.#pausesUntilMs && this.#canWait(signers)) return;
    this.#pausesUntilMs = 0;
    this.ballot = propose(ballot, list);
    this.#proposeAtMs = now + RETRY_MS;
  }

  /** Whether the group goes on by the agreed list, and many of its voters take work. */
  #canWait(signers: readonly Ballot[]): boolean {
    const { list, proposals } = this.ballot;
    const ids = idsOf(signers.map(({ voter }) => voter));
    const working = (list?.signers ?? []).filter(
      ({ id, address }) => ids.has(id) && this.#context.takesWork(address),
    );
    return working.length > SMALL_GROUP && proposals.length === 0 && isQuorum(this.ballot, ids);
  }

  /** With an arbiter, nothing is taken over from a voter, so one that does not answer must be dropped early. */
  #signers(application: Application): Ballot[] {
    const { blocked, isUnanswered } = this.#context;
    const hasArbiter = Boolean(this.ballot.list?.arbiter);
    if (hasArbiter && isUnanswered()) return [this.ballot];
    const excluded = hasArbiter ? application.excluded?.() : undefined;
    return this.#applying.filter(
      ({ voter }) => !blocked.has(voter.address) && !excluded?.has(voter.address),
    );
  }

  #mayAskArbiter(signers: readonly Ballot[], now: number): boolean {
    const voters = signers.map(({ voter }) => voter);
    const isNeeded = standingsOf(this.ballot, idsOf(voters)).includes("arbiter");
    this.#needsArbiterSinceMs = isNeeded ? Math.min(this.#needsArbiterSinceMs, now) : Infinity;
    if (!isNeeded) return true;
    // Such a proposal cannot be withdrawn, so none is made in vain.
    if (this.#context.arbiter?.fault !== undefined) {
      // The larger side keeps its head start when the arbiter is back, so that it wins all groups.
      this.#needsArbiterSinceMs = now;
      return false;
    }
    return this.side.isMost(voters) || now >= this.#needsArbiterSinceMs + SMALLER_SIDE_MS;
  }

  /** Whether a voter only seems to be silent, because its ballot or the news of its crash is about to arrive. */
  get #isCatchingUp(): boolean {
    const isDue = (voter: Voter): boolean =>
      !this.ballot.ends[voter.id] &&
      (this.#absences.isLive(voter) || this.#context.crashes.isProbing(voter.address));
    return this.#others.areIncomplete || this.#away.some(isDue);
  }

  #mayFound(application: Application, now: number): boolean {
    const { ends, awaited, list } = this.ballot;
    if (!application.opensAlone?.() && !this.#context.hasJoined()) {
      const areForgotten =
        awaited.length > 0 && awaited.every(({ id }) => ends[id] === "forgotten");
      if (areForgotten) this.#context.onSeedsForgotten();
      return false;
    }
    if (!application.ignoresSeeds?.() && this.#founding.awaitsDials) return false;
    const absent = idsOf(list?.absent ?? []);
    return awaited.every(({ id }) => ends[id] || absent.has(id)) && this.#isConfirmed(now);
  }

  /** The wall-clock time orders the origins, and the random part keeps them apart. */
  #newOrigin(now: number): number {
    const { membership, uniqueId } = this.#context;
    return (
      Math.max(0, Math.floor(membership.wallMs(now))) * 1_024 +
      Math.floor((uniqueId() - 1) / 2 ** 42)
    );
  }

  #publish(now: number): void {
    const text = this.#mustPublish(now) ? this.#others.textOf(this.ballot) : undefined;
    const isLarge = (this.ballot.list?.signers.length ?? 0) > SMALL_GROUP;
    const isNeedless =
      text &&
      isLarge &&
      this.side.fault === undefined &&
      this.#published &&
      this.#others.isCovered(this.ballot, this.#published.ballot);
    if (text === this.#published?.text || isNeedless) return;
    this.#context.publish(text, now);
    this.#published = text === undefined ? undefined : { text, ballot: this.ballot };
  }

  /** While a voter is here, other members give it a moment to publish what they know too. */
  #mustPublish(now: number): boolean {
    const isVacant = this.#isVacant;
    if (!isVacant || this.#activeAtMs === 0) this.#activeAtMs = now;
    const hasNews =
      !this.ballot.applies &&
      !(isVacant && this.#others.isEmpty) &&
      this.#others.lacks(this.ballot);
    this.#hasNewsSinceMs = hasNews ? Math.min(this.#hasNewsSinceMs, now) : Infinity;
    if (this.ballot.applies || now < this.#lingersUntilMs) return true;
    return hasNews && (!this.#hasVoter || now >= this.#hasNewsSinceMs + REVIEW_MS);
  }

  #reviewAtMs(now: number): number {
    const { applies, proposals, awaited } = this.ballot;
    const isSettled = this.#away.length + awaited.length + proposals.length === 0;
    const isWaiting = applies ? !isSettled || !this.side.goesOn : this.awaited.length > 0;
    const isTicking = isWaiting || this.#needsArbiterSinceMs !== Infinity;
    const deadlines = [
      isTicking ? now + REVIEW_MS : Infinity,
      this.#proposeAtMs,
      this.#pausesUntilMs,
      this.#hasNewsSinceMs + REVIEW_MS,
      this.#lingersUntilMs,
      this.#isVacant ? this.#activeAtMs + LINGER_MS : Infinity,
    ];
    return Math.min(...deadlines.filter((atMs) => atMs > now));
  }
}
