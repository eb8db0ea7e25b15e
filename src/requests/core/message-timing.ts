// Timeouts and intervals for requests and questions.

/** The default timeout of a request, and the maximum that a caller may set. */
export const REQUEST_TIMEOUT_MS = 10_000;
export const MAX_REQUEST_TIMEOUT_MS = 3_600_000;
/**
 * How long an answer is cached, in case the link to the requester broke before the answer arrived. An acknowledgement
 * or an earlier deadline shortens this time.
 */
export const ANSWER_KEPT_MS = 60_000;
/** How long after a request's deadline a delayed duplicate of it may still arrive over a bad connection. */
export const LATE_COPY_MS = 10_000;
/**
 * How long a relay buffers the answers to a question (a request to many members), so that it can return several answers
 * in one frame.
 */
export const ANSWERS_FLUSH_MS = 5;
/** The interval between sweeps for expired requests. */
export const SWEEP_MS = 1_000;
