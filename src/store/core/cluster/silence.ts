// Notices the members that owe answers and send nothing. It counts ticks and not time, so that a stall of this
// process makes nobody silent.

import type { ReadyLinks } from "../../../mesh/core/ready-links.js";
import type { Timers } from "../model/timers.js";
import type { Patience } from "./patience.js";

export const TICKS_UNTIL_SILENT = 10;
/** A member owes an answer for this long before it is pinged, and a pong for this long before it is doubted. */
export const TICKS = { untilPing: 2, untilDoubt: 5 };

/** A part of the store that waits for other members. */
export interface Waiter {
  /** Returns the members that owe it an answer. */
  onTick(now: number): Iterable<string>;
  /** A silent member stays so while a waiter has a use for it, although its work has gone to others. */
  hasUseFor?(address: string): boolean;
  /** The member has fallen silent, or is no longer so. */
  onMemberChanged?(address: string): void;
}

/** The members that one store waits for. */
export class Silence {
  readonly tickMs: number;
  readonly #links: ReadyLinks;
  readonly #timers: Timers;
  readonly #patience: Patience;
  readonly #waiters: Waiter[] = [];
  /** By address: the ticks since the member was last heard. */
  readonly #ticks = new Map<string, number>();

  /** Under a stretched patience, several ticks count as one. */
  #tickPart = 0;

  constructor(links: ReadyLinks, timers: Timers, silenceMs: number, patience: Patience) {
    this.#patience = patience;
    this.tickMs = silenceMs / TICKS_UNTIL_SILENT;
    this.#links = links;
    this.#timers = timers;
    timers.on("tick", (now, dueAtMs) => {
      patience.onTick(dueAtMs, now);
      this.#tick(now);
    });
  }

  add(waiter: Waiter): void {
    this.#waiters.push(waiter);
  }

  scheduleTick(now: number): void {
    this.#timers.setIfEarlier("tick", now + this.tickMs);
  }

  /** Whether the member has owed an answer for that many periods of `silenceMs`. */
  isSilent(address: string, periods = 1): boolean {
    return (this.#ticks.get(address) ?? 0) >= periods * TICKS_UNTIL_SILENT;
  }

  onHeard(address: string): void {
    const ticks = this.#ticks.get(address);
    if (ticks !== undefined) this.#end(address, ticks);
  }

  #end(address: string, ticks: number): void {
    this.#ticks.delete(address);
    if (ticks >= TICKS.untilPing) this.#links.release(address);
    if (ticks >= TICKS_UNTIL_SILENT) this.#onChange(address);
  }

  #onChange(address: string): void {
    for (const waiter of this.#waiters) waiter.onMemberChanged?.(address);
  }

  #tick(now: number): void {
    const awaited = new Set(this.#waiters.flatMap((waiter) => [...waiter.onTick(now)]));
    const isUsed = (address: string): boolean =>
      this.#waiters.some((waiter) => waiter.hasUseFor?.(address));
    for (const [address, ticks] of this.#ticks) {
      if (!awaited.has(address) && !(this.isSilent(address) && isUsed(address)))
        this.#end(address, ticks);
    }
    this.#tickPart += 1 / this.#patience.factorAt(now);
    if (this.#tickPart < 1) return;
    this.#tickPart -= 1;
    for (const address of awaited) {
      const ticks = (this.#ticks.get(address) ?? 0) + 1;
      this.#ticks.set(address, ticks);
      if (ticks === TICKS.untilPing) {
        this.#links.want(address, now);
        this.#patience.watch(address, now);
      }
      if (ticks === TICKS_UNTIL_SILENT) this.#onChange(address);
    }
  }
}
