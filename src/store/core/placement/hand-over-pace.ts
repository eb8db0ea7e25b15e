// Splits a holder's hand-overs into batches. Each step of a hand-over handles all shards of its batch, and a call to one
// of them waits for all steps. So the size of a batch decides how long calls wait.

import type { Timers } from "../model/timers.js";

/** The last batch is larger rather than smaller, because few shards leave their holder a small memory budget. */
const BATCH_SHARDS = 8;
/** After this time the remaining shards go together, so that slow steps cannot use up a grace period. */
const PACED_MS = 1_000;

/** The address of each shard's next holder. */
type Successors = ReadonlyMap<number, string>;

/** Paces the hand-overs of one holder of one store. */
export class HandOverPace {
  readonly #timers: Timers;
  #pacedUntilMs = 0;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Returns the hand-overs to announce now. `due` has all that could begin or have not ended. */
  select(due: Successors, announced: Successors, now: number): Successors {
    if (announced.size === 0) this.#pacedUntilMs = now + PACED_MS;
    if (due.size < 2 * BATCH_SHARDS || now >= this.#pacedUntilMs) return due;
    this.#timers.setIfEarlier("hand-over", this.#pacedUntilMs);
    const running = new Map([...due].filter(([shard]) => announced.has(shard)));
    return running.size > 0 ? running : new Map([...due].slice(0, BATCH_SHARDS));
  }
}
