// Schedules the exchanges of the legacy protocol. In each ping period this peer exchanges lists with one member. It
// runs extra exchanges with legacy peers that have deleted this peer, or that still list a dead native peer.

import { mayBeLegacy } from "../../base/core/members/legacy-versions.js";
import type { PeerRecord } from "../../base/core/members/record.js";
import type { Calls, PendingCall } from "./calls.js";
import type { ExchangeAnswer } from "./legacy-io.js";
import type { LegacyState } from "./legacy-state.js";

/**
 * When a peer that runs this library dies, about this many members notify each legacy peer of the death. Every member
 * contacts a random sample of the legacy peers, and chooses the sample size to reach this average.
 */
const REPORTERS = 4;

export class ExchangeRounds {
  readonly #state: LegacyState;
  readonly #calls: Calls;
  /** Members to exchange with immediately, without waiting for the periodic round-robin schedule to reach them. */
  readonly #urgent = new Set<string>();
  nextAtMs: number;

  constructor(state: LegacyState, calls: Calls, now: number) {
    this.#state = state;
    this.#calls = calls;
    // A random phase keeps peers that start together from acting in lockstep.
    this.nextAtMs = now + state.random() * state.timing.pingPeriodMs;
  }

  /** Once per ping period, starts an exchange with the member that was contacted least recently. */
  onTimeout(now: number): void {
    if (now < this.nextAtMs) return;
    const { members, limits, timing } = this.#state;
    members.onAway(now - this.nextAtMs, this.nextAtMs);
    const missedPeriods = Math.floor((now - this.nextAtMs) / timing.pingPeriodMs);
    this.nextAtMs += (missedPeriods + 1) * timing.pingPeriodMs;
    if (this.#calls.rotationCount >= limits.maxExchanges) return;
    const address = members.rotation.next((member) => this.#calls.isInRotation(member));
    if (address !== undefined) this.#calls.exchange(address, { type: "rotation" }, now);
  }

  /**
   * Starts exchanges with the members queued in `#urgent`, as long as fewer than `maxExchanges` exchanges are pending.
   */
  exchangeUrgent(now: number): void {
    const { members, limits } = this.#state;
    for (const address of this.#urgent) {
      if (this.#calls.rotationCount >= limits.maxExchanges) break;
      this.#urgent.delete(address);
      // Skip a member with which an exchange is already pending, because that exchange returns the same information.
      if (members.live(address) === undefined || this.#calls.isInRotation(address)) continue;
      this.#calls.exchange(address, { type: "rotation" }, now);
    }
  }

  /**
   * Called when a peer that runs this library has died. Starts exchanges with a random sample of the legacy peers, to
   * find out whether they still list the dead peer. All members do this, so each legacy peer is checked promptly by a
   * few of them.
   */
  onDead(now: number): void {
    const { members, natives, random } = this.#state;
    const share = REPORTERS / (natives?.count() ?? members.liveCount + 1);
    const legacyPeers: PeerRecord[] = [];
    members.appendRecords(legacyPeers, (record) => !mayBeLegacy(record));
    for (const { address } of legacyPeers) if (random() < share) this.#urgent.add(address);
    this.exchangeUrgent(now);
  }

  /**
   * Handles a legacy peer's answer. If the answer omits our record, that peer has deleted us, so we raise our version
   * and exchange with it again at once.
   */
  onLegacyAnswer(call: PendingCall, { records, complete }: ExchangeAnswer, now: number): void {
    const { own } = this.#state;
    const { address, sentVersion } = call;
    if (records.some((record) => record.address === own.record.address)) own.onListed(address);
    else if (complete && own.onUnlisted(address, sentVersion, now)) this.#urgent.add(address);
    this.#correct(call, records, now);
  }

  /** Sends a legacy peer a tombstone for each dead native peer that its answer still lists as live. */
  #correct({ address, purpose }: PendingCall, listed: readonly PeerRecord[], now: number): void {
    const { corrections, limits } = this.#state;
    if (purpose.type === "correction" || this.#calls.isInRotation(address)) return;
    const records = corrections.of(listed, address);
    const hasRoom = this.#calls.rotationCount < limits.maxExchanges;
    if (records.length === 0 || !hasRoom) return;
    this.#calls.exchange(address, { type: "correction", records }, now);
  }
}
