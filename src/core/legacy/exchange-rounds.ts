// Schedules exchanges: one member each period, by the legacy rule, and extra ones with legacy peers that have
// deleted us or that list dead peers of our kind.

import { mayBeLegacy } from "../base/legacy-versions.js";
import type { PeerRecord } from "../base/record.js";
import type { Calls, PendingCall } from "./calls.js";
import type { ExchangeAnswer } from "./legacy-io.js";
import type { LegacyState } from "./legacy-state.js";

/** So many peers of our kind tell each legacy peer of one of them that is dead. */
const REPORTERS = 4;

/** Begins the exchanges with members. */
export class ExchangeRounds {
  readonly #state: LegacyState;
  readonly #calls: Calls;
  /** Members to exchange with before it is their turn. */
  readonly #hurried = new Set<string>();
  #nextAtMs: number;

  constructor(state: LegacyState, calls: Calls, now: number) {
    this.#state = state;
    this.#calls = calls;
    // A random phase, so that peers started together do not act together for ever.
    this.#nextAtMs = now + state.random() * state.timing.pingPeriodMs;
  }

  /** When the next period begins. */
  get nextAtMs(): number {
    return this.#nextAtMs;
  }

  /** By the legacy rule the member untouched for longest is next. */
  onTimeout(now: number): void {
    if (now < this.#nextAtMs) return;
    const { members, limits, timing } = this.#state;
    members.onAway(now - this.#nextAtMs, this.#nextAtMs);
    const missedPeriods = Math.floor((now - this.#nextAtMs) / timing.pingPeriodMs);
    this.#nextAtMs += (missedPeriods + 1) * timing.pingPeriodMs;
    if (this.#calls.rotationCount >= limits.maxExchanges) return;
    const address = members.rotation.next((member) => this.#calls.isInRotation(member));
    if (address !== undefined) this.#calls.exchange(address, { type: "rotation" }, now);
  }

  /** Exchanges with those that are not to wait for their turn, as far as there is room. */
  exchangeHurried(now: number): void {
    const { members, limits } = this.#state;
    for (const address of this.#hurried) {
      if (this.#calls.rotationCount >= limits.maxExchanges) break;
      this.#hurried.delete(address);
      // One that is under way shows the same.
      if (members.live(address) === undefined || this.#calls.isInRotation(address)) continue;
      this.#calls.exchange(address, { type: "rotation" }, now);
    }
  }

  /** Peers of our kind are dead: a few of us look at once whether legacy peers still list them. */
  onDead(now: number): void {
    const { members, natives, random } = this.#state;
    const share = REPORTERS / (natives?.count() ?? members.liveCount + 1);
    const legacyPeers: PeerRecord[] = [];
    members.appendRecords(legacyPeers, (record) => !mayBeLegacy(record));
    for (const { address } of legacyPeers) if (random() < share) this.#hurried.add(address);
    this.exchangeHurried(now);
  }

  /** A legacy peer has answered. One that does not list us has deleted us, and is asked again at once. */
  onLegacyAnswer(call: PendingCall, { records, complete }: ExchangeAnswer, now: number): void {
    const { own } = this.#state;
    const { address, sentVersion } = call;
    if (records.some((record) => record.address === own.record.address)) own.onListed(address);
    else if (complete && own.onUnlisted(address, sentVersion, now)) this.#hurried.add(address);
    this.#correct(call, records, now);
  }

  /** Tells a legacy peer at once which of those that it lists are peers of our kind that are dead. */
  #correct({ address, purpose }: PendingCall, listed: readonly PeerRecord[], now: number): void {
    const { corrections, limits } = this.#state;
    if (purpose.type === "correction" || this.#calls.isInRotation(address)) return;
    const records = corrections.of(listed, address);
    const hasRoom = this.#calls.rotationCount < limits.maxExchanges;
    if (records.length === 0 || !hasRoom) return;
    this.#calls.exchange(address, { type: "correction", records }, now);
  }
}
