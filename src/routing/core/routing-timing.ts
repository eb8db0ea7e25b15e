// The timing of call reports. docs/guides/routing.md explains it.

/** How long a caller remembers the outcomes of its calls to a member, counted from the last call. */
export const OUTCOME_KEPT_MS = 10_000;
/** The minimum interval between changes of a caller's reports, since each change goes to every member. */
export const REPORT_PERIOD_MS = 200;
/** The interval between a router's trial calls to a degraded member. */
export const TRIAL_PERIOD_MS = 400;
