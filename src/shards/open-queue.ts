// Limits how many shards of one group open concurrently, so that the opens do not time out while they queue for a small
// database pool.

import type { Clock } from "../base/time/clock.js";
import { AdaptiveConcurrency } from "./core/pace.js";

const FIRST_PACE = 64;

/** Runs the application's `open` calls up to an adaptive concurrency limit, and queues the rest. */
export class OpenQueue {
  readonly #clock: Pick<Clock, "now">;
  readonly #pace: AdaptiveConcurrency;
  readonly #waiting = new Map<number, () => void>();
  /** The queued shards that a request is waiting for. */
  readonly #urgent = new Set<number>();

  constructor(clock: Pick<Clock, "now">, timeoutMs: number) {
    this.#clock = clock;
    this.#pace = new AdaptiveConcurrency(timeoutMs, FIRST_PACE);
  }

  async run(shard: number, open: () => Promise<void>): Promise<void> {
    if (this.#pace.hasRoom) this.#pace.running += 1;
    else await new Promise<void>((start) => this.#waiting.set(shard, start));
    const startedAtMs = this.#clock.now();
    try {
      await open();
    } finally {
      this.#pace.running -= 1;
      this.#pace.learn(this.#clock.now() - startedAtMs);
      this.#startNext();
    }
  }

  hurry(shard: number): void {
    if (this.#waiting.has(shard)) this.#urgent.add(shard);
    this.#startNext();
  }

  /**
   * Starts queued `open` calls. The concurrency limit is doubled for shards that a request is waiting for. Otherwise a
   * running `open` that itself waits for such a shard could block it.
   */
  #startNext(): void {
    const pace = this.#pace;
    for (const shard of this.#urgent) {
      if (pace.running >= 2 * pace.size) return;
      this.#start(shard);
    }
    for (const shard of this.#waiting.keys()) {
      if (!pace.hasRoom) return;
      this.#start(shard);
    }
  }

  #start(shard: number): void {
    this.#pace.running += 1;
    this.#waiting.get(shard)?.();
    this.#waiting.delete(shard);
    this.#urgent.delete(shard);
  }
}
