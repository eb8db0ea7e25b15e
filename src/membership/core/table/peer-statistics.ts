// Local statistics of each member: when this peer first knew it, when it last changed, and how quickly it answered.
// They are not replicated.

import { Histogram } from "../../../base/core/histogram.js";

/** The statistics of one member. */
export interface PeerStatistic {
  /** When this peer first learnt of the member. */
  readonly knownSinceMs: number;
  /** When this peer last received a change to the member's record. */
  readonly changedAtMs: number;
  /** The latest measured round-trip time. */
  readonly roundTripMs: number | undefined;
  /** Whether the latest probe was answered in time. Undefined if the member has not been probed. */
  readonly isLatestTimely: boolean | undefined;
}

/** Holds the statistics of each member. */
export class PeerStatistics {
  /** All round trips that were measured. */
  readonly roundTrips = new Histogram();
  readonly #stranger: PeerStatistic;
  /**
   * The statistics of each member, by address. Most members have not changed since we first learnt of them. To save
   * memory, such a member is stored as that single time instead of four fields.
   */
  readonly #known = new Map<string, PeerStatistic | number>();

  /** `now` is the time reported as first known and last changed for any member that has no statistics yet. */
  constructor(now: number) {
    this.#stranger = {
      knownSinceMs: now,
      changedAtMs: now,
      roundTripMs: undefined,
      isLatestTimely: undefined,
    };
  }

  of(address: string): PeerStatistic {
    const known = this.#known.get(address) ?? this.#stranger;
    if (typeof known !== "number") return known;
    return { ...this.#stranger, knownSinceMs: known, changedAtMs: known };
  }

  /**
   * Updates the statistics when the member record for `address` changes. `wasMember` and `isMember` say whether the
   * address counted as a member before and after the change.
   */
  onChange(address: string, wasMember: boolean, isMember: boolean, now: number): void {
    if (!isMember) {
      this.#known.delete(address);
      return;
    }
    if (wasMember) this.#known.set(address, { ...this.of(address), changedAtMs: now });
    else this.#known.set(address, now);
  }

  /**
   * Records a member's answer to a probe. `roundTripMs` is undefined if the measured time included more than the
   * network round trip.
   */
  onAnswered(address: string, roundTripMs: number | undefined, isTimely: boolean): void {
    const held = this.of(address);
    if (roundTripMs !== undefined) this.roundTrips.add(roundTripMs);
    // Copy field by field, because this runs for every answer and a spread costs several times as much.
    this.#known.set(address, {
      knownSinceMs: held.knownSinceMs,
      changedAtMs: held.changedAtMs,
      roundTripMs: roundTripMs ?? held.roundTripMs,
      isLatestTimely: isTimely,
    });
  }

  /** Records a missed probe. */
  onMissed(address: string): void {
    this.#known.set(address, { ...this.of(address), isLatestTimely: false });
  }

  /** Forgets addresses that are no longer members. */
  prune(isMember: (address: string) => boolean): void {
    for (const address of this.#known.keys()) {
      if (!isMember(address)) this.#known.delete(address);
    }
  }
}
