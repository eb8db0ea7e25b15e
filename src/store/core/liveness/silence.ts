// Detects members that owe this member an answer but send nothing. The wait is counted in timer ticks instead of
// elapsed time, so that a stall of this process does not make other members look silent.

import type { ReadyLinks } from "../../../mesh/core/ready-links.js";
import type { Timers } from "../model/timers.js";
import type { Patience } from "./patience.js";

export const TICKS_UNTIL_SILENT = 10;
/**
 * Thresholds for an unresponsive member, in timer ticks. After `untilPing` ticks without an answer, the member is
 * pinged. After `untilDoubt` ticks without a pong, it is reported in the registry as possibly blocked.
 */
export const TICKS = { untilPing: 2, untilDoubt: 5 };

/** A component of the store that waits for answers from other members. */
export interface Waiter {
  /** Called at each tick. Returns the members from which this waiter expects an answer. */
  onTick(now: number): Iterable<string>;
  /**
   * Whether this part of the store still needs to know if the member is silent. If so, a silent member stays marked as
   * silent even when no answer is expected from it any more.
   */
  hasUseFor?(address: string): boolean;
  /** Called when a member becomes silent, or stops being silent. */
  onMemberChanged?(address: string): void;
}

/** Tracks the members from which one store expects an answer. */
export class Silence {
  readonly tickMs: number;
  /** The number of ticks so far. The timer runs only while something waits. */
  tickCount = 0;
  readonly #links: ReadyLinks;
  readonly #timers: Timers;
  readonly #patience: Patience;
  readonly #waiters: Waiter[] = [];
  /** For each awaited address, the number of ticks since a frame was last received from it. */
  readonly #ticks = new Map<string, number>();

  /**
   * Progress towards the next counted tick, from 0 to 1. Under overload, timeouts are lengthened by counting each timer
   * tick as only a fraction of a tick.
   */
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

  /**
   * Whether the member has sent nothing for at least `periods` times `silenceMs` while an answer was expected from it.
   */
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
    this.tickCount += 1;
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
