// Tracks the probes in flight. The remote peer acknowledges a probe at once. A probe that is not acknowledged in time
// counts as missed, but a late ack is still accepted as an answer.

import { LATE_ACK_MS } from "../../../base/core/timing/native-timing.js";
import type { LinkState } from "../links/link-table.js";

/**
 * The maximum number of stalls of this process that each add a grace period to a pending probe's deadline. The limit
 * ensures that a peer that stalls constantly still detects failures.
 */
const FORGIVEN_STALLS = 8;

/**
 * How an anti-entropy exchange ended. `same` and `different` are the results of comparing the two member lists.
 * `whole-list` means that the other peer sent its complete list, and `busy` that it was too busy to send its list.
 * `unanswered` means a timeout or a lost link.
 */
export type ExchangeOutcome = "same" | "different" | "whole-list" | "busy" | "unanswered";

/** The number of exchanges, by outcome. */
export type ExchangeOutcomes = Record<ExchangeOutcome, number>;

/** A probe that was sent. */
export interface PendingProbe {
  readonly seq: number;
  readonly address: string;
  readonly linkId: number;
  readonly sentAtMs: number;
  /** Whether the probe starts an exchange, by requesting a comparison of the two member lists. */
  readonly isExchange: boolean;
  /**
   * Whether the link was already established when the probe was sent. Only then is the time until the ack a round-trip
   * time.
   */
  readonly isOnReadyLink: boolean;
  deadlineMs: number;
  /** How many times this process has stalled since the probe was sent. */
  stalls: number;
  /** Whether the deadline has passed. A late ack is still accepted. */
  isMissed: boolean;
}

/** The probes in flight, by sequence number. */
export class PendingProbes {
  readonly #pending = new Map<number, PendingProbe>();
  readonly #outcomes = newExchangeOutcomes();
  #lastSeq = 0;

  get size(): number {
    return this.#pending.size;
  }

  /** The number of completed exchanges, by outcome. */
  get exchangeOutcomes(): ExchangeOutcomes {
    return { ...this.#outcomes };
  }

  begin(
    address: string,
    link: LinkState,
    isExchange: boolean,
    timeoutMs: number,
    now: number,
  ): PendingProbe {
    this.#lastSeq += 1;
    const probe: PendingProbe = {
      seq: this.#lastSeq,
      address,
      linkId: link.id,
      sentAtMs: now,
      isExchange,
      isOnReadyLink: link.isReady,
      deadlineMs: now + timeoutMs,
      stalls: 0,
      isMissed: false,
    };
    this.#pending.set(probe.seq, probe);
    return probe;
  }

  /** Allocates a sequence number without tracking a probe for it. */
  nextSeq(): number {
    this.#lastSeq += 1;
    return this.#lastSeq;
  }

  /** True while a probe of the member is pending and not yet missed. */
  isProbing(address: string): boolean {
    return this.#isWaitingFor((probe) => probe.address === address);
  }

  /** True while a probe on the link is pending and not yet missed. */
  isProbingOn(linkId: number): boolean {
    return this.#isWaitingFor((probe) => probe.linkId === linkId);
  }

  /** True while an exchange's probe on the link is pending and not yet missed. */
  isComparingOn(linkId: number): boolean {
    return this.#isWaitingFor((probe) => probe.linkId === linkId && probe.isExchange);
  }

  /**
   * Whether a probe that starts an anti-entropy exchange still awaits its ack, and this process has stalled since
   * sending that probe.
   */
  get isHeldUp(): boolean {
    return this.#isWaitingFor((probe) => probe.isExchange && probe.stalls > 0);
  }

  #isWaitingFor(isMeant: (probe: PendingProbe) => boolean): boolean {
    for (const probe of this.#pending.values()) if (!probe.isMissed && isMeant(probe)) return true;
    return false;
  }

  /** Returns when the probe with this sequence number was sent, or undefined if it is not pending on this link. */
  sentAtMs(seq: number, linkId: number): number | undefined {
    const probe = this.#pending.get(seq);
    return probe?.linkId === linkId ? probe.sentAtMs : undefined;
  }

  /** Removes and returns the probe that an answer on this link belongs to. */
  end(seq: number, linkId: number): PendingProbe | undefined {
    const probe = this.#pending.get(seq);
    if (probe === undefined || probe.linkId !== linkId) return undefined;
    this.#pending.delete(seq);
    return probe;
  }

  /** Counts the outcome of an exchange, unless it timed out and so was already counted as unanswered. */
  noteOutcome({ isExchange, isMissed }: PendingProbe, outcome: ExchangeOutcome): void {
    if (isExchange && !isMissed) this.#outcomes[outcome] += 1;
  }

  /** Marks the probes whose deadline has passed as missed, and returns those that were not missed before. */
  takeMissed(now: number): PendingProbe[] {
    const missed: PendingProbe[] = [];
    for (const probe of this.#pending.values()) {
      if (now < probe.deadlineMs) continue;
      // Drop a probe only after its deadline, so that it is always reported as missed. Otherwise the code that waits
      // for its result would wait for ever.
      if (now >= probe.sentAtMs + LATE_ACK_MS) this.#pending.delete(probe.seq);
      if (probe.isMissed) continue;
      probe.isMissed = true;
      if (probe.isExchange) this.#outcomes.unanswered += 1;
      missed.push(probe);
    }
    return missed;
  }

  /** Removes and returns the probes on a link that has ended. */
  endAllOn(linkId: number): PendingProbe[] {
    const ended = [...this.#pending.values()].filter((probe) => probe.linkId === linkId);
    for (const probe of ended) {
      this.#pending.delete(probe.seq);
      if (probe.isExchange && !probe.isMissed) this.#outcomes.unanswered += 1;
    }
    return ended;
  }

  /**
   * Extends all deadlines by the length of a stall, plus a grace period of `extraMs`, because the load that caused the
   * stall may delay the acks too.
   */
  onStall(durationMs: number, extraMs: number): void {
    for (const probe of this.#pending.values()) {
      probe.stalls += 1;
      probe.deadlineMs += durationMs + (probe.stalls <= FORGIVEN_STALLS ? extraMs : 0);
    }
  }

  nextAtMs(): number {
    let nextAtMs = Number.POSITIVE_INFINITY;
    for (const probe of this.#pending.values()) {
      if (!probe.isMissed) nextAtMs = Math.min(nextAtMs, probe.deadlineMs);
    }
    return nextAtMs;
  }
}

/** Returns a count of zero for every outcome. */
export function newExchangeOutcomes(): ExchangeOutcomes {
  return { same: 0, different: 0, "whole-list": 0, busy: 0, unanswered: 0 };
}
