// How the voters of one group agree on their next list, by dynamic voting as in Galera's primary component. Members
// send no messages. Each publishes its ballot, and reads the others' ballots, which may be stale.
//
// 1. One member proposes a list, which names its signers.
// 2. A signer signs if the signers are a quorum of its agreed list, and of each earlier proposal that it knows. An
//    agreement can break off anywhere, so such a proposal may have been adopted elsewhere.
// 3. The proposer adopts the list once all have signed, and all other members learn it from the proposer. If the
//    signers are no quorum, the arbiter must store the list first.
//
// Invariant: the signers of each agreed list are a quorum of the agreed list before it, or the arbiter has let them
// succeed it. A member signs ever higher numbers, so two rival lists would share a signer that has checked one against
// the other.

import {
  type End,
  type Ends,
  idsOf,
  membersOf,
  nameOf,
  type Standing,
  standingOf,
  strongerEnd,
  type Voter,
  type VoterList,
  votersOf,
} from "./voter-list.js";

/** The `arbiter` of a member that names one, but has not reached it yet. */
export const UNREACHED = "?";

/** All that one member knows of a group's voters. */
export interface Ballot {
  readonly voter: Voter;
  /** Whether the member holds the group, and so wants a vote. Other members only pass on what they know. */
  readonly applies: boolean;
  /** The id of the member's arbiter, {@link UNREACHED}, or empty. */
  readonly arbiter: string;
  /** The latest agreed list. */
  readonly list: VoterList | undefined;
  /** The proposals that may have replaced that list. */
  readonly proposals: readonly VoterList[];
  /** The latest proposal that the member has signed. */
  readonly signed: Pick<VoterList, "number" | "proposer">;
  readonly ends: Ends;
  /** The members that this member cannot reach, and that an operator could forget. */
  readonly awaited: readonly Voter[];
}

/** The choices that do not affect safety. */
export interface Policy {
  /** The origin of a first list. */
  newOrigin(): number;
  /** Whether a silent voter keeps its vote in the next list. */
  keepsVote(voter: Voter): boolean;
  /** Whether the next list still names a member that has no vote. */
  keepsAbsent(voter: Voter): boolean;
}

export function newBallot(voter: Voter): Ballot {
  const signed = { number: 0, proposer: "" };
  const knowledge = { list: undefined, proposals: [], ends: {}, awaited: [] };
  return { voter, applies: false, arbiter: "", signed, ...knowledge };
}

/** The lists of which a side needs a quorum. */
export function bindingLists({ list, proposals }: Ballot): readonly VoterList[] {
  return list === undefined ? proposals : [list, ...proposals];
}

/** The standing of some members in each binding list. */
export function standingsOf(ballot: Ballot, ids: ReadonlySet<string>): Standing[] {
  return bindingLists(ballot).map((list) => standingOf(list, ids, ballot.ends));
}

/** Whether these members may go on: they have a vote in the agreed list, and no binding list lets others go on. */
export function isQuorum(ballot: Ballot, ids: ReadonlySet<string>): boolean {
  const standings = standingsOf(ballot, ids);
  const hasVote = ballot.list !== undefined && standings[0] === "quorum";
  return hasVote && standings.every((each) => each === "quorum" || each === "vacant");
}

/** Adds what the other members know. */
export function learn(own: Ballot, others: readonly Ballot[]): Ballot {
  const all = [own, ...others];
  const list = latestList(all);
  const signedBy = new Map(all.map(({ voter, signed }) => [voter.id, signed.number]));
  const proposals = new Map<string, VoterList>();
  for (const proposal of all.flatMap((ballot) => ballot.proposals)) {
    const isOver =
      mayWithdraw(proposal) && (signedBy.get(proposal.proposer) ?? 0) > proposal.number;
    if (!isOver && mayReplace(proposal, list)) proposals.set(nameOf(proposal), proposal);
  }
  const ends: Record<string, End> = {};
  for (const [id, end] of all.flatMap((ballot) => Object.entries(ballot.ends)))
    if (end !== undefined) ends[id] = strongerEnd(ends[id], end);
  return { ...own, list, proposals: [...proposals.values()], ends };
}

/**
 * Drops the ends that no list or ballot concerns. A crashed member's ballot stays until the member is declared failed,
 * and would apply again without its end.
 */
export function withoutStaleEnds(own: Ballot, others: readonly Ballot[]): Ballot {
  const named = [own, ...others].flatMap(({ voter, awaited }) => [voter, ...awaited]);
  const ids = idsOf([...named, ...membersOf(bindingLists(own))]);
  const ends = Object.entries(own.ends).filter(([id]) => ids.has(id));
  return { ...own, ends: Object.fromEntries(ends) };
}

/** Signs the latest proposal that names this member, if its signers may replace every earlier list. */
export function sign(own: Ballot): Ballot {
  const proposal = own.proposals
    .filter(({ number, signers }) => number > own.signed.number && idsOf(signers).has(own.voter.id))
    .toSorted((a, b) => b.number - a.number)
    .find((each) => isValid(each, own));
  if (proposal === undefined) return own;
  return { ...own, signed: { number: proposal.number, proposer: proposal.proposer } };
}

/**
 * Returns the list that this member should propose to `signers`, which include itself. Returns undefined if they may
 * not replace the list, need not, or are already asked to.
 */
export function nextList(
  own: Ballot,
  signers: readonly Ballot[],
  policy: Policy,
): VoterList | undefined {
  const current = ownProposal(own);
  const rest = {
    ...own,
    proposals: own.proposals.filter((each) => each !== current || !mayWithdraw(each)),
  };
  const lists = bindingLists(rest);
  const voters = signers.map(({ voter }) => voter).toSorted(youngestFirst);
  const needsArbiter = standingsOf(rest, idsOf(voters)).includes("arbiter");
  const arbiter = commonArbiter(signers, own.list);
  const numbers = [...lists, ...signers.map(({ signed }) => signed)].map(({ number }) => number);
  const latestNumber = Math.max(...numbers);
  const next: VoterList = {
    origin: (lists[0] ?? current)?.origin ?? policy.newOrigin(),
    number: latestNumber + 1,
    proposer: own.voter.id,
    signers: voters,
    ...othersIn(rest, voters, arbiter, policy),
    arbiter,
    via: needsArbiter ? own.arbiter : "",
  };
  const isAgreed = own.proposals.length === 0 && hasSameVoters(next, own.list);
  const isAsked =
    current?.number === latestNumber &&
    hasSameVoters(next, current) &&
    !signers.some(
      ({ signed }) => signed.number === latestNumber && signed.proposer !== next.proposer,
    );
  return isAgreed || isAsked || !isValid(next, rest) ? undefined : next;
}

/** Publishes and signs a list from {@link nextList}, which withdraws this member's earlier proposal. */
export function propose(own: Ballot, list: VoterList): Ballot {
  const { number, proposer } = list;
  return learn({ ...own, proposals: [...own.proposals, list], signed: { number, proposer } }, []);
}

/** This member's proposal, if all its signers have signed it, and it is still valid. */
export function signedProposal(own: Ballot, others: readonly Ballot[]): VoterList | undefined {
  const proposal = ownProposal(own);
  if (proposal === undefined || !isValid(proposal, own)) return undefined;
  const signed = [own, ...others]
    .filter(({ signed }) => signed.number === proposal.number && signed.proposer === own.voter.id)
    .map(({ voter }) => voter);
  return idsOf(proposal.signers).isSubsetOf(idsOf(signed)) ? proposal : undefined;
}

/** Adopts a list that all its signers have signed, or that the arbiter has stored, unless a later one is known. */
export function adopt(own: Ballot, list: VoterList): Ballot {
  return mayReplace(list, own.list) ? learn({ ...own, list }, []) : own;
}

export function withEnd(own: Ballot, id: string, end: End): Ballot {
  return { ...own, ends: { ...own.ends, [id]: strongerEnd(own.ends[id], end) } };
}

export function mayReplace(later: VoterList, list: VoterList | undefined): boolean {
  return list === undefined || (later.origin === list.origin && later.number > list.number);
}

/** A proposer adopts only the latest proposal that it has signed. But its write to the arbiter may arrive at any time. */
function mayWithdraw({ via }: VoterList): boolean {
  return via === "";
}

function ownProposal({ proposals, signed, voter }: Ballot): VoterList | undefined {
  return proposals.find(
    ({ number, proposer }) => proposer === voter.id && number === signed.number,
  );
}

/** Whether the signers of a proposal may replace each list that comes before it. */
function isValid(proposal: VoterList, own: Ballot): boolean {
  const { via, number } = proposal;
  const ids = idsOf(proposal.signers);
  return bindingLists(own).every((list) => {
    if (list === proposal || list.number > number) return true;
    // The arbiter knows whether it has stored another proposal.
    if (via !== "" && list.via === via && list !== own.list) return true;
    const standing = standingOf(list, ids, own.ends);
    return standing === "arbiter" ? via === (list.arbiter || list.via) : standing !== "none";
  });
}

/**
 * Of two lists with one origin, the later wins. Two origins meet when clusters merge, or when an old data directory
 * returns. A list that has a quorum here then wins, then one that has a voter here, and otherwise the older origin.
 */
function latestList(ballots: readonly Ballot[]): VoterList | undefined {
  const byOrigin = new Map<number, VoterList>();
  for (const { list } of ballots) {
    const known = list && byOrigin.get(list.origin);
    if (list !== undefined && (known === undefined || isLater(list, known)))
      byOrigin.set(list.origin, list);
  }
  const lists = [...byOrigin.values()].sort((a, b) => a.origin - b.origin);
  if (lists.length < 2) return lists[0];
  const present = idsOf(ballots.filter(({ applies }) => applies).map(({ voter }) => voter));
  const ends: Ends = Object.assign({}, ...ballots.map((ballot) => ballot.ends));
  return (
    lists.find((list) => standingOf(list, present, ends) === "quorum") ??
    lists.find((list) => !idsOf(votersOf(list)).isDisjointFrom(present)) ??
    lists[0]
  );
}

/** Two lists have the same number only if an operator has let both sides of a split go on. */
function isLater(a: VoterList, b: VoterList): boolean {
  return a.number === b.number ? a.proposer < b.proposer : a.number > b.number;
}

/** The members of the next list that do not sign it. */
function othersIn(
  own: Ballot,
  signers: readonly Voter[],
  arbiter: string,
  policy: Policy,
): Pick<VoterList, "silent" | "absent"> {
  const ids = idsOf(signers);
  const others = membersOf(bindingLists(own)).filter(({ id }) => !ids.has(id));
  const voters = idsOf(own.list && arbiter === "" ? votersOf(own.list) : []);
  // The signers stay a majority, so that one of them can leave. With an arbiter, a silent voter would stop them all.
  const silent = others
    .filter((voter) => voters.has(voter.id) && !own.ends[voter.id] && policy.keepsVote(voter))
    .slice(0, signers.length - 1);
  const absent = others.filter((voter) => !silent.includes(voter) && policy.keepsAbsent(voter));
  return { silent, absent };
}

/** A signer that has not reached its arbiter is taken to name the same one, so that a join needs no arbiter. */
function commonArbiter(signers: readonly Ballot[], list: VoterList | undefined): string {
  const ids = new Set(signers.map(({ arbiter }) => arbiter).filter((id) => id !== UNREACHED));
  const [id = list?.arbiter ?? "", other] = ids;
  return other === undefined ? id : "";
}

function hasSameVoters(a: VoterList, b: VoterList | undefined): boolean {
  const textOf = ({ signers, silent, absent, arbiter, via }: VoterList): string =>
    JSON.stringify([signers, silent, absent, arbiter, via]);
  return b !== undefined && textOf(a) === textOf(b);
}

/** Of voters that started together, the lowest address counts as the youngest. */
function youngestFirst(a: Voter, b: Voter): number {
  return b.generation - a.generation || (a.address < b.address ? -1 : 1);
}
