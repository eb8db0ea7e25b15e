// Every limit and period of the dashboard, each with its trade-off.

/** How often the agent's health is polled, which also detects a lost connection. */
export const HEALTH_PERIOD_MS = 3_000;

/** The shorter health period while the agent does not answer, so that the page recovers quickly. */
export const LOST_HEALTH_PERIOD_MS = 1_000;

/** The timeout of a call that a user waits for. */
export const CALL_TIMEOUT_MS = 8_000;

/** The timeout of a health call. A slower answer counts as a lost connection. */
export const HEALTH_TIMEOUT_MS = 4_000;

/** The first delay before a broken stream is reopened. It doubles up to {@link RETRY_MAX_MS}. */
export const RETRY_MIN_MS = 500;
/** The maximum delay before a broken stream is reopened; see {@link RETRY_MIN_MS}. */
export const RETRY_MAX_MS = 5_000;

/**
 * How long a hidden page keeps its streams open. Browsers allow six connections per host and each page holds two, so
 * forgotten tabs would prevent other tabs from loading.
 */
export const HIDDEN_GRACE_MS = 5_000;

/** How long member changes and events are batched before they are shown. */
export const FLUSH_PERIOD_MS = 100;

/** How many events are kept, and requested when the page opens; older ones are dropped. */
export const EVENTS_KEPT = 2_000;

/** How often the figures are polled while a chart is visible. */
export const FIGURES_PERIOD_MS = 2_000;

/** How far back the charts go: as far as the agent keeps figures. */
export const FIGURES_KEPT_MS = 3_600_000;

/**
 * How often the whole history is reloaded while a chart is visible, so that the page thins out old
 * samples as the agent does.
 */
export const FIGURES_RELOAD_MS = 600_000;

/**
 * Charts that span more than this time show one sample per `FIGURES_STEP_MS`, because the agent keeps older samples
 * only at that resolution.
 */
export const FIGURES_FINE_MS = 600_000;
/** The resolution of long charts; see {@link FIGURES_FINE_MS}. */
export const FIGURES_STEP_MS = 10_000;

/**
 * A chart's line breaks between samples that are further apart than this. The agent keeps old samples ten seconds
 * apart.
 */
export const FIGURES_BREAK_MS = 30_000;

/** Events older than this are not animated in the graph. */
export const SPREADING_MS = 10_000;

/** The pause between two rounds of reach reports, while they are visible. */
export const REACH_PERIOD_MS = 4_000;

/** The pause between rounds of reach reports in a large cluster, where each round queries many members. */
export const LARGE_REACH_PERIOD_MS = 15_000;

/** How often this agent's own links are polled while the graph is visible. */
export const LINKS_PERIOD_MS = 2_000;

/** The pause between two examinations of the cluster, while the page is visible. */
export const DIAGNOSIS_PERIOD_MS = 10_000;
/** The pause between examinations grows by this much per examined member, because each member dials up to 64 others. */
export const DIAGNOSIS_MEMBER_MS = 500;
/** The timeout of an examination, equal to that of `gossip doctor`. */
export const DIAGNOSIS_TIMEOUT_MS = 60_000;

/** A cluster with more members than this counts as large: names and matrix cells are drawn with less detail. */
export const LARGE_CLUSTER = 40;

/**
 * The maximum number of members whose names are drawn beside the matrix. With more members, only the tooltip shows
 * names.
 */
export const NAMED_IN_MATRIX = 120;

/** How many changes the graph animates at once; further ones are skipped. */
export const SPREADS_AT_ONCE = 6;

/** How often the visible rows are checked for members whose round-trip time is missing. */
export const ROUND_TRIPS_PERIOD_MS = 500;

/** How long a measured round trip is kept before it is measured again, if its row is visible. */
export const ROUND_TRIP_KEPT_MS = 60_000;

/**
 * The number of concurrent round-trip measurements. The streams and the examination use three more of the browser's
 * connections.
 */
export const ROUND_TRIPS_AT_ONCE = 2;

/**
 * The minimum time between URL updates while a user types, because some browsers throw after a hundred updates in 30 s.
 */
export const ADDRESS_PERIOD_MS = 400;

/** How many values of a metadata key get a button; the rest are in a menu. */
export const VALUES_SHOWN = 5;

/** How many values that menu holds; the search finds rarer ones. */
export const VALUES_IN_MENU = 200;

/** How many of the most common metadata keys are offered as columns and groups. */
export const KEYS_OFFERED = 100;

/** How often the cards of a view poll the agent. Rates are averages over this period. */
export const POLL_PERIOD_MS = 2_000;

/** How long members may take to answer a question. It must stay below {@link CALL_TIMEOUT_MS}. */
export const ASK_TIMEOUT_MS = 5_000;

/** How much of one answer the page shows. */
export const ANSWER_CHARACTERS = 1_000;

/** The maximum number of rows in a card's table: enough for all topics that a peer holds by default. */
export const CARD_ROWS = 1_024;

/** How many owners of a key are shown: the current owner and its successors. */
export const OWNERS_SHOWN = 3;

/** A store's value is cut after this many characters. */
export const VALUE_CHARACTERS = 20_000;

/** The number of keys on one page of a store's key list. */
export const PAGE_KEYS = 20;

/** The number of prefixes, and of largest entries, that a store's usage lists. */
export const USAGE_ROWS = 10;

/** A store with more keys than this is measured only on request, because measuring reads every value. */
export const KEYS_MEASURED_UNASKED = 10_000;
