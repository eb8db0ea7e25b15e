// Statistics about this peer's calls to one store.

import type { HistogramFigures } from "../base/core/histogram.js";
import { Histogram } from "../base/core/histogram.js";
import type { Operation } from "./core/model/operation.js";
import { OPERATIONS } from "./core/model/operation.js";
import type { Answer } from "./core/model/store-frames.js";
import type { WaitReason } from "./core/model/wait-reason.js";
import { WAIT_REASONS } from "./core/model/wait-reason.js";

/** Why a call failed. Invalid input and errors thrown by a loader are application errors, and are not counted. */
export type FailureReason = `timeout-${WaitReason | "load"}` | "full" | "out-of-memory" | "split";

const FAILURE_REASONS: readonly FailureReason[] = [
  ...WAIT_REASONS.map((reason) => `timeout-${reason}` as const),
  "timeout-load",
  "full",
  "out-of-memory",
  "split",
];

/** Call statistics since the store was opened. */
export class CallFigures {
  hits = 0;
  misses = 0;
  writes = 0;
  /** The durations of answered and timed-out calls. A read served from this member's memory counts as 0. */
  readonly durations = new Histogram();
  /**
   * The number of failed calls for each reason. Every reason starts at zero instead of being absent, so that an alert
   * can detect its first increase.
   */
  readonly #failures = new Map(FAILURE_REASONS.map((reason) => [reason, 0]));

  get summary(): { failures: Record<string, number>; durations: HistogramFigures } {
    return { failures: Object.fromEntries(this.#failures), durations: this.durations.figures };
  }

  onAnswered({ name, isPeek }: Operation, { value }: Answer): void {
    if (isPeek) return;
    if (name === "get" && value === undefined) this.misses += 1;
    else if (name === "get") this.hits += 1;
    else if (OPERATIONS[name].isWrite) this.writes += 1;
  }

  onFailed(reason: FailureReason): void {
    this.#failures.set(reason, (this.#failures.get(reason) ?? 0) + 1);
  }
}
