// Decides whether this peer is cut off, rather than the others dead. Only a peer that gets acks may declare
// failures; a peer without acks probes some members, and waits far longer.

import type { NativeTiming } from "../base/native-timing.js";
import { ISOLATION_PAUSE_MS } from "../base/native-timing.js";
import { type Random, randomIndex } from "../base/random.js";
import type { LinkTable } from "../links/link-table.js";
import type { MembershipTable } from "../membership/membership-table.js";
import type { LocalHealth } from "./local-health.js";

/** So few others are too few for a peer to doubt itself when it hears from none. */
const FEW_OTHERS = 2;
/** Members that a peer asks whether it is itself that is cut off. */
const ASKED_AT_ONCE = 3;

/** What it works on. */
export interface IsolationContext {
  readonly table: MembershipTable;
  readonly health: LocalHealth;
  readonly timing: NativeTiming;
  readonly random: Random;
  readonly links: LinkTable;
  /** Sends a probe that only asks whether the other is there. */
  probe(address: string, now: number): void;
}

/** What one peer knows of its own connection to the others. */
export class Isolation {
  /** When the fault was last seen to be ours: an answer came late, or others reached our suspect. */
  faultAtMs = Number.NEGATIVE_INFINITY;
  readonly #context: IsolationContext;
  /** When the latest request of ours was sent that was answered in time: proof of our own health. */
  #provenAtMs = Number.NEGATIVE_INFINITY;
  /** When a port was last found open or closed: proof of the network, and not that messages pass. */
  #portProbedAtMs = Number.NEGATIVE_INFINITY;
  #heardAtMs = Number.NEGATIVE_INFINITY;
  #askAtMs = Number.NEGATIVE_INFINITY;
  #pauseMs: number;

  constructor(context: IsolationContext) {
    this.#context = context;
    this.#pauseMs = context.timing.probeTimeoutMs;
  }

  /** A request of ours, sent then, was answered in time. */
  onTimely(sentAtMs: number): void {
    this.#provenAtMs = Math.max(this.#provenAtMs, sentAtMs);
  }

  /** A port was found open or closed: either way the network brought us an answer. */
  onPortAnswered(now: number): void {
    this.#portProbedAtMs = now;
  }

  /** Something came from someone. Returns true after a silence of all. */
  onHeard(now: number): boolean {
    const wasDeaf = this.#heardAtMs < this.#latelyMs(now);
    this.#heardAtMs = now;
    return wasDeaf;
  }

  onOwnFault(now: number): void {
    this.faultAtMs = now;
    this.#context.health.onOwnFault();
  }

  /** True when somebody answered us lately. */
  isProven(now: number): boolean {
    return Math.max(this.#provenAtMs, this.#portProbedAtMs) >= this.#latelyMs(now);
  }

  /**
   * True when somebody answered us lately, and since a suspicion began where that is old. Against a
   * closed port it is enough that the network brings us answers.
   */
  isProvenSince(startedAtMs: number, isPortClosed: boolean, now: number): boolean {
    const sinceMs = Math.max(this.#latelyMs(now), Math.min(startedAtMs, now - 1));
    if (this.#provenAtMs >= sinceMs) return true;
    return isPortClosed && this.#portProbedAtMs >= sinceMs;
  }

  /** True when we had no ack for so long that the fault must be ours. We then stop listing the others. */
  isCutOff(unansweredMs: number, now: number): boolean {
    const { table, timing } = this.#context;
    if (table.liveCount - 1 <= FEW_OTHERS) return unansweredMs >= timing.maxSuspicionMs;
    // Heard at all, however rarely, is not cut off.
    return Math.min(unansweredMs, now - this.#heardAtMs) >= timing.isolationMs;
  }

  /** Probes a few members, linked ones first, at growing intervals. */
  askOthers(now: number): void {
    const { table, random, probe, timing } = this.#context;
    if (this.isProven(now)) this.#pauseMs = timing.probeTimeoutMs;
    if (now < this.#askAtMs) return;
    this.#askAtMs = now + this.#pauseMs;
    this.#pauseMs = Math.min(2 * this.#pauseMs, ISOLATION_PAUSE_MS);
    const candidates = this.answering();
    const others = Array.from(table.entries())
      .filter(({ address, record }) => record.status === "live" && address !== table.own.address)
      .map(({ address }) => address);
    for (let count = 0; count < ASKED_AT_ONCE; count += 1) {
      const from = candidates.length > 0 ? candidates : others;
      const [address] = from.splice(randomIndex(from.length, random), 1);
      if (address !== undefined) probe(address, now);
    }
  }

  /** Members to whom we have links, and whom we do not suspect. */
  answering(): string[] {
    const { table, links } = this.#context;
    return links.readyAddresses().filter((address) => table.get(address)?.isSuspected !== true);
  }

  #latelyMs(now: number): number {
    return now - 2 * this.#context.timing.pingPeriodMs;
  }
}
