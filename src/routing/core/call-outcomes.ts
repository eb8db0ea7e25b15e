// Tracks the outcomes of this peer's own calls, by member.

import type { CallOutcome } from "../../membership/core/table/availability.js";
import { OUTCOME_KEPT_MS } from "./routing-timing.js";

/** Whether a member counts as failing is decided by this many of the latest calls to it. */
const COUNTED_CALLS = 5;

interface Calls {
  readonly outcomes: readonly CallOutcome[];
  readonly atMs: number;
}

export class CallOutcomes {
  readonly #calls = new Map<string, Calls>();

  /**
   * Records the outcome of one call to a member. Returns true if it is the first recent call, or if it changed the
   * majority outcome of the latest calls.
   */
  add(address: string, outcome: CallOutcome, now: number): boolean {
    const before = this.#recent(address, now);
    const outcomes = [...before.slice(1 - COUNTED_CALLS), outcome];
    this.#calls.set(address, { outcomes, atMs: now });
    return before.length === 0 || majorityOf(before) !== majorityOf(outcomes);
  }

  /** Discards the outcomes of a dead member, so that the next process at its address starts with no history. */
  forget(address: string): void {
    this.#calls.delete(address);
  }

  /** Yields each recently called member, with the majority outcome of the latest calls to it. */
  *results(now: number): Generator<readonly [string, CallOutcome]> {
    for (const address of this.#calls.keys()) {
      const outcomes = this.#recent(address, now);
      if (outcomes.length === 0) this.#calls.delete(address);
      else yield [address, majorityOf(outcomes)];
    }
  }

  #recent(address: string, now: number): readonly CallOutcome[] {
    const calls = this.#calls.get(address);
    return calls !== undefined && now - calls.atMs < OUTCOME_KEPT_MS ? calls.outcomes : [];
  }
}

/** Returns `failed` if more than half of the outcomes are failures, and `ok` otherwise. */
export function majorityOf(outcomes: readonly CallOutcome[]): CallOutcome {
  const failed = outcomes.filter((outcome) => outcome === "failed").length;
  return 2 * failed > outcomes.length ? "failed" : "ok";
}
