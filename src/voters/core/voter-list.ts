// The list of a group's voters, and the rule that says which members are a quorum of it. A group is a store, a shard
// set, a singleton or the scheduled jobs.
//
// Invariant: two sets of running members that are both a quorum of one list have a member in common.

/** One process that holds a group, or offers to. */
export interface Voter {
  /** Unique to one process, and to one period in which it votes. */
  readonly id: string;
  readonly address: string;
  readonly generation: number;
  /** The id of its data directory, or 0. */
  readonly directory: number;
}

/** The voter that stands for a holder whose release publishes no ballots. All members derive the same id. */
export function standInFor(address: string, generation: number): Voter {
  return { id: `older ${address} ${generation}`, address, generation, directory: 0 };
}

export function isStandIn({ id }: Voter): boolean {
  return id.startsWith("older ");
}

/** An agreed list of voters, or the proposal of one. */
export interface VoterList {
  /** Shared by all lists that descend from one first list. It is lower if that list is older. */
  readonly origin: number;
  /** Higher than the number of each list that this one replaces. */
  readonly number: number;
  readonly proposer: string;
  /** The voters that agree on this list. The first voter that still counts breaks a tie. */
  readonly signers: readonly Voter[];
  /** The voters that did not answer, but keep their votes for now. */
  readonly silent: readonly Voter[];
  /** Former voters that may have data which the group still needs. They have no vote. */
  readonly absent: readonly Voter[];
  /** The id of the arbiter that all signers name, or empty. */
  readonly arbiter: string;
  /** The id of the arbiter that must store this list, because its signers are no quorum. Otherwise empty. */
  readonly via: string;
}

/**
 * What is known of a voter's end, from the weakest evidence to the strongest:
 * - `presumed`: its process has ended, but it may have signed lists that nobody here knows;
 * - `witnessed`: it has resigned, or a member that knew all its lists has seen it crash;
 * - `forgotten`: an operator has declared it gone for good, and its disk too.
 */
export const ENDS = ["presumed", "witnessed", "forgotten"] as const;
export type End = (typeof ENDS)[number];
/** The known ends, by the voter's id. */
export type Ends = Readonly<Record<string, End | undefined>>;

/**
 * How a set of members relates to a list:
 * - `quorum`: they may go on;
 * - `vacant`: all voters have ended, so newcomers may begin the next list;
 * - `arbiter`: they may go on once the arbiter has stored their next list;
 * - `none`: other voters may go on without them.
 */
export type Standing = "quorum" | "vacant" | "arbiter" | "none";

export function standingOf(list: VoterList, ids: ReadonlySet<string>, ends: Ends): Standing {
  const standing = standingByVotes(list, ids, ends);
  return standing !== "none" && isLeftToArbiter(list, ends) ? "arbiter" : standing;
}

/** Whether the list's proposer has crashed while it asked the arbiter. Only the arbiter knows the answer then. */
export function isLeftToArbiter({ via, proposer }: VoterList, ends: Ends): boolean {
  return via !== "" && ends[proposer] === "witnessed";
}

function standingByVotes(list: VoterList, ids: ReadonlySet<string>, ends: Ends): Standing {
  const counted = votersOf(list).filter(({ id }) => (ends[id] ?? "presumed") === "presumed");
  const own = counted.filter(({ id }) => ids.has(id));
  if (own.length === counted.length) return own.length === 0 ? "vacant" : "quorum";
  // A presumed end counts only if no other voter is silent. A silent voter could know a later list.
  const isNoneSilent = counted.every(({ id }) => ids.has(id) || ends[id] === "presumed");
  if (own.length === 0) return isNoneSilent ? "vacant" : "none";
  if (list.arbiter !== "") return "arbiter";
  return isNoneSilent || isMajority(own, counted) ? "quorum" : "none";
}

/** Whether `own`, which is a part of `all` in the same order, is most of it, or the half with the first voter. */
export function isMajority(own: readonly Voter[], all: readonly Voter[]): boolean {
  return 2 * own.length > all.length || (2 * own.length === all.length && own[0] === all[0]);
}

export function votersOf({ signers, silent }: VoterList): Voter[] {
  return [...signers, ...silent];
}

/** The voters and the absent members of some lists, each once. */
export function membersOf(lists: readonly VoterList[]): Voter[] {
  const members = lists.flatMap((list) => [...votersOf(list), ...list.absent]);
  return [...new Map(members.map((voter) => [voter.id, voter])).values()];
}

export function idsOf(voters: readonly Voter[]): Set<string> {
  return new Set(voters.map(({ id }) => id));
}

/** A name that no other list or proposal has. */
export function nameOf({ origin, number, proposer }: VoterList): string {
  return `${origin} ${number} ${proposer}`;
}

/** Whether an agreed list has replaced the list or proposal with this name. */
export function isReplaced(name: string, agreed: VoterList | undefined): boolean {
  const [origin, number] = name.split(" ").map(Number);
  return agreed !== undefined && origin === agreed.origin && Number(number) < agreed.number;
}

export function strongerEnd(a: End | undefined, b: End): End {
  return a !== undefined && ENDS.indexOf(a) > ENDS.indexOf(b) ? a : b;
}
