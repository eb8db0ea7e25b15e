// Timing constants for detecting degraded members. A member is degraded if its callers report that their calls to it
// fail. See docs/guides/requests.md#routing-grpc-and-http.

/** How long a caller remembers the outcomes of its calls to a member, counted from the last call. */
export const OUTCOME_KEPT_MS = 10_000;
/**
 * The minimum interval between two updates of the call outcomes that a peer publishes, since each update is sent to
 * every member.
 */
export const REPORT_PERIOD_MS = 200;
/**
 * The interval at which a load balancer sends a trial call to a degraded member, to find out whether it has recovered.
 * After a successful call, the next trial need not wait.
 */
export const TRIAL_PERIOD_MS = 400;
