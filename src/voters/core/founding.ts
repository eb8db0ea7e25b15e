// Decides whether members without a vote may begin a list: the group's first list, or the next one after all voters have
// ended. No list can protect that step, so they look for signs that other members serve the group already.

import { type Ballot, bindingLists } from "./agreement.js";
import type { Application, GroupContext } from "./group-context.js";
import { idsOf, membersOf, type Voter, votersOf } from "./voter-list.js";

type Context = Pick<GroupContext, "seeds" | "arbiter" | "hasWorkingGroup">;

/** The reasons not to begin one group's list. */
export class Founding {
  readonly #context: Context;
  /** The members that have applied since the latest list. They could begin a list of their own beyond a split. */
  readonly #applicants = new Map<string, Voter>();

  constructor(context: Context) {
    this.#context = context;
  }

  onPresent(present: readonly Voter[], hasVoter: boolean): void {
    if (hasVoter) this.#applicants.clear();
    for (const voter of present) this.#applicants.set(voter.id, voter);
  }

  /** The silent applicants and seeds, unless they are too few to matter. Some may have ended since. */
  awaited(ballot: Ballot, present: readonly Voter[], application: Application): Voter[] {
    const ids = idsOf(present);
    const silent = [...this.#applicants.values()].filter(({ id }) => !ids.has(id));
    const applicants = silent.length < present.length ? [] : silent;
    if (application.ignoresSeeds?.() || haveAllDisks(ballot, present) || this.#outweighs(0))
      return applicants;
    const ended = membersOf(bindingLists(ballot)).filter(({ id }) => ballot.ends[id]);
    const seeds = this.#context.seeds
      .silent()
      .filter((address) => !ended.some((voter) => voter.address === address));
    return [...applicants, ...seeds.map(voterAt)];
  }

  /** Whether seeds that have not been tried yet could turn out to matter. */
  get awaitsDials(): boolean {
    const count = this.#context.seeds.untriedCount();
    return count > 0 && !this.#outweighs(count);
  }

  /** Whether the silent seeds are too few to lead to a list that this member does not know. */
  get trustsSeeds(): boolean {
    return this.#outweighs(this.#context.seeds.untriedCount());
  }

  /**
   * Only seeds count against the silent seeds, because newcomers can make any side large. With an arbiter even one silent
   * seed matters, because a single member can have won a split.
   */
  #outweighs(untriedCount: number): boolean {
    const { seeds, arbiter, hasWorkingGroup } = this.#context;
    const silent = seeds.silent();
    const count = silent.length + untriedCount;
    if (count === 0 || (!arbiter && count < seeds.liveCount())) return true;
    return hasWorkingGroup(silent);
  }
}

/** Whether each voter of the list has returned with its data directory, so that no later list can exist. */
function haveAllDisks({ list }: Ballot, present: readonly Voter[]): boolean {
  const hasReturned = ({ directory }: Voter): boolean =>
    directory !== 0 && present.some((voter) => voter.directory === directory);
  return list !== undefined && votersOf(list).every(hasReturned);
}

/** A seed is awaited like a voter, so that an operator can forget it. */
function voterAt(address: string): Voter {
  return { id: `seed ${address}`, address, generation: 0, directory: 0 };
}
