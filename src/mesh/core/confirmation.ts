// Tracks which members have confirmed something, such as an update. A confirmation is valid only for the process
// instance that sent it, so a member that restarts must confirm again. A member that fails or leaves does not need to
// confirm.

/** The members from which a confirmation, such as the acknowledgement of an update, is needed. */
export interface Audience {
  /** The generation of each live member that must confirm, excluding this peer. */
  members(): ReadonlyMap<string, number>;
  /** The members whose application thread is blocked. They cannot confirm. */
  readonly blocked: ReadonlySet<string>;
}

/**
 * Decides whether a wait for confirmations may skip a member whose application thread is blocked. `confirmed` maps each
 * member that has already confirmed to its generation.
 */
export type Spares = (address: string, confirmed: ReadonlyMap<string, number>) => boolean;

/**
 * A policy for waiting on confirmations. Once at least one member has confirmed, the wait skips the members whose
 * application thread is blocked. Use it if any responsive member can substitute for a blocked member.
 */
export const ONCE_SUPPLIED: Spares = (_address, confirmed) => confirmed.size > 0;

/**
 * Collects the members' confirmations of one thing, such as a single update, and decides when all required members have
 * confirmed.
 */
export class ConfirmationTally {
  /**
   * For each member that has confirmed, its generation at that time. After a restart, the member must confirm again.
   */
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
   * Whether all required members have confirmed. `spares` decides which members with a blocked application thread are
   * not required. A member for which `isIgnored` returns true is never required.
   */
  isComplete(spares?: Spares, isIgnored?: (address: string) => boolean): boolean {
    for (const address of this.awaited(spares)) if (isIgnored?.(address) !== true) return false;
    return true;
  }
}
