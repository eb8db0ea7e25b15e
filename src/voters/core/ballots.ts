// The ballots that the other members have published for one group. A list has as many entries as the group has
// members, so only the member with the lowest address publishes it whole, and the others publish its name.

import { fieldsIn, fieldsText } from "../../base/core/json-fields.js";
import { type Ballot, bindingLists } from "./agreement.js";
import { type BallotEntry, ballotIn, fieldsOfBallot, listsIn, resolved } from "./ballot-format.js";
import { type Ends, isReplaced, nameOf, type VoterList } from "./voter-list.js";

/** The other members' ballots for one group. */
export class Ballots {
  /** Each member's latest ballot whose lists are all known, by address. */
  readonly #ballots = new Map<string, Ballot>();
  /** The entries that have arrived since, by address. */
  readonly #unread = new Map<string, BallotEntry>();
  /** The ends that this member has published, and those that it has read in other ballots. */
  #told: Ends = {};
  #heard: Ends = {};

  get all(): Ballot[] {
    return [...this.#ballots.values()];
  }

  get isEmpty(): boolean {
    return this.#ballots.size + this.#unread.size === 0;
  }

  /** Whether a ballot names a list that has not arrived. */
  get areIncomplete(): boolean {
    return this.#unread.size > 0;
  }

  /** Whether this member has read the latest ballot that it has received from the address. */
  isCurrent(address: string): boolean {
    return this.#ballots.has(address) && !this.#unread.has(address);
  }

  set(address: string, text: string): void {
    const entry = ballotIn(fieldsIn(text));
    if (entry?.voter.address === address) this.#unread.set(address, entry);
    else this.delete(address);
  }

  delete(address: string): void {
    this.#heard = { ...this.#heard, ...this.#ballots.get(address)?.ends };
    this.#ballots.delete(address);
    this.#unread.delete(address);
  }

  /** Reads the entries whose lists are known by now. */
  read(own: Ballot): void {
    if (this.#unread.size === 0) return;
    const known = [own, ...this.#ballots.values(), ...this.#unread.values()].flatMap(listsIn);
    const lists = new Map(known.map((list) => [nameOf(list), list]));
    const agreed = [own, ...this.#ballots.values(), ...this.#unread.values()].flatMap(({ list }) =>
      typeof list === "object" ? list : [],
    );
    const isOver = (name: string): boolean => agreed.some((list) => isReplaced(name, list));
    for (const [address, entry] of this.#unread) {
      const ballot = resolved(entry, lists, isOver);
      if (ballot === undefined) continue;
      this.#ballots.set(address, ballot);
      this.#unread.delete(address);
    }
  }

  /**
   * The text in which this member publishes its ballot. Only the member with the lowest address repeats the ends that
   * other ballots show, so that a leave does not make every member publish.
   */
  textOf(own: Ballot): string {
    const { all } = this;
    const lower = all.filter(({ voter }) => voter.address < own.voter.address);
    const hasLower = lower.some(({ applies }) => applies);
    const isHeard = ([id, end]: [string, unknown]): boolean =>
      (hasLower && this.#heard[id] === end) || all.some(({ ends }) => ends[id] === end);
    const ends = Object.entries(own.ends);
    const isTold = (entry: [string, unknown]): boolean =>
      (own.applies && !hasLower) || this.#told[entry[0]] === entry[1] || !isHeard(entry);
    this.#told = Object.fromEntries(ends.filter(isTold));
    this.#heard = Object.fromEntries(ends.filter(isHeard));
    const names = namesIn(lower);
    return fieldsText(fieldsOfBallot({ ...own, ends: this.#told }, (name) => names.has(name)));
  }

  /**
   * Whether this member need not replace its published ballot, because it has only learned what a member with a lower
   * address publishes. Readers then skip the replaced lists in the published ballot.
   */
  isCovered(own: Ballot, published: Ballot): boolean {
    const lower = this.all.filter(
      ({ applies, voter }) => applies && voter.address < own.voter.address,
    );
    const names = namesIn(lower);
    const ownPart = ({ voter, applies, arbiter, signed }: Ballot): string =>
      JSON.stringify([voter, applies, arbiter, signed]);
    const isShown = (list: VoterList): boolean => names.has(nameOf(list));
    return (
      own.applies &&
      lower.length > 0 &&
      ownPart(own) === ownPart(published) &&
      bindingLists(own).every(isShown) &&
      bindingLists(published).every(
        (list) => isShown(list) || isReplaced(nameOf(list), own.list),
      ) &&
      Object.entries(this.#told).every(([id, end]) => published.ends[id] === end) &&
      published.awaited.length === 0
    );
  }

  /**
   * Whether a member that does not apply knows something that no other ballot shows. Of several such members, the one
   * with the lowest address publishes it.
   */
  lacks(own: Ballot): boolean {
    const shown = this.all.filter(
      ({ applies, voter }) => applies || voter.address < own.voter.address,
    );
    const names = namesIn(shown);
    return (
      bindingLists(own).some((list) => !names.has(nameOf(list))) ||
      Object.entries(own.ends).some(([id, end]) => !shown.some(({ ends }) => ends[id] === end))
    );
  }
}

function namesIn(ballots: readonly Ballot[]): Set<string> {
  return new Set(ballots.flatMap(bindingLists).map(nameOf));
}
