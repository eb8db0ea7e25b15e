// What the page keeps, and how often it asks: every limit and period of the dashboard, each with what
// it trades.

/** How often the agent is asked whether it is well; this is also how a lost connection is noticed. */
export const HEALTH_PERIOD_MS = 3_000;

/** As above, while the agent does not answer: shorter, so that the page mends soon after it is back. */
export const LOST_HEALTH_PERIOD_MS = 1_000;

/** The deadline of a question that a person waits for. */
export const CALL_TIMEOUT_MS = 8_000;

/** The deadline of a question for health. A slower answer counts as a lost connection. */
export const HEALTH_TIMEOUT_MS = 4_000;

/** How long to wait before a broken stream is opened again: doubled each time, up to the second. */
export const RETRY_MIN_MS = 500;
/** See {@link RETRY_MIN_MS}. */
export const RETRY_MAX_MS = 5_000;

/**
 * How long a hidden page keeps its streams. Browsers allow six connections to one host, and each page
 * holds two, so that forgotten tabs would keep others from loading.
 */
export const HIDDEN_GRACE_MS = 5_000;

/** Changes of members, and events, are gathered for so long before they are shown. */
export const FLUSH_PERIOD_MS = 100;

/** How many events are kept, and asked for when the page opens; older ones are dropped. */
export const EVENTS_KEPT = 2_000;

/** How often the figures are asked for, while a chart is looked at. */
export const FIGURES_PERIOD_MS = 2_000;

/** How far back the charts go: as far as the agent keeps figures. */
export const FIGURES_KEPT_MS = 3_600_000;

/**
 * After how long all figures are asked for anew, while a chart is looked at: the agent keeps fewer of
 * what is long ago, and so does the page then.
 */
export const FIGURES_ANEW_MS = 600_000;

/** Charts that go back further than this have one sample in each step: the agent has no more of then. */
export const FIGURES_FINE_MS = 600_000;
/** See {@link FIGURES_FINE_MS}. */
export const FIGURES_STEP_MS = 10_000;

/** Where samples lie further apart than this, a line breaks. The agent keeps old ones each ten seconds. */
export const FIGURES_BREAK_MS = 30_000;

/** An event that is older than this is not shown spreading through the graph any more. */
export const SPREADING_MS = 10_000;

/** How often who reaches whom is asked for anew, while it is looked at, after the last answer. */
export const REACH_PERIOD_MS = 4_000;

/** As above, in a large cluster, where one round asks very many. */
export const LARGE_REACH_PERIOD_MS = 15_000;

/** How often this agent's own links are asked for, while the graph is looked at. */
export const LINKS_PERIOD_MS = 2_000;

/** How often a member's page asks for its history. */
export const EXPLAIN_PERIOD_MS = 3_000;

/** Beyond so many members a cluster counts as large: names and matrix cells are drawn more sparingly. */
export const LARGE_CLUSTER = 40;

/** Up to so many members have their names beside the matrix; beyond that the pointer alone tells them. */
export const NAMED_IN_MATRIX = 120;

/** How many changes are shown spreading through the graph at once; further ones are left out. */
export const SPREADS_AT_ONCE = 6;

/** How often it is looked whether rows are seen of members to which no round trip is known. */
export const ROUND_TRIPS_PERIOD_MS = 500;

/** How long a round trip holds that was asked for; after that it is asked for anew, if its row is seen. */
export const ROUND_TRIP_KEPT_MS = 60_000;

/** Round trips asked for at once. Two more connections than that are held by the streams. */
export const ROUND_TRIPS_AT_ONCE = 3;

/**
 * The address of the page is written at most so often while a person types: some browsers allow a hundred
 * changes in 30 s, and throw at the next.
 */
export const ADDRESS_PERIOD_MS = 400;

/** Values of a metadata key that have a button; the rest is in a menu. */
export const VALUES_SHOWN = 5;

/** Values in such a menu; what is rarer is found by the search. */
export const VALUES_IN_MENU = 200;

/** Metadata keys that are offered as columns and groups: those that most members have. */
export const KEYS_OFFERED = 100;

/** How often the views Topics and Owners ask the agent. Rates are averages over this time. */
export const POLL_PERIOD_MS = 2_000;

/** How long members may take to answer a question. It must stay below {@link CALL_TIMEOUT_MS}. */
export const ASK_TIMEOUT_MS = 5_000;

/** How much of one answer the page shows. */
export const ANSWER_CHARACTERS = 1_000;

/** Rows in the table of a card: enough for all topics that a peer holds by default. */
export const CARD_ROWS = 1_024;

/** The owner of a key, and those next in line. */
export const OWNERS_SHOWN = 3;
