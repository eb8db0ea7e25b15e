// The ballots that the other members have published for one group. A list has as many entries as the group has
// members, so only the member with the lowest address publishes it whole, and the others publish its name.

import { fieldsIn, fieldsText } from "../../base/core/json-fields.js";
import { type Ballot, bindingLists } from "./agreement.js";
import { type BallotEntry, ballotIn, fieldsOfBallot, listsIn, resolved } from "./ballot-format.js";
import { nameOf } from "./voter-list.js";

/** The other members' ballots for one group. */
export class Ballots {
  /** Each member's latest ballot whose lists are all known, by address. */
  readonly #ballots = new Map<string, Ballot>();
  /** The entries that have arrived since, by address. */
  readonly #unread = new Map<string, BallotEntry>();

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
    this.#ballots.delete(address);
    this.#unread.delete(address);
  }

  /** Reads the entries whose lists are known by now. */
  read(own: Ballot): void {
    if (this.#unread.size === 0) return;
    const known = [own, ...this.#ballots.values(), ...this.#unread.values()].flatMap(listsIn);
    const lists = new Map(known.map((list) => [nameOf(list), list]));
    for (const [address, entry] of this.#unread) {
      const ballot = resolved(entry, lists);
      if (ballot === undefined) continue;
      this.#ballots.set(address, ballot);
      this.#unread.delete(address);
    }
  }

  /** The text in which this member publishes its ballot. */
  textOf(own: Ballot): string {
    const names = namesIn(this.all.filter(({ voter }) => voter.address < own.voter.address));
    return fieldsText(fieldsOfBallot(own, (name) => names.has(name)));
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
