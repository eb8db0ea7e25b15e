// The one budget for dials into an overload. A dial costs its target as much as many frames, and a missed ack causes
// dials, so without it healthy members would keep an overloaded machine overloaded.
//
// A dial is overdue if its target's kernel has accepted it and no hello has come in time. A crashed or vanished member
// accepts nothing, so it is never taken for congestion.

import { setLatest } from "../../../base/core/latest-entries.js";
import {
  CONGESTED_PAUSE_MS,
  CONGESTION_MEMORY_MS,
  CONGESTION_TAIL_MS,
  HELLO_GRACE_MS,
} from "../../../base/core/native-timing.js";
import { RateLimit } from "../../../base/core/rate-limit.js";
import type { LinkState } from "./link-table.js";
import type { ModuleContext } from "./module.js";

/** One slow member says nothing about the others. */
const SLOW_MEMBERS = 2;
const PATIENCE_FACTOR = 3;
const DIALS_AT_ONCE = 2;
/** Each overdue dial lengthens the pause after the next one, up to this factor. Dials slow down, but never stop. */
const MAX_COST = 6;

/** What one peer sees of congestion, and the dials that it may make meanwhile. */
export class Congestion {
  readonly #context: ModuleContext<"table">;
  readonly #budget = new RateLimit(1_000 / CONGESTED_PAUSE_MS, 0, DIALS_AT_ONCE);
  readonly #charged = new Map<LinkState, number>();
  readonly #overdue = new Set<LinkState>();
  /** The latest members that answered late, oldest first. */
  readonly #late = new Map<string, { atMs: number; readonly tookMs: number }>();
  #tailEndMs = Number.NEGATIVE_INFINITY;

  constructor(context: ModuleContext<"table">) {
    this.#context = context;
  }

  /** True while several members have greeted late. They were slow, and not stopped. */
  isProven(now: number): boolean {
    if (this.#late.size < SLOW_MEMBERS) return false;
    return [...this.#late.values()].every(({ atMs }) => now - atMs < CONGESTION_MEMORY_MS);
  }

  /** How long a silent member may merely be slow. It grows with the delays, so a mild congestion holds up no failover. */
  patienceMs(now: number): number {
    if (!this.isProven(now)) return 0;
    const tookMs = Math.max(...Array.from(this.#late.values(), (late) => late.tookMs));
    const patienceMs = Math.min(PATIENCE_FACTOR * tookMs, HELLO_GRACE_MS);
    return Math.max(patienceMs, this.#context.timing.maxSuspicionMs);
  }

  /** Also true while several listed members have yet to greet. Paused ones are soon unlisted. */
  isSeen(now: number): boolean {
    if (this.isProven(now)) return true;
    if (this.#overdue.size < SLOW_MEMBERS) return false;
    const listed = this.#overdueAddresses().filter((each) => this.#context.table.live(each));
    return listed.length >= SLOW_MEMBERS;
  }

  /** For the peer's health. */
  warnings(now: number): string[] {
    if (!this.isProven(now)) return [];
    const late = [...this.#late.keys()].join(" and ");
    return [
      `this peer sees congestion, because ${late} answer late, so it dials less and waits longer for silent members: check the CPU load of their machines and of this one`,
    ];
  }

  /** When the address may be dialled; `now` if at once. */
  dialAtMs(address: string, now: number): number {
    if (this.isSeen(now) && this.#overdueAddresses().includes(address))
      return now + CONGESTED_PAUSE_MS;
    return this.#isCharged(address, now) ? this.#budget.nextAtMs(now) : now;
  }

  onDial(link: LinkState, now: number): void {
    if (!this.#isCharged(link.address ?? "", now)) return;
    const cost = this.isSeen(now) ? Math.min(1 + this.#overdue.size, MAX_COST) : 1;
    if (this.#budget.take(now, cost)) this.#charged.set(link, cost);
  }

  onOverdue(link: LinkState): void {
    this.#overdue.add(link);
    this.#charged.delete(link);
  }

  onGreeted(link: LinkState, now: number): void {
    if (this.#overdue.has(link)) {
      this.#noteLate(link.address ?? "", link.openedAtMs, now);
      if (this.isProven(now)) this.#tailEndMs = now + CONGESTION_TAIL_MS;
    }
    this.onEnded(link);
  }

  /** A backlog that is too short for overdue dials still causes suspicions, which would keep it from draining. */
  onLateAck(address: string, sentAtMs: number, now: number): void {
    if (now < this.#tailEndMs) this.#noteLate(address, sentAtMs, now);
  }

  /** A dial that was never overdue has added to no backlog, and is refunded. */
  onEnded(link: LinkState): void {
    this.#overdue.delete(link);
    this.#budget.giveBack(this.#charged.get(link) ?? 0);
    this.#charged.delete(link);
  }

  /** A peer that stalls is part of the backlog, and hears of nothing meanwhile. */
  delayBy(durationMs: number): void {
    for (const late of this.#late.values()) late.atMs += durationMs;
  }

  #noteLate(address: string, askedAtMs: number, now: number): void {
    setLatest(this.#late, address, { atMs: now, tookMs: now - askedAtMs }, SLOW_MEMBERS);
  }

  #isCharged(address: string, now: number): boolean {
    return this.isSeen(now) || this.#overdueAddresses().includes(address);
  }

  #overdueAddresses(): string[] {
    return [...new Set(Array.from(this.#overdue, ({ address = "" }) => address))];
  }
}
