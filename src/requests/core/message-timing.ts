// Timeouts and intervals for requests and questions.

/** The default and the maximum timeout of a question. */
export const REQUEST_TIMEOUT_MS = 10_000;
export const MAX_REQUEST_TIMEOUT_MS = 3_600_000;
/** How long an answer is cached, in case the asker's link broke before the answer arrived. */
export const ANSWER_KEPT_MS = 60_000;
/** How long after the asker's deadline a delayed duplicate of a request may still arrive over a bad connection. */
export const LATE_COPY_MS = 10_000;
/** How long a relay buffers answers while it waits for the remaining ones. */
export const ANSWERS_FLUSH_MS = 5;
/** The interval between sweeps for expired requests. */
export const SWEEP_MS = 1_000;
