// Tracks the probes under way. The other end of a link acks a probe at once. A probe without a timely ack
// counts as missed; a late ack still counts as an answer.

import { LATE_ACK_MS } from "../../../base/core/native-timing.js";
import type { LinkState } from "../links/link-table.js";

/** A probe gets extra time after this many stalls at most, so that a peer that always stalls still finds failures. */
const FORGIVEN_STALLS = 8;

/** How an exchange ended: with the result of the comparison, with a timeout, or with the loss of its link. */
export type ExchangeOutcome = "same" | "different" | "whole-list" | "busy" | "unanswered";

/** The number of exchanges, by outcome. */
export type ExchangeOutcomes = Record<ExchangeOutcome, number>;

/** A probe that was sent. */
export interface PendingProbe {
  readonly seq: number;
  readonly address: string;
  readonly linkId: number;
  readonly sentAtMs: number;
  /** Whether it asked for a comparison of the two lists. */
  readonly isExchange: boolean;
  /** Whether its link was ready, so that the time to the answer is a round trip. */
  readonly isOnReadyLink: boolean;
  deadlineMs: number;
  /** The number of our stalls since it was sent. */
  stalls: number;
  /** Its deadline has passed, but a late answer is still accepted. */
  isMissed: boolean;
}

/** All probes under way. */
export class PendingProbes {
  readonly #pending = new Map<number, PendingProbe>();
  readonly #outcomes = newExchangeOutcomes();
  #lastSeq = 0;

  get size(): number {
    return this.#pending.size;
  }

  /** How the exchanges have ended. */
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

  /** A sequence number for a frame that is not a probe. */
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

  /** True while an exchange that one of our stalls held up waits for its ack. */
  get isHeldUp(): boolean {
    return this.#isWaitingFor((probe) => probe.isExchange && probe.stalls > 0);
  }

  #isWaitingFor(isMeant: (probe: PendingProbe) => boolean): boolean {
    for (const probe of this.#pending.values()) if (!probe.isMissed && isMeant(probe)) return true;
    return false;
  }

  /** When the pending probe with this sequence number was sent on this link. */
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

  /** Counts the outcome of an exchange. A missed one has already been counted. */
  noteOutcome({ isExchange, isMissed }: PendingProbe, outcome: ExchangeOutcome): void {
    if (isExchange && !isMissed) this.#outcomes[outcome] += 1;
  }

  /** The probes whose time has just run out. */
  takeMissed(now: number): PendingProbe[] {
    const missed: PendingProbe[] = [];
    for (const probe of this.#pending.values()) {
      if (now < probe.deadlineMs) continue;
      // Never drop a probe before it counts as missed: its waiter would wait for ever.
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

  /** Extends the deadlines by the length of a stall, and by `extraMs`: the acks may wait behind the same load. */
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

/** All at zero. */
export function newExchangeOutcomes(): ExchangeOutcomes {
  return { same: 0, different: 0, "whole-list": 0, busy: 0, unanswered: 0 };
}
