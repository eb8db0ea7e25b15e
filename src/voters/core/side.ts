// What a store, a shard set, a singleton or the scheduled jobs ask about a possible split: whether this member's side
// goes on, which members are silent, and which members would go on by themselves.

import { type Ballot, bindingLists, isQuorum, standingsOf, withEnd } from "./agreement.js";
import {
  idsOf,
  isMajority,
  membersOf,
  type Voter,
  type VoterList,
  votersOf,
} from "./voter-list.js";

/** How long calls wait before they fail for lack of a quorum: for the probe of a crash, or for the arbiter. */
const PATIENCE_MS = { probe: 1_200, arbiter: 10_000 };
/**
 * How long a side that had stopped still waits after it has grown. The members of the other side return one by one, and
 * those that are still missing may hold its shards.
 */
const REUNION_MS = 2_000;
/** A command that names more members than this is too long to read. */
const MAX_NAMED = 20;

/** What a peer does on the smaller side of a network split. */
export type WhenSplit = "stop" | "continue";

/**
 * - `larger`: this side goes on;
 * - `unsure`: calls wait, because the voters have yet to agree, or a failed voter may have crashed;
 * - `isolated`: no member answers this peer, so the other voters will probably go on without it;
 * - `outnumbered`: other voters may go on without this side.
 */
export type SideVerdict = "larger" | "unsure" | "isolated" | "outnumbered";

/** What this member knows of a group at one moment. */
export interface SideFacts {
  readonly ballot: Ballot;
  /** The members that apply for a vote, and that this member reaches. */
  readonly present: readonly Voter[];
  /** The members for which this or another member waits. */
  readonly awaited: readonly Voter[];
  /** The live members whose application thread is blocked. */
  readonly blocked: ReadonlySet<string>;
  /** Whether no member answers this peer, and they may have declared it failed. */
  readonly isIsolated: boolean;
  /** Why the arbiter does not answer. */
  readonly arbiterFault: string | undefined;
}

/** This member's side of a possible split, for one group. */
export class Side {
  verdict: SideVerdict;
  /** Whether this peer serves even on the smaller side. */
  readonly ignoresSplits: boolean;
  /** Whether this member has been given a vote at some time. Until then it takes no work. */
  isAdmitted: boolean;
  /** The voters and former voters that may be running on the other side of a split. */
  silent: readonly Voter[] = [];
  /** The data directories of the members that are gone for good. */
  readonly forgottenDirectories = new Set<number>();
  /** The voters that have ended unseen and without a disk, while this side had stopped. They may have gone on. */
  lostWinners: readonly Voter[] = [];
  #facts: SideFacts;
  /** The results of {@link prevailsWith} for no or one other member, because each read asks for them. */
  readonly #prevailing = new Map<string | undefined, boolean>();
  #waitsSinceMs = Infinity;
  #outnumberedAtMs = Number.NEGATIVE_INFINITY;

  constructor(whenSplit: WhenSplit, facts: SideFacts) {
    this.ignoresSplits = whenSplit === "continue";
    this.isAdmitted = this.ignoresSplits;
    this.verdict = this.ignoresSplits ? "larger" : "unsure";
    this.#facts = facts;
  }

  get goesOn(): boolean {
    return this.verdict === "larger";
  }

  /** Whether this side goes on although members are silent. */
  get hasOutweighed(): boolean {
    return this.goesOn && this.silent.length > 0;
  }

  /** The latest agreed list. */
  get list(): VoterList | undefined {
    return this.#facts.ballot.list;
  }

  /** The addresses of the members that have a vote. */
  get voters(): string[] {
    const { list, ends } = this.#facts.ballot;
    return (list ? votersOf(list) : []).flatMap(({ id, address }) => (ends[id] ? [] : address));
  }

  /** Why this side serves nothing, and what to do about it. Undefined if it goes on, or only waits for a moment. */
  get fault(): string | undefined {
    if (this.goesOn || this.verdict === "unsure") return undefined;
    const { ballot, awaited, arbiterFault } = this.#facts;
    const { list, voter } = ballot;
    const { voters } = this;
    const repair = arbiterFault
      ? `, and the arbiter does not decide (${arbiterFault}). Repair the arbiter or the network`
      : ". Repair the network";
    if (this.verdict === "isolated") {
      const others = voters.filter((address) => address !== voter.address);
      if (list?.arbiter && !arbiterFault) return "no other member answers, and it asks the arbiter";
      return `no other member answers this one, so they may go on without it${repair}. ${forgetCure(others)}`;
    }
    const addresses = awaited.map(({ address }) => address);
    const reached = voters.filter((address) => !addresses.includes(address)).length;
    if (list?.via && reached === 0)
      return `the arbiter has chosen the other side of a split, which is probably serving it. Repair the network. ${forgetCure(addresses)}`;
    const cause =
      voters.length > reached
        ? `this member reaches only ${reached} of ${voters.length} holders, so the others may go on without it`
        : "some seeds or holders do not answer, and may be serving it already";
    return `${cause}${repair}, or start those members. ${forgetCure(addresses)}`;
  }

  isSilent(address: string): boolean {
    return this.silent.some((voter) => voter.address === address);
  }

  /** Whether this member and the `others` would go on if a split cut them off from all other voters. */
  prevailsWith(others: readonly string[]): boolean {
    if (this.ignoresSplits) return true;
    const own = this.#facts.ballot.voter.address;
    const prevails = (): boolean => this.#prevails([own, ...others]);
    if (others.length > 1) return prevails();
    return this.#prevailing.getOrInsertComputed(others[0], prevails);
  }

  /** Whether the remaining members would go on if a split cut off those at `addresses`. */
  prevailsWithout(addresses: readonly string[]): boolean {
    const { present, blocked } = this.#facts;
    const remaining = present
      .map(({ address }) => address)
      .filter((address) => !addresses.includes(address) && !blocked.has(address));
    return this.ignoresSplits || this.#prevails(remaining);
  }

  /** Whether these voters would go on by their number, if there were no arbiter. */
  isMost(voters: readonly Voter[]): boolean {
    const { list, ends } = this.#facts.ballot;
    const counted = (list ? votersOf(list) : []).filter(({ id }) => !ends[id]);
    const ids = idsOf(voters);
    return isMajority(
      counted.filter(({ id }) => ids.has(id)),
      counted,
    );
  }

  update(facts: SideFacts, now: number): void {
    if (this.ignoresSplits) return;
    const { list, ends, voter } = facts.ballot;
    const members = membersOf(bindingLists(facts.ballot));
    const present = idsOf(facts.present);
    this.#facts = facts;
    this.#prevailing.clear();
    this.silent = members.filter(({ id }) => !present.has(id) && !ends[id]);
    for (const { id, directory } of [...members, ...facts.ballot.awaited])
      if (ends[id] === "forgotten") this.forgottenDirectories.add(directory);
    for (const { directory } of facts.present) this.forgottenDirectories.delete(directory);
    this.isAdmitted ||= list !== undefined && idsOf(votersOf(list)).has(voter.id);
    if (this.verdict === "outnumbered") {
      this.#outnumberedAtMs = now;
      this.lostWinners = members.filter(
        ({ id, directory }) => ends[id] === "presumed" && directory === 0,
      );
    }
    this.verdict = this.#verdictAt(present, now);
  }

  #verdictAt(present: ReadonlySet<string>, now: number): SideVerdict {
    const { ballot, awaited, arbiterFault } = this.#facts;
    const hasQuorum = isQuorum(ballot, present);
    const isWaiting = !hasQuorum && awaited.length > 0;
    this.#waitsSinceMs = isWaiting ? Math.min(this.#waitsSinceMs, now) : Infinity;
    if (hasQuorum) {
      if (this.#isIsolated) return "isolated";
      const isReuniting = now - this.#outnumberedAtMs < REUNION_MS && this.silent.length > 0;
      return isReuniting ? "unsure" : "larger";
    }
    if (!isWaiting) return "unsure";
    const standings = standingsOf(ballot, present);
    const mayAsk = standings.includes("arbiter") && !standings.includes("none") && !arbiterFault;
    const hasWaited = now - this.#waitsSinceMs >= PATIENCE_MS[mayAsk ? "arbiter" : "probe"];
    return hasWaited || this.verdict === "isolated" ? "outnumbered" : "unsure";
  }

  /** A member that breaks the tie is not isolated, unless it needs an arbiter that does not answer. */
  get #isIsolated(): boolean {
    const { ballot, isIsolated, arbiterFault } = this.#facts;
    if (!isIsolated || this.prevailsWith([])) return false;
    return ballot.list?.arbiter === "" || !this.isMost([ballot.voter]) || Boolean(arbiterFault);
  }

  /** Without an arbiter, blocked voters do not count against the others, because they take over nothing. */
  #prevails(addresses: readonly string[]): boolean {
    const { present, blocked } = this.#facts;
    let { ballot } = this.#facts;
    const ids = new Set<string>();
    for (const { id, address } of present) {
      if (addresses.includes(address)) ids.add(id);
      else if (blocked.has(address) && ballot.list?.arbiter === "")
        ballot = withEnd(ballot, id, "witnessed");
    }
    return isQuorum(ballot, ids);
  }
}

/** Names the command that ends a wait for these members. */
export function forgetCure(addresses: readonly string[]): string {
  // Another member chose each address, so keep any that a shell would interpret out of the command.
  const words = [...new Set(addresses)]
    .filter((address) => /^[\w[][\w.:[\]%-]*$/.test(address))
    .slice(0, MAX_NAMED)
    .map((address) => (address.startsWith("[") ? `'${address}'` : address));
  return `Forgetting a member that still runs loses writes. If they are gone for good, run: gossip forget ${words.join(" ")} --join`;
}
