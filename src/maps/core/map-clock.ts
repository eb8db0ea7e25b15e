// Chooses the wall-clock time for maps. A member's system clock may be wrong, so it is checked against other members.

import { parseAddress } from "../../base/core/members/address.js";
import { MAX_CLOCK_ERROR_MS } from "../../base/core/members/own-record.js";
import type { Membership } from "../../mesh/core/member-lookup.js";

/** If two members' clocks differ by more than this, one of them counts as wrong. */
export const MAX_SKEW_MS = 60_000;

/** The wall clock of one peer's maps. All its times are in milliseconds since 2024. */
export class MapClock {
  readonly #membership: Membership;
  readonly #systemMs: (now: number) => number;

  constructor(membership: Membership, systemMs: (now: number) => number) {
    this.#membership = membership;
    this.#systemMs = systemMs;
  }

  /**
   * Returns the system clock's time, because the membership layer's clock ignores small corrections. But if the two
   * differ by more than `MAX_CLOCK_ERROR_MS`, the system clock is wrong, and the membership layer's clock is used.
   */
  wallMs(now: number): number {
    const systemMs = this.#systemMs(now);
    const agreedMs = this.#membership.wallMs(now);
    return Math.abs(systemMs - agreedMs) > MAX_CLOCK_ERROR_MS ? agreedMs : systemMs;
  }

  /**
   * Returns the timestamp for a write that expires. After a restart, every member derives the write's age from this
   * timestamp, so one slow clock would expire the key early everywhere. The cluster's median time overrules such a clock.
   */
  expiringStampMs(now: number): number {
    const wallMs = this.wallMs(now);
    const commonMs = this.#membership.commonMs(now);
    return commonMs - wallMs > MAX_SKEW_MS && this.#hasSeveralHosts() ? commonMs : wallMs;
  }

  /** On a single host, the median only repeats what the system clock said before it was corrected. */
  #hasSeveralHosts(): boolean {
    const hosts = Array.from(this.#membership.neighbours(), (each) => parseAddress(each)?.host);
    return new Set(hosts).size > 1;
  }
}
