// The durations of callers' evidence; docs/ROUTING.md explains them.

/** A caller forgets its calls to a member so long after the last one. */
export const OUTCOME_KEPT_MS = 10_000;
/** A caller changes its reports at most so often: each change goes to everyone. */
export const REPORT_PERIOD_MS = 200;
/** A router lets one call through to a degraded member so often. */
export const TRIAL_PERIOD_MS = 400;
