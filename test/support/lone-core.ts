// Runs one instance of the legacy protocol's state machine in virtual time, for tests of its limits. Its outgoing calls
// stay pending until the test answers them.

import { DEFAULT_LIMITS, type Limits } from "../../src/base/core/limits.js";
import type { PeerRecord } from "../../src/base/core/members/record.js";
import type { RejectionReason } from "../../src/base/core/rejection.js";
import { DEFAULT_TIMING } from "../../src/base/core/timing/shared-timing.js";
import { LegacyCore } from "../../src/legacy/core/legacy-core.js";
import type { Effect, Input } from "../../src/legacy/core/legacy-io.js";
import { seededRandom } from "./seeded-random.js";

/** Builds a legacy-protocol record of a live member. */
export function record(address: string, version: number, name = ""): PeerRecord {
  return { address, version, deleted: false, name };
}

export class LoneCore {
  readonly core: LegacyCore;
  now = 0;
  readonly #effects: Effect[] = [];

  constructor({ limits }: { readonly limits: Partial<Limits> }) {
    this.core = new LegacyCore(
      {
        address: "10.0.0.1:7946",
        info: { name: "me" },
        version: 60_000_000,
        limits: { ...DEFAULT_LIMITS, ...limits },
        timing: DEFAULT_TIMING,
        random: seededRandom(1),
      },
      this.now,
    );
  }

  /** The exchange calls that the protocol core has started, in order. */
  get exchanges() {
    return this.#effects.filter((effect) => effect.type === "call-exchange");
  }

  /** Advances time, and fires every timeout that falls due. */
  advance(durationMs: number): void {
    const endMs = this.now + durationMs;
    while (this.now < endMs) {
      const nextMs = this.core.nextTimeoutMs(this.now) ?? endMs;
      this.now = Math.min(endMs, Math.max(this.now + 1, nextMs));
      this.core.onTimeout(this.now);
      this.settle();
    }
  }

  /** Delivers an exchange request with `records` from another peer. */
  ask(...records: readonly PeerRecord[]): void {
    this.#handle({ type: "exchange-request", requestId: 1, records });
  }

  /**
   * Makes the protocol core list `member`. Delivers the member's record, and answers the exchange that the core then
   * starts with that member.
   */
  meet(member: PeerRecord): void {
    this.ask(member);
    const call = this.exchanges.findLast(({ address }) => address === member.address);
    if (call === undefined) throw new Error(`the core did not dial ${member.address}`);
    const records = [member, ...call.records];
    this.#handle({ type: "exchange-answer", callId: call.callId, records, complete: true });
  }

  /** Completes the DNS lookup of a seed with the given addresses. */
  resolve(seed: string, ...addresses: readonly string[]): void {
    this.#handle({ type: "seed-resolved", seed, addresses, reason: "no such name" });
  }

  /** Returns the number of records that the core has rejected for `reason`. */
  rejected(reason: RejectionReason): number {
    return this.#effects
      .filter((effect) => effect.type === "rejected")
      .filter(({ rejection }) => rejection.reason === reason)
      .reduce((sum, { rejection }) => sum + rejection.count, 0);
  }

  /** Takes the effects that the protocol core has emitted, and appends them to `#effects` for the test to inspect. */
  settle(): void {
    this.#effects.push(...this.core.takeEffects());
  }

  #handle(input: Input): void {
    this.core.handle(input, this.now);
    this.settle();
  }
}
