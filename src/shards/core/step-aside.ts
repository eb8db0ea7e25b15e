// Decides when a member whose application keeps failing lets other candidates take its work.

import { Relapses } from "../../base/core/relapses.js";

/** Failures must last this long, so that a short fault moves nothing. */
const FAILING_MS = 3_000;
const FIRST_ASIDE_MS = 30_000;
const MAX_ASIDE_MS = 600_000;

/** The failures of one group at this member. */
export class StepAside {
  /** Until when the member counts as broken. */
  untilMs = Number.NEGATIVE_INFINITY;
  readonly #relapses = new Relapses({ baseMs: FIRST_ASIDE_MS, maxMs: MAX_ASIDE_MS });
  /** By shard: when the first of its consecutive failed attempts began. */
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

  /** The time aside doubles, because each return may interrupt the work again. */
  begin(now: number, firstMs = FIRST_ASIDE_MS): void {
    if (now < this.untilMs) return;
    this.#relapses.onFault(now - this.untilMs, firstMs);
    this.untilMs = now + this.#relapses.pauseMs;
    this.#failingSinceMs.clear();
  }
}
