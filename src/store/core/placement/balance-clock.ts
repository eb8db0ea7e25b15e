// Says when copies may move to even out the load. In a deploy, each step would undo the balance of the one before.

import type { Site } from "./risks.js";

const QUIET_MS = 60_000;
const LONGEST_WAIT_MS = 300_000;

/** The time for the balance of one store. */
export class BalanceClock {
  #holders = "";
  #changedAtMs = 0;
  #firstChangedAtMs = Infinity;

  get dueAtMs(): number {
    return Math.min(this.#changedAtMs + QUIET_MS, this.#firstChangedAtMs + LONGEST_WAIT_MS);
  }

  /** The end of a probation counts as a change, because it frees copies to move. */
  onSites(sites: readonly Site[], now: number): void {
    const holders = sites
      .map(({ address, status, isOnProbation }) => `${address} ${status} ${isOnProbation}`)
      .sort()
      .join();
    if (holders === this.#holders) return;
    this.#holders = holders;
    this.#changedAtMs = now;
    this.#firstChangedAtMs = Math.min(this.#firstChangedAtMs, now);
  }

  onBalanced(): void {
    this.#firstChangedAtMs = Infinity;
  }
}
