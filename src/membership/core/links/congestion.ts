// Keeps healthy members from keeping an overloaded machine overloaded. A missed ack causes dials, and a dial costs its
// target as much as many frames.
//
// Only answers show congestion, so a member that has crashed, vanished or paused is never taken for it. After a pause
// a member answers late once, and its next ack clears it.

import { setLatest } from "../../../base/core/latest-entries.js";
import { LATE_ACK_MS } from "../../../base/core/native-timing.js";
import { backoffMs } from "../../../base/core/random.js";
import type { BackoffRange } from "../../../base/core/shared-timing.js";
import type { LinkState } from "./link-table.js";
import type { ModuleContext } from "./module.js";

/** One slow member says nothing about the others. */
const SLOW_MEMBERS = 2;
const PATIENCE_FACTOR = 6;
/** The limit on open dials after a short delay, and its duration. Without it, dials pile up before a congestion shows. */
const STRAINED_DIALS = 4;
const STRAINED_MS = 10_000;
/** The pause before a second dial beside an overdue one, by the number of dials that are overdue. */
const OVERDUE_BACKOFF: BackoffRange = { baseMs: 5_000, maxMs: 60_000 };

/** The latest answer of a slow member. */
interface SlowAnswer {
  atMs: number;
  readonly tookMs: number;
  /** The member has been slow ever since it was held as failed. */
  readonly isReturning: boolean;
}

/** What one peer sees of congestion, and the dials that it may make. */
export class Congestion {
  readonly #context: ModuleContext<"table" | "links" | "peerStatistics">;
  /** The dials that wait for their hello. */
  readonly #opening = new Set<LinkState>();
  /** Those that the target's kernel has accepted, and whose time is up. */
  readonly #overdue = new Set<LinkState>();
  /** The latest answer of each slow member, oldest first. */
  readonly #slow = new Map<string, SlowAnswer>();
  /** When an answer last came late, but within a link timeout. */
  #shortDelayAtMs = Number.NEGATIVE_INFINITY;
  /** Short delays expire with the latest long one, or distant members would prolong a congestion for ever. */
  #longDelayAtMs = Number.NEGATIVE_INFINITY;
  /** After a stall, our own machine may be the overloaded one, until an ack comes promptly. */
  #waryUntilMs = Number.NEGATIVE_INFINITY;
  #catchesUpUntilMs = Number.NEGATIVE_INFINITY;

  constructor(context: ModuleContext<"table" | "links" | "peerStatistics">) {
    this.#context = context;
  }

  /** The members that answer slowly, the latest last. */
  get slowMembers(): string[] {
    return [...this.#slow.keys()];
  }

  /** When an answer last came late. */
  get lateAtMs(): number {
    return Math.max(this.#shortDelayAtMs, this.#longDelayAtMs);
  }

  isSlow(address: string): boolean {
    return this.#slow.has(address);
  }

  get isSeen(): boolean {
    if (this.#slow.size < SLOW_MEMBERS) return false;
    // A peer that has failed without a stall has a bad line, which patience would hide.
    return !this.#context.table.isDeclaredFailed || Number.isFinite(this.#waryUntilMs);
  }

  /** How long a silent member may merely be slow. One that has shown no sign of overload gets no patience. */
  patienceWith(address: string): number {
    // One that returns slowly needs patience even alone, or its backlog would fail it again.
    const isOverloaded = this.isSeen
      ? this.isSlow(address) || this.#hasJustRefuted(address)
      : this.#slow.get(address)?.isReturning;
    return isOverloaded ? this.#patienceMs : 0;
  }

  /** Such a member has been slow to answer others, if not yet us. */
  #hasJustRefuted(address: string): boolean {
    const { table, peerStatistics } = this.#context;
    const incarnation = table.get(address)?.record.incarnation ?? 0;
    const { changedAtMs } = peerStatistics.of(address);
    return incarnation > 0 && this.#longDelayAtMs - changedAtMs < LATE_ACK_MS;
  }

  /** It grows with the delays, so a mild congestion holds up no failover. */
  get #patienceMs(): number {
    const tookMs = Math.max(...Array.from(this.#slow.values(), (answer) => answer.tookMs));
    return Math.min(PATIENCE_FACTOR * tookMs, LATE_ACK_MS);
  }

  /** True just after a long stall, while this peer reads frames that are seconds old. */
  isCatchingUp(now: number): boolean {
    return now < this.#catchesUpUntilMs;
  }

  /** For the peer's health. */
  get warnings(): string[] {
    if (!this.isSeen) return [];
    const late = this.slowMembers.slice(-SLOW_MEMBERS).join(" and ");
    return [
      `this peer sees congestion, because ${late} answer late, so it dials less and waits longer for them: check the CPU load of their machines and of this one`,
    ];
  }

  /** `now` if the address may be dialled, and otherwise the time to ask again. */
  dialAtMs(address: string, now: number): number {
    const { table, links, timing } = this.#context;
    const againAtMs = now + timing.probeTimeoutMs;
    // A dial that outlasts our patience probably leads to a paused member, and must not hold up the others.
    const sinceMs = now - (this.isSeen ? this.#patienceMs : LATE_ACK_MS);
    const isSparing = this.isSeen || now < this.#waryUntilMs;
    if (isSparing && this.#dialsSince(sinceMs) > 0) return againAtMs;
    const isStrained = now - this.#shortDelayAtMs < STRAINED_MS;
    if (isStrained && this.#dialsSince(sinceMs) >= STRAINED_DIALS) return againAtMs;
    const dials = links.allTo(address).filter((link) => this.#opening.has(link));
    if (dials.some((link) => !this.#overdue.has(link))) return againAtMs;
    const latest = dials.at(-1);
    if (latest === undefined) return now;
    // All watchers of a failed member dial it, and it has about as many as we do.
    const ofOthers = table.live(address) === undefined ? table.neighbours().size : 0;
    const pauseMs = backoffMs(this.#overdue.size + ofOthers, OVERDUE_BACKOFF);
    return now < latest.openedAtMs + pauseMs ? againAtMs : now;
  }

  #dialsSince(sinceMs: number): number {
    return [...this.#opening].filter(({ openedAtMs }) => openedAtMs > sinceMs).length;
  }

  onDial(link: LinkState): void {
    this.#opening.add(link);
  }

  onOverdue(link: LinkState): void {
    this.#overdue.add(link);
  }

  /** The link has its hello, or has ended. */
  onDialEnded(link: LinkState): void {
    this.#opening.delete(link);
    this.#overdue.delete(link);
  }

  /** A member has answered a probe or a dial. Short delays begin no congestion, because packet loss causes them too. */
  onAnswer(address: string, tookMs: number, now: number): void {
    const { table, timing, limits } = this.#context;
    if (tookMs <= timing.probeTimeoutMs) {
      this.#waryUntilMs = Number.NEGATIVE_INFINITY;
      // One by one: if all peers resumed their dials at once, the overload would return.
      this.#slow.delete(address);
      return;
    }
    const isLong = tookMs >= timing.linkTimeoutMs;
    if (isLong) this.#longDelayAtMs = now;
    else this.#shortDelayAtMs = now;
    if (!isLong && !this.isSeen) return;
    const isReturning =
      this.#slow.get(address)?.isReturning || table.get(address)?.record.status === "failed";
    const answer = { atMs: this.#longDelayAtMs, tookMs, isReturning };
    setLatest(this.#slow, address, answer, limits.maxLinks);
  }

  /** A peer that stalls hears of nothing meanwhile. */
  onStall(durationMs: number, now: number): void {
    const { probeTimeoutMs, linkTimeoutMs } = this.#context.timing;
    this.#longDelayAtMs += durationMs;
    for (const answer of this.#slow.values()) answer.atMs += durationMs;
    if (durationMs > probeTimeoutMs) this.#waryUntilMs = now + LATE_ACK_MS;
    if (durationMs >= linkTimeoutMs) this.#catchesUpUntilMs = now + probeTimeoutMs;
  }

  /** Forgets old answers, and the members that have no link on which to show that they are prompt again. */
  prune(now: number): void {
    for (const [address, { atMs, tookMs }] of this.#slow) {
      const isLinked = this.#context.links.to(address) !== undefined;
      // Its next answer may take as long as the last.
      const dueAtMs = atMs + Math.min(tookMs, LATE_ACK_MS);
      if (!isLinked || now - dueAtMs > LATE_ACK_MS) this.#slow.delete(address);
    }
  }
}
