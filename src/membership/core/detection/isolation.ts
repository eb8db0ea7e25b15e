// Decides whether silence means that this peer is isolated, and not that the other members are dead. Only a peer that
// receives answers may declare a silent member failed. A peer without answers probes a few members to test its
// connectivity, and waits far longer. Only the answers of witnesses count.

import { backoffMs, type Random, randomIndex } from "../../../base/core/random.js";
import type { NativeTiming } from "../../../base/core/timing/native-timing.js";
import { ISOLATION_PAUSE_MS } from "../../../base/core/timing/native-timing.js";
import type { LinkTable } from "../links/link-table.js";
import type { MembershipTable } from "../table/membership-table.js";
import type { LocalHealth } from "./local-health.js";

/**
 * A peer that gets no acks normally waits for a long timeout, because it may itself be isolated. It skips that wait if
 * there are at most this many other members, since all of them may really have failed.
 */
const FEW_OTHERS = 2;
/** The number of members that a peer probes at once to test whether it is isolated. */
const ASKED_AT_ONCE = 3;
/** Each member is probed about every two ping periods, so this many periods without a frame are no coincidence. */
const DEAF_PERIODS = 3;

export interface IsolationContext {
  readonly table: MembershipTable;
  readonly health: LocalHealth;
  readonly timing: NativeTiming;
  readonly random: Random;
  readonly links: LinkTable;
  /** Sends a probe that only checks liveness. */
  probe(address: string, now: number): void;
}

/** Tracks the evidence of whether this peer's own network connection works. */
export class Isolation {
  /**
   * When this peer last had evidence that its own process or network was at fault: an ack arrived late, or another
   * watcher reached a member that we suspected.
   */
  faultAtMs = Number.NEGATIVE_INFINITY;
  readonly #context: IsolationContext;
  /**
   * The send time of our latest request that was answered in time. It proves that our connection worked at that time.
   */
  #provenAtMs = Number.NEGATIVE_INFINITY;
  /**
   * When a member's port last accepted or refused one of our plain dials (port probes). Either result proves that our
   * network works, but not that frames get through.
   */
  #portProbedAtMs = Number.NEGATIVE_INFINITY;
  #heardAtMs = Number.NEGATIVE_INFINITY;
  #askAtMs = Number.NEGATIVE_INFINITY;
  #attempts = 0;
  /** The ping periods that have ended since the last frame. A stall of this process adds only one. */
  #silentPeriods = 0;

  constructor(context: IsolationContext) {
    this.#context = context;
  }

  /**
   * Records that a request that we sent at `sentAtMs` was answered in time, which proves that our network worked then.
   */
  onTimely(address: string, sentAtMs: number): void {
    if (!this.#context.table.isWitness(address)) return;
    this.#provenAtMs = Math.max(this.#provenAtMs, sentAtMs);
  }

  /**
   * Records that a plain dial to a member's port was accepted or refused. In both cases the network delivered a
   * response.
   */
  onPortAnswered(now: number): void {
    this.#portProbedAtMs = now;
  }

  /** Records that a frame arrived. Returns true if no frame had arrived for the last two ping periods. */
  onHeard(address: string | undefined, now: number): boolean {
    if (!this.#context.table.isWitness(address)) return false;
    const wasDeaf = this.#heardAtMs < this.#recentSinceMs(now);
    this.#heardAtMs = now;
    this.#silentPeriods = 0;
    return wasDeaf;
  }

  onPeriod(): void {
    this.#silentPeriods += 1;
  }

  /** Whether no frame has arrived for a few ping periods. */
  get isDeaf(): boolean {
    return this.#silentPeriods >= DEAF_PERIODS;
  }

  onOwnFault(now: number): void {
    this.faultAtMs = now;
    this.#context.health.onOwnFault();
  }

  /**
   * Whether our network is known to work: within the last two ping periods, one of our requests was answered in time,
   * or a dial to a member's port was accepted or refused.
   */
  isProven(now: number): boolean {
    return Math.max(this.#provenAtMs, this.#portProbedAtMs) >= this.#recentSinceMs(now);
  }

  /**
   * Whether our network is known to have worked since a suspicion began at `startedAtMs`. That is the case if a recent
   * request, sent after that time, was answered in time. If the suspected member's port is closed (`isPortClosed`), a
   * recent dial that any member's port accepted or refused also counts.
   */
  isProvenSince(startedAtMs: number, isPortClosed: boolean, now: number): boolean {
    const sinceMs = Math.max(this.#recentSinceMs(now), Math.min(startedAtMs, now - 1));
    if (this.#provenAtMs >= sinceMs) return true;
    return isPortClosed && this.#portProbedAtMs >= sinceMs;
  }

  /**
   * Whether this peer should conclude that it is itself cut off from the network, after `unansweredMs` without any ack.
   * The failure detector then marks the other members as unreachable.
   */
  isCutOff(unansweredMs: number, now: number): boolean {
    const { table, timing } = this.#context;
    if (table.witnessCount <= FEW_OTHERS) return unansweredMs >= timing.maxSuspicionMs;
    // A peer that receives any frames, however rarely, is not isolated.
    return unansweredMs >= timing.isolationMs && this.hearsNobody(now);
  }

  /**
   * Whether no frame has arrived for `isolationMs`. All members then count as unreachable, even those that we have not
   * probed.
   */
  hearsNobody(now: number): boolean {
    return now - this.#heardAtMs >= this.#context.timing.isolationMs;
  }

  /**
   * Probes a few random members to test our connectivity, preferring linked members. Repeated calls are throttled with
   * a backoff.
   */
  probeOthers(now: number): void {
    const { table, random, probe, timing } = this.#context;
    if (this.isProven(now)) this.#attempts = 0;
    if (now < this.#askAtMs) return;
    const range = { baseMs: timing.probeTimeoutMs, maxMs: ISOLATION_PAUSE_MS };
    this.#attempts += 1;
    this.#askAtMs = now + backoffMs(this.#attempts, range);
    const candidates = this.answering();
    const others = Array.from(table.entries())
      .filter(({ address, record }) => record.status === "live" && address !== table.own.address)
      .map(({ address }) => address)
      .filter((address) => table.isWitness(address));
    for (let count = 0; count < ASKED_AT_ONCE; count += 1) {
      const from = candidates.length > 0 ? candidates : others;
      const [address] = from.splice(randomIndex(from.length, random), 1);
      if (address !== undefined) probe(address, now);
    }
  }

  /** Returns the witnesses that we have a link to and do not suspect. */
  answering(): string[] {
    const { table, links } = this.#context;
    return links
      .readyAddresses()
      .filter((address) => table.isWitness(address) && table.get(address)?.isSuspected !== true);
  }

  #recentSinceMs(now: number): number {
    return now - 2 * this.#context.timing.pingPeriodMs;
  }
}
