// The text of a ballot in the registry, and of a list at the arbiter and on disk. All are JSON arrays, and a later
// release may append fields.
//
//   voter:  [id, address, generation, directory]
//   list:   [origin, number, proposer, signers, silent, absent, arbiter, via]
//   ballot: [voter, applies, arbiter, list, proposals, signed number, signed proposer, ends, awaited]
//
// A list in a ballot may be replaced by its name, if another member's ballot has it whole.

import type { Ballot } from "./agreement.js";
import { ENDS, type End, nameOf, type Voter, type VoterList } from "./voter-list.js";

/** Each member has at most one proposal open, and few members propose at once. */
const MAX_PROPOSALS = 64;
const MAX_NUMBER = 2 ** 52;

/** A ballot as it is published. */
export interface BallotEntry extends Omit<Ballot, "list" | "proposals"> {
  readonly list: VoterList | string | undefined;
  readonly proposals: readonly (VoterList | string)[];
}

export function fieldsOfList(list: VoterList): unknown[] {
  const { origin, number, proposer, signers, silent, absent, arbiter, via } = list;
  return [origin, number, proposer, ...[signers, silent, absent].map(fieldsOfVoters), arbiter, via];
}

export function listIn(field: unknown): VoterList | undefined {
  const [origin, number, proposer, signers, silent, absent, arbiter, via] = itemsIn(field);
  if (!isCount(origin) || !isCount(number) || !isText(proposer)) return undefined;
  if (!isText(arbiter) || !isText(via)) return undefined;
  const members = {
    signers: votersIn(signers),
    silent: votersIn(silent),
    absent: votersIn(absent),
  };
  return { origin, number, proposer, ...members, arbiter, via };
}

/** `isKnown` says whether the readers find a list, given by its name, in another ballot. */
export function fieldsOfBallot(ballot: Ballot, isKnown: (name: string) => boolean): unknown[] {
  const { voter, applies, arbiter, list, proposals, signed, ends, awaited } = ballot;
  const fieldOf = (each: VoterList): unknown =>
    isKnown(nameOf(each)) ? nameOf(each) : fieldsOfList(each);
  return [
    ...fieldsOfVoters([voter]),
    applies,
    arbiter,
    list ? fieldOf(list) : 0,
    proposals.map(fieldOf),
    signed.number,
    signed.proposer,
    Object.entries(ends),
    fieldsOfVoters(awaited),
  ];
}

export function ballotIn(field: unknown): BallotEntry | undefined {
  const [own, applies, arbiter, list, proposals, number, proposer, ends, awaited] = itemsIn(field);
  const [voter] = votersIn([own]);
  if (voter === undefined || !isText(arbiter) || !isCount(number) || !isText(proposer))
    return undefined;
  const listOrName = (each: unknown) => (isText(each) ? each : listIn(each));
  return {
    voter,
    applies: applies === true,
    arbiter,
    list: listOrName(list),
    proposals: itemsIn(proposals)
      .slice(0, MAX_PROPOSALS)
      .flatMap((each) => listOrName(each) ?? []),
    signed: { number, proposer },
    ends: Object.fromEntries(itemsIn(ends).map(itemsIn).filter(isEnd)),
    awaited: votersIn(awaited),
  };
}

/** Replaces the names in a ballot by their lists. Returns undefined if a list has not arrived, and still matters. */
export function resolved(
  entry: BallotEntry,
  lists: ReadonlyMap<string, VoterList>,
  isReplaced: (name: string) => boolean = () => false,
): Ballot | undefined {
  const isLacking = (each: BallotEntry["list"]): boolean =>
    isText(each) && !lists.has(each) && !isReplaced(each);
  if ([entry.list, ...entry.proposals].some(isLacking)) return undefined;
  const listOf = (each: BallotEntry["list"]) => (isText(each) ? lists.get(each) : each);
  const proposals = entry.proposals.flatMap((each) => listOf(each) ?? []);
  return { ...entry, list: listOf(entry.list), proposals };
}

/** The lists that a ballot has whole. */
export function listsIn({ list, proposals }: BallotEntry): VoterList[] {
  return [list, ...proposals].filter((each) => typeof each === "object");
}

function fieldsOfVoters(voters: readonly Voter[]): unknown[] {
  return voters.map(({ id, address, generation, directory }) => [
    id,
    address,
    generation,
    directory,
  ]);
}

function votersIn(field: unknown): Voter[] {
  return itemsIn(field).flatMap((each) => {
    const [id, address, generation, directory] = itemsIn(each);
    const isVoter = isId(id) && isText(address) && isCount(generation) && isCount(directory);
    return isVoter ? { id, address, generation, directory } : [];
  });
}

function isEnd(pair: readonly unknown[]): pair is [string, End] {
  return isId(pair[0]) && ENDS.includes(pair[1] as End);
}

/** Ids are the keys of plain objects, so none may be the name of an inherited property. */
function isId(field: unknown): field is string {
  return isText(field) && !(field in Object.prototype);
}

function itemsIn(field: unknown): readonly unknown[] {
  return Array.isArray(field) ? field : [];
}

function isText(field: unknown): field is string {
  return typeof field === "string";
}

function isCount(field: unknown): field is number {
  return Number.isInteger(field) && (field as number) >= 0 && (field as number) <= 2 * MAX_NUMBER;
}
