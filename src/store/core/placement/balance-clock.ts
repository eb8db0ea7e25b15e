// Decides when holders and copies may move purely to balance the load.

import type { Site } from "../model/site.js";
import type { Situation } from "./plan.js";
import { FEW_HOLDERS } from "./sites.js";

/**
 * How long the holders must be stable before copies are rebalanced. Without this delay, each step of a deploy would
 * undo the previous balance and transfer the store again.
 */
export const QUIET_MS = 60_000;
/** The maximum delay before rebalancing. Without it, constantly changing holders would never be balanced. */
const LONGEST_WAIT_MS = 300_000;
/**
 * How long rebalancing pauses after a silent member answers again. Without the pause, a member that keeps going silent
 * would get shards back immediately, and their calls would stall again.
 */
const AFTER_SILENCE_MS = 5_000;
/**
 * How long rebalancing pauses after a holder joins, leaves or changes state in a store with many holders. Every move is
 * announced to every member, so without the pause a large deploy would cost far more frames.
 */
const SETTLING_MS = 10_000;

/** Schedules the rebalancing of one store. */
export class BalanceClock {
  #holders = "";
  #changedAtMs = 0;
  #firstChangedAtMs = Infinity;
  #pausedUntilMs = 0;
  #silent: ReadonlySet<string> = new Set();
  #hasOutgoing = false;

  get #dueAtMs(): number {
    return Math.min(this.#changedAtMs + QUIET_MS, this.#firstChangedAtMs + LONGEST_WAIT_MS);
  }

  /** Returns what may be rebalanced now. With `isEager`, copies may move without waiting for `QUIET_MS`. */
  scopeAt(now: number, isEager: boolean): Situation["balances"] {
    if (now >= this.#firstChangedAtMs + LONGEST_WAIT_MS) return "copies";
    if (now < this.#pausedUntilMs) return "nothing";
    if (isEager) return "copies";
    // Do not rebalance copies while a deploy may be about to kill the older holders. Only half of the copies could move
    // then, and the next rebalancing would move them again.
    return now >= this.#dueAtMs && !this.#hasOutgoing ? "copies" : "holders";
  }

  nextChangeAfter(now: number): number {
    return Math.min(...[this.#pausedUntilMs, this.#dueAtMs].filter((atMs) => atMs > now));
  }

  /**
   * Records the current holders, and postpones rebalancing if they have changed. It also counts as a change when a
   * holder stops being new (`isOnProbation`), because more copies may move then.
   */
  onSites(sites: readonly Site[], now: number): void {
    const silent = new Set(
      sites.flatMap((site) => (site.isSilent ? site.address : site.unreachable)),
    );
    // Pause rebalancing when a silent member answers again. That member was only slow, which indicates overload.
    if (sites.some(({ address }) => this.#silent.has(address) && !silent.has(address)))
      this.#pausedUntilMs = Math.max(this.#pausedUntilMs, now + AFTER_SILENCE_MS);
    this.#silent = silent;
    this.#hasOutgoing = sites.some(({ isOutgoing }) => isOutgoing);
    const holders = sites
      .map(({ address, status, isOnProbation }) => `${address} ${status} ${isOnProbation}`)
      .sort()
      .join();
    if (holders === this.#holders) return;
    const settlingMs = sites.length > FEW_HOLDERS ? SETTLING_MS : 0;
    this.#holders = holders;
    this.#changedAtMs = now;
    this.#firstChangedAtMs = Math.min(this.#firstChangedAtMs, now);
    this.#pausedUntilMs = Math.max(this.#pausedUntilMs, now + settlingMs);
  }

  onBalanced(): void {
    this.#firstChangedAtMs = Infinity;
  }
}
