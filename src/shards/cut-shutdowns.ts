// Remembers the members that failed during a graceful shutdown, so that the report of a loss can name the likely cause.

import { setLatest } from "../base/core/collections/latest-entries.js";
import type { MemberEvent } from "../membership/core/table/member.js";
import { SHUTDOWN_REASON } from "../routing/core/working-members.js";

/** A store may wait minutes for a failed member's journal before it reports a loss. */
const REMEMBERED_MS = 300_000;
const MAX_REMEMBERED = 256;

export class CutShutdowns {
  /** When each member last announced its shutdown, oldest first. A failed member's record no longer shows that. */
  readonly #announcedAtMs = new Map<string, number>();
  readonly #statusOf: (address: string) => string | undefined;

  constructor(statusOf: (address: string) => string | undefined) {
    this.#statusOf = statusOf;
  }

  onMemberEvent({ type, member: { address, reason } }: MemberEvent, now: number): void {
    if (reason === SHUTDOWN_REASON) this.#add(address, now);
    else if (type === "member-joined") this.#announcedAtMs.delete(address);
  }

  /** An agent, or a peer that only calls `leave()`, shows its shutdown by withdrawing as a holder while it is live. */
  onHolderChanged(address: string, isHolder: boolean, now: number): void {
    if (isHolder) this.#announcedAtMs.delete(address);
    else if (this.#statusOf(address) === "live") this.#add(address, now);
  }

  /** Adds the cause and its remedy to the report of a loss, if one of `holders` has failed during its shutdown. */
  explain(report: string, holders: readonly (string | undefined)[], now: number): string {
    for (const [address, atMs] of this.#announcedAtMs) {
      if (
        now - atMs < REMEMBERED_MS &&
        holders.includes(address) &&
        this.#statusOf(address) === "failed"
      )
        return `${report}. The holder ${address} failed while it was shutting down: raise the grace period between the stop signal and SIGKILL, and let no other signal listener end the process`;
    }
    return report;
  }

  #add(address: string, now: number): void {
    setLatest(this.#announcedAtMs, address, now, MAX_REMEMBERED);
  }
}
