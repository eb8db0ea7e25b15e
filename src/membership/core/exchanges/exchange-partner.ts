// Picks the partners of exchanges. Each member gives its watchers evenly spaced turns, so that its silence is noticed
// within one turn. Neighbours without a turn, and now and then other members, are picked by the legacy rule: longest
// without contact first.

import { hashText } from "../../../base/core/fingerprint.js";
import { TURN_PERIODS } from "../../../base/core/native-timing.js";
import { type Random, randomIndex } from "../../../base/core/random.js";
import type { PendingProbes } from "../detection/pending-probes.js";
import type { MassJoin } from "../overlay/mass-join.js";
import type { MembershipTable } from "../table/membership-table.js";
import { RING_COUNT } from "../table/rings.js";

/** The latest exchanges, by member. */
export class ExchangePartner {
  readonly #table: MembershipTable;
  readonly #probes: PendingProbes;
  readonly #massJoin: MassJoin;
  /** When each member last answered us, or had its turn. */
  readonly #contacts = new Map<string, number>();
  /** When it is our turn to probe each neighbour. A neighbour that has not acked its latest exchange has no entry. */
  readonly #turns = new Map<string, number>();

  constructor(table: MembershipTable, probes: PendingProbes, massJoin: MassJoin) {
    this.#massJoin = massJoin;
    this.#table = table;
    this.#probes = probes;
  }

  /** The member answered us, or was picked. */
  touch(address: string, now: number): void {
    this.#contacts.set(address, now);
  }

  /** The time until a watcher's next turn to probe us; undefined for other peers. Only our own clock matters. */
  turnInMs(watcher: string, pingPeriodMs: number, now: number): number | undefined {
    const watchers = [...this.#table.neighbours()];
    const rank = watchers.indexOf(watcher);
    if (rank < 0) return undefined;
    const turnMs = TURN_PERIODS * pingPeriodMs;
    const roundMs = watchers.length * turnMs;
    // The hash keeps peers that share a clock from being probed at the same instant.
    const sinceMs = now + (hashText(this.#table.own.address, 0) >>> 0) + rank * turnMs;
    return Math.ceil(roundMs - (sinceMs % roundMs));
  }

  /** A member acked our exchange. Earlier releases name no turn, and a liar may name any. */
  onExchanged(
    address: string,
    turnInMs: number | undefined,
    pingPeriodMs: number,
    now: number,
  ): void {
    const neighbours = this.#table.neighbours();
    if (!neighbours.has(address)) return;
    const periods = turnInMs === undefined ? neighbours.size : turnInMs / pingPeriodMs;
    const bounded = Math.min(Math.max(1, periods), 2 * RING_COUNT * TURN_PERIODS);
    this.#turns.set(address, now + bounded * pingPeriodMs);
  }

  nextTurnAtMs(): number {
    let nextAtMs = Number.POSITIVE_INFINITY;
    for (const atMs of this.#turns.values()) nextAtMs = Math.min(nextAtMs, atMs);
    return nextAtMs;
  }

  /** Removes the turns that have come, and returns the neighbours to probe. */
  takeTurns(now: number): string[] {
    const due: string[] = [];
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
    // In time all members are in here, and a scan in every period would cost more than the exchange.
    if (this.#contacts.size <= this.#table.liveCount) return;
    for (const address of this.#contacts.keys()) {
      if (this.#table.get(address) === undefined) this.#contacts.delete(address);
    }
  }

  /** The least recently contacted neighbour among `all`, or among those that have given us no turn. */
  untouchedNeighbour(among: "all" | "without-turn", now: number): string | undefined {
    return this.#longestUntouched(this.#table.neighbours(), (address) => {
      const hasTurn = among === "without-turn" && this.#turns.has(address);
      const isSkipped = hasTurn || this.#massJoin.awaitsDial(address, now);
      return isSkipped ? Number.POSITIVE_INFINITY : this.#contactMs(address);
    });
  }

  #contactMs(address: string): number {
    return this.#contacts.get(address) ?? Number.NEGATIVE_INFINITY;
  }

  /** The least recently contacted non-neighbour, so that in time all members meet. */
  untouchedFar(random: Random): string | undefined {
    // Start at a random member, so that peers do not all dial the uncontacted ones in the same order.
    const others = this.#farFrom(randomIndex(this.#table.liveCount, random));
    return this.#longestUntouched(others, (address) => this.#contactMs(address));
  }

  /** Yields from `start` on, and wraps around. It is lazy, since there may be thousands. */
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

  #longestUntouched(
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
