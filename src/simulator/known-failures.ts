// Ways in which random runs are known to fail, each with its reason: such runs are named, and do not
// count as failed. This list must only shrink: a test has a run that fails for each of its entries, and
// no entry may stay whose run no longer does.

import type { Violation } from "./checkers/violation.js";
import type { PlannedKind } from "./fault-plan.js";
import type { RunShape } from "./run-shape.js";

/** What a run was, and what was broken in it. */
export interface FailedRun {
  readonly shape: RunShape;
  readonly fired: readonly PlannedKind[];
}

/** A way in which runs are known to fail. */
export interface KnownFailure {
  readonly name: string;
  /** What is wrong, for people. */
  readonly why: string;
  /** A run that fails in this way. */
  readonly seed: number;
  covers(violation: Violation, run: FailedRun): boolean;
}

/** All that is known. */
export const KNOWN_FAILURES: readonly KnownFailure[] = [];

/** The known failure that a violation is an instance of; undefined for a new one. */
export function knownFailureOf(violation: Violation, run: FailedRun): KnownFailure | undefined {
  return KNOWN_FAILURES.find((known) => known.covers(violation, run));
}
