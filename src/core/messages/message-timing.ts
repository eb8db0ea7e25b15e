// The durations of requests and questions.

/** How long a question may take unless its asker says otherwise, and at most. */
export const REQUEST_TIMEOUT_MS = 10_000;
export const MAX_REQUEST_TIMEOUT_MS = 3_600_000;
/** How often a link is asked for that is needed and not there. */
export const LINK_RETRY_MS = 250;
/** A link on which an answer is awaited is kept from being closed for want of use so often. */
export const LINK_REFRESH_MS = 5_000;
/** After this long without a link to a member, and then this often, a way through other members is tried. */
export const DETOUR_AFTER_MS = 1_000;
/** An answer is kept for so long, for an asker whose link broke before it came. */
export const ANSWER_KEPT_MS = 60_000;
/** A copy of a question may come so long after the asker's time is over: it was on its way by a bad line. */
export const LATE_COPY_MS = 10_000;
/** Answers on their way back over others wait this long for the rest, and then go without it. */
export const ANSWERS_FLUSH_MS = 5;

// Of messages/incoming-requests.ts.

/** What is over is looked for so often. */
export const SWEEP_MS = 1_000;
