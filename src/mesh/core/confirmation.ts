// Tracks which members have confirmed something, such as an update. A confirmation is valid for one process instance of
// a member. A member that restarts must confirm again, and a member that fails or leaves is not waited for.

/** The members whose confirmations are needed. */
export interface Audience {
  /** The generation of each live member that must confirm, excluding this peer. */
  members(): ReadonlyMap<string, number>;
  /** The members whose application thread is blocked. They cannot confirm. */
  readonly blocked: ReadonlySet<string>;
}

/** Decides whether a wait may skip a blocked member, given the generations of the members that have confirmed. */
export type Spares = (address: string, confirmed: ReadonlyMap<string, number>) => boolean;

/**
 * Skips blocked members once any member has confirmed. Use it if any serving member can substitute for a blocked
 * member.
 */
export const ONCE_SUPPLIED: Spares = (_address, confirmed) => confirmed.size > 0;

/** Collects the members' confirmations of a single item. */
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

  /**
   * Whether all required members have confirmed. A member for which `isIgnored` returns true is not required, whether
   * or not it is blocked.
   */
  isComplete(spares?: Spares, isIgnored?: (address: string) => boolean): boolean {
    for (const address of this.awaited(spares)) if (isIgnored?.(address) !== true) return false;
    return true;
  }
}
