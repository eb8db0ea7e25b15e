// Follows the members of a group's lists that are not here: how long they have been away, and what shows their end.

import type { Policy } from "./agreement.js";
import type { Application, GroupContext } from "./group-context.js";
import { type Ends, idsOf, type Voter } from "./voter-list.js";

/** A silent voter keeps its vote for this long, so that a pause does not weaken the quorum. */
export const SILENT_VOTE_MS = 120_000;

interface Absence {
  sinceMs: number;
  /** Since when the seeds have not listed the member. */
  unlistedSinceMs: number;
}

type Context = Pick<GroupContext, "membership" | "blocked" | "seeds">;

/** The absent members of one group. */
export class Absences {
  readonly #context: Context;
  readonly #absences = new Map<string, Absence>();

  constructor(context: Context) {
    this.#context = context;
  }

  /** Time counts only while this side goes on. */
  update(away: readonly Voter[], goesOn: boolean, now: number): void {
    const ids = idsOf(away);
    for (const id of this.#absences.keys()) if (!ids.has(id) || !goesOn) this.#absences.delete(id);
    for (const id of ids) this.#absences.getOrInsert(id, { sinceMs: now, unlistedSinceMs: now });
  }

  policy(ends: Ends, application: Application, now: number): Omit<Policy, "newOrigin"> {
    const isRecent = ({ id }: Voter): boolean =>
      now - (this.#absences.get(id)?.sinceMs ?? now) < SILENT_VOTE_MS;
    return {
      keepsVote: isRecent,
      keepsAbsent: (voter) => {
        const hasEnded = ends[voter.id] !== undefined;
        if (hasEnded && voter.directory === 0) return false;
        return (!hasEnded && isRecent(voter)) || application.mayNeed?.(voter.address) === true;
      },
    };
  }

  /** Whether the seeds have not listed the member for `forMs`. Call it periodically. */
  isDropped(
    { id, address }: Voter,
    present: readonly Voter[],
    forMs: number,
    now: number,
  ): boolean {
    const absence = this.#absences.get(id);
    if (absence === undefined) return false;
    const addresses = present.map((voter) => voter.address);
    const isUnlisted = this.#context.seeds.hasDropped(address, addresses);
    if (!isUnlisted) absence.unlistedSinceMs = now;
    return isUnlisted && now - absence.unlistedSinceMs >= forMs;
  }

  /** Whether the voter's process is listed as live, although its ballot is not here. */
  isLive({ address, generation }: Voter): boolean {
    const { membership, blocked } = this.#context;
    const isListed = membership.statusOf(address) === "live" && !blocked.has(address);
    return isListed && membership.generationOf(address) === generation;
  }

  /** Whether the voter's process has left, or is live and so no longer applies. */
  hasWithdrawn(voter: Voter): boolean {
    const { membership } = this.#context;
    if (membership.statusOf(voter.address) !== "left") return this.isLive(voter);
    return membership.endedGenerationOf(voter.address) === voter.generation;
  }

  /**
   * Whether the voter seems to have ended: it has withdrawn, or another process has its data directory or its
   * address. A new process at the address knows nothing of the voter's lists, so that needs `trustsSeeds`.
   */
  seemsEnded(voter: Voter, present: readonly Voter[], trustsSeeds: () => boolean): boolean {
    const { membership } = this.#context;
    const { address, generation, directory } = voter;
    if (directory !== 0 && present.some((each) => each.directory === directory)) return true;
    if (address === membership.address) return trustsSeeds();
    if (this.hasWithdrawn(voter)) return true;
    return membership.endedGenerationOf(address) >= generation && trustsSeeds();
  }
}
