// Decides when a member whose application keeps failing "steps aside": it temporarily lets other members take its
// shards and singletons.

import { Relapses } from "../../base/core/throttling/relapses.js";

/**
 * How long failures must persist before this member yields its shards to other members, so that a brief error moves no
 * shards.
 */
const FAILING_MS = 3_000;
const FIRST_ASIDE_MS = 30_000;
const MAX_ASIDE_MS = 600_000;

/**
 * Tracks this member's failures in one group of shards, and decides for how long it yields the shards to other members.
 */
export class StepAside {
  /** The time until which this member lets other members take its shards. */
  untilMs = Number.NEGATIVE_INFINITY;
  readonly #relapses = new Relapses({ baseMs: FIRST_ASIDE_MS, maxMs: MAX_ASIDE_MS });
  /** For each shard, when the first of its consecutive failed attempts began. */
  readonly #failingSinceMs = new Map<number, number>();

  onFailure(shard: number, startedAtMs: number, now: number): void {
    if (now < this.untilMs) return;
    const sinceMs = this.#failingSinceMs.get(shard);
    if (sinceMs === undefined) this.#failingSinceMs.set(shard, startedAtMs);
    else if (now - sinceMs >= FAILING_MS) this.begin(now);
  }

  onSuccess(shard: number): void {
    this.#failingSinceMs.delete(shard);
  }

  /**
   * Starts a period in which this member lets other members take its shards. The period doubles each time that the
   * failures recur, because each attempt to take the shards back may interrupt their work again.
   */
  begin(now: number, firstMs = FIRST_ASIDE_MS): void {
    if (now < this.untilMs) return;
    this.#relapses.onFault(now - this.untilMs, firstMs);
    this.untilMs = now + this.#relapses.pauseMs;
    this.#failingSinceMs.clear();
  }
}
