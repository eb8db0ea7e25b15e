// Picks the partner of the next exchange by the legacy rule (longest without contact first): among the
// neighbours, and now and then among all other members.

import { OWN_PERIODS, OWN_ROUNDS, ROUND_PERIODS_EACH } from "../base/native-timing.js";
import { type Random, randomIndex } from "../base/random.js";
import type { PendingProbes } from "../detection/pending-probes.js";
import type { MembershipTable } from "../membership/membership-table.js";
import type { MassJoin } from "../overlay/mass-join.js";

/** The latest exchanges, by member. */
export class ExchangePartner {
  readonly #table: MembershipTable;
  readonly #probes: PendingProbes;
  readonly #massJoin: MassJoin;
  /** When each member last answered us, or had its turn. */
  readonly #contacts = new Map<string, number>();
  /** When each member last began an exchange with us. */
  readonly #begun = new Map<string, number>();
  /** When anyone last answered us. */
  #answeredAtMs = Number.NEGATIVE_INFINITY;

  constructor(table: MembershipTable, probes: PendingProbes, massJoin: MassJoin) {
    this.#massJoin = massJoin;
    this.#table = table;
    this.#probes = probes;
  }

  /** That member answered a request of ours. */
  onAnswered(address: string, now: number): void {
    this.touch(address, now);
    this.#answeredAtMs = now;
  }

  /** The member has had its turn, whatever the outcome. */
  touch(address: string, now: number): void {
    this.#contacts.set(address, now);
  }

  /** That member began an exchange with us. */
  onBegun(address: string, now: number): void {
    this.#begun.set(address, now);
  }

  /** Forgets addresses that are no longer members. */
  prune(): void {
    for (const times of [this.#contacts, this.#begun]) {
      // In time all members are in here, and a scan in every period would cost more than the exchange.
      if (times.size <= this.#table.liveCount) continue;
      for (const address of times.keys()) {
        if (this.#table.get(address) === undefined) times.delete(address);
      }
    }
  }

  /** The least recently contacted neighbour, or undefined if none is due. Each is due once a round. */
  dueNeighbour(pingPeriodMs: number, now: number): string | undefined {
    const neighbours = this.#table.neighbours();
    const roundMs = Math.floor(ROUND_PERIODS_EACH * neighbours.size) * pingPeriodMs;
    const latest = (address: string): number =>
      this.#massJoin.awaitsDial(address, now)
        ? Number.POSITIVE_INFINITY
        : this.#latest(address, roundMs, now);
    const address = this.#longestUntouched(neighbours, latest);
    if (address === undefined) return undefined;
    const isDue = now - latest(address) >= roundMs - pingPeriodMs / 2;
    const isUnproven = now - this.#answeredAtMs > OWN_PERIODS * pingPeriodMs;
    return isDue || isUnproven ? address : undefined;
  }

  /** When we last exchanged with a neighbour, whichever side began. */
  #latest(address: string, roundMs: number, now: number): number {
    const contactMs = this.#contactMs(address);
    if (now - contactMs > OWN_ROUNDS * roundMs) return contactMs;
    return Math.max(contactMs, this.#begun.get(address) ?? contactMs);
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
