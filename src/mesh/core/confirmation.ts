// Which of the members that matter have confirmed something. A confirmation counts for one boot of a member, so
// one that restarts must confirm again, and one that fails or leaves is no longer awaited.

/** The members that a confirmation is about. */
export interface Audience {
  /** The generation of each live member that matters, this peer excluded. */
  members(): ReadonlyMap<string, number>;
  /** The members whose application thread is blocked. They cannot confirm. */
  readonly blocked: ReadonlySet<string>;
}

/** Whether a wait can do without a blocked member, given the generations of the members that have confirmed. */
export type Spares = (address: string, confirmed: ReadonlyMap<string, number>) => boolean;

/** For a wait that any serving member can satisfy in place of a blocked one. */
export const ONCE_SUPPLIED: Spares = (_address, confirmed) => confirmed.size > 0;

/** The confirmations of one thing. */
export class ConfirmationTally {
  /** The generation in which each member confirmed. */
  readonly confirmed = new Map<string, number>();
  readonly #audience: Audience;

  constructor(audience: Audience) {
    this.#audience = audience;
  }

  /** Yields the members that have yet to confirm. */
  *awaited(spares?: Spares): Generator<string> {
    const { blocked } = this.#audience;
    for (const [address, generation] of this.#audience.members()) {
      if (this.confirmed.get(address) === generation) continue;
      if (!blocked.has(address) || spares?.(address, this.confirmed) !== true) yield address;
    }
  }

  /** A member that `isIgnored` need not confirm, whether it is blocked or not. */
  isComplete(spares?: Spares, isIgnored?: (address: string) => boolean): boolean {
    for (const address of this.awaited(spares)) if (isIgnored?.(address) !== true) return false;
    return true;
  }
}
