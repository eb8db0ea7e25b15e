// Picks the partners for anti-entropy exchanges.
//
// Each member assigns its watchers evenly spaced time slots, called turns, in which they probe it. If the member stops
// answering, a watcher therefore notices within one slot.
//
// Some neighbours have assigned this peer no slot. Among those, it picks the least recently contacted, as the legacy
// protocol does. Occasionally it also picks the least recently contacted non-neighbour.

import { hashText } from "../../../base/core/members/fingerprint.js";
import { type Random, randomIndex } from "../../../base/core/random.js";
import { PROBE_INTERVAL_PERIODS } from "../../../base/core/timing/native-timing.js";
import type { PendingProbes } from "../detection/pending-probes.js";
import type { MassJoin } from "../overlay/mass-join.js";
import type { MembershipTable } from "../table/membership-table.js";
import { RING_COUNT } from "../table/rings.js";

/**
 * Tracks the last contact with each member and the next scheduled probe of each neighbour, to pick exchange partners.
 */
export class ExchangePartner {
  readonly #table: MembershipTable;
  readonly #probes: PendingProbes;
  readonly #massJoin: MassJoin;
  /** When each member last answered us, or was last picked as a partner. */
  readonly #contacts = new Map<string, number>();
  /**
   * For each neighbour, the time at which it has asked us to probe it next. A neighbour that has not acked our latest
   * exchange has no entry.
   */
  readonly #turns = new Map<string, number>();

  constructor(table: MembershipTable, probes: PendingProbes, massJoin: MassJoin) {
    this.#massJoin = massJoin;
    this.#table = table;
    this.#probes = probes;
  }

  /** Records a contact: the member answered us, or was picked as a partner. */
  touch(address: string, now: number): void {
    this.#contacts.set(address, now);
  }

  /**
   * Returns the delay until the next time slot in which `watcher` should probe this peer, or undefined if it is not one
   * of our watchers. The schedule depends only on our own clock.
   */
  turnInMs(watcher: string, pingPeriodMs: number, now: number): number | undefined {
    const watchers = [...this.#table.neighbours()];
    const rank = watchers.indexOf(watcher);
    if (rank < 0) return undefined;
    const turnMs = PROBE_INTERVAL_PERIODS * pingPeriodMs;
    const roundMs = watchers.length * turnMs;
    // Offset the times at which our watchers probe us by a hash of our address. Otherwise all peers with the same clock
    // would be probed at the same instant.
    const sinceMs = now + (hashText(this.#table.own.address, 0) >>> 0) + rank * turnMs;
    return Math.ceil(roundMs - (sinceMs % roundMs));
  }

  /**
   * Schedules our next probe of a neighbour that has acked our exchange. `turnInMs` is the delay that the neighbour
   * requested, if any. The delay is clamped, because a malicious peer could send any number.
   */
  onExchanged(
    address: string,
    turnInMs: number | undefined,
    pingPeriodMs: number,
    now: number,
  ): void {
    const neighbours = this.#table.neighbours();
    if (!neighbours.has(address)) return;
    const periods = turnInMs === undefined ? neighbours.size : turnInMs / pingPeriodMs;
    const bounded = Math.min(Math.max(1, periods), 2 * RING_COUNT * PROBE_INTERVAL_PERIODS);
    this.#turns.set(address, now + bounded * pingPeriodMs);
  }

  nextTurnAtMs(): number {
    let nextAtMs = Number.POSITIVE_INFINITY;
    for (const atMs of this.#turns.values()) nextAtMs = Math.min(nextAtMs, atMs);
    return nextAtMs;
  }

  /** Removes the scheduled probes that are due, and returns the neighbours to probe. */
  takeTurns(now: number): string[] {
    const due: string[] = [];
    if (now < this.nextTurnAtMs()) return due;
    for (const [address, atMs] of this.#turns) {
      if (now < atMs) continue;
      this.#turns.delete(address);
      if (this.#table.neighbours().has(address) && !this.#probes.isProbing(address))
        due.push(address);
    }
    return due;
  }

  /** Forgets addresses that are no longer members. */
  prune(): void {
    // Skip the scan unless `#contacts` has more entries than there are live members. That map eventually contains every
    // member, and scanning it in every ping period would cost more than the exchange itself.
    if (this.#contacts.size <= this.#table.liveCount) return;
    for (const address of this.#contacts.keys()) {
      if (this.#table.get(address) === undefined) this.#contacts.delete(address);
    }
  }

  /**
   * Returns the least recently contacted neighbour. With `"without-turn"`, it skips the neighbours that have already
   * told us when to probe them next.
   */
  leastRecentNeighbour(among: "all" | "without-turn", now: number): string | undefined {
    return this.#leastRecentlyContacted(this.#table.neighbours(), (address) => {
      const hasTurn = among === "without-turn" && this.#turns.has(address);
      const isSkipped = hasTurn || this.#massJoin.awaitsDial(address, now);
      return isSkipped ? Number.POSITIVE_INFINITY : this.#contactMs(address);
    });
  }

  #contactMs(address: string): number {
    return this.#contacts.get(address) ?? Number.NEGATIVE_INFINITY;
  }

  /**
   * Returns the least recently contacted member that is not a neighbour. Exchanging with that member ensures that every
   * pair of members eventually compares lists.
   */
  leastRecentNonNeighbour(random: Random): string | undefined {
    // Start at a random member, so that peers do not all dial the uncontacted ones in the same order.
    const others = this.#farFrom(randomIndex(this.#table.liveCount, random));
    return this.#leastRecentlyContacted(others, (address) => this.#contactMs(address));
  }

  /** Yields the live non-neighbours from index `start`, wrapping around. It is lazy, because there may be thousands. */
  *#farFrom(start: number): Generator<string> {
    let place = 0;
    for (const address of this.#far()) {
      if (place >= start) yield address;
      place += 1;
    }
    place = 0;
    for (const address of this.#far()) {
      if (place >= start) return;
      yield address;
      place += 1;
    }
  }

  *#far(): Generator<string> {
    const neighbours = this.#table.neighbours();
    const own = this.#table.own.address;
    for (const { address, record, isUnreachable } of this.#table.entries()) {
      if (record.status !== "live" || isUnreachable || neighbours.has(address)) continue;
      if (address !== own) yield address;
    }
  }

  #leastRecentlyContacted(
    addresses: Iterable<string>,
    latest: (address: string) => number,
  ): string | undefined {
    let longest: string | undefined;
    let longestMs = Number.POSITIVE_INFINITY;
    for (const address of addresses) {
      const latestMs = latest(address);
      if (latestMs >= longestMs || this.#probes.isProbing(address)) continue;
      longest = address;
      longestMs = latestMs;
      if (latestMs === Number.NEGATIVE_INFINITY) break;
    }
    return longest;
  }
}
