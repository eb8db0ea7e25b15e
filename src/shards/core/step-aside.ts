// Decides when a member whose application keeps failing "steps aside", which lets other candidates take its work for a
// while.

import { Relapses } from "../../base/core/throttling/relapses.js";

/** How long failures must persist before the member steps aside, so that a brief error moves no shards. */
const FAILING_MS = 3_000;
const FIRST_ASIDE_MS = 30_000;
const MAX_ASIDE_MS = 600_000;

/** Tracks this member's failures in one group. */
export class StepAside {
  /** The time until which the member steps aside. */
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
   * Starts stepping aside. The period doubles with each relapse, because each return of the member may interrupt the
   * work again.
   */
  begin(now: number, firstMs = FIRST_ASIDE_MS): void {
    if (now < this.untilMs) return;
    this.#relapses.onFault(now - this.untilMs, firstMs);
    this.untilMs = now + this.#relapses.pauseMs;
    this.#failingSinceMs.clear();
  }
}
