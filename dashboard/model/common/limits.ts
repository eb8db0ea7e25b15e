// The main limits and periods of the dashboard.

/** How often the agent's health is polled, which also detects a lost connection. */
export const HEALTH_PERIOD_MS = 3_000;

/**
 * How often the agent's health is polled while the agent does not answer. The period is short, so that the page
 * recovers quickly.
 */
export const LOST_HEALTH_PERIOD_MS = 1_000;

/** The timeout of most calls to the agent. */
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

/** How often the agent's statistics are polled while a chart is visible. */
export const FIGURES_PERIOD_MS = 2_000;

/** How far back the charts go, which equals how long the agent keeps its statistics. */
export const FIGURES_KEPT_MS = 3_600_000;

/**
 * How often the page reloads the whole statistics history while a chart is visible. The agent thins out its older
 * samples, and the reload thins out the page's copy in the same way.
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
 * A chart leaves a gap in its line between two samples that are further apart than this. The value is well above the
 * ten seconds that separate the agent's older samples.
 */
export const FIGURES_BREAK_MS = 30_000;

/** The graph does not animate the spread of a membership event that is older than this. */
export const SPREADING_MS = 10_000;

/** The pause between two polls of the members' reachability reports, while a view shows those reports. */
export const REACH_PERIOD_MS = 4_000;

/**
 * The pause between two polls of the members' reachability reports in a large cluster. It is longer than in a small
 * cluster, because each poll queries many members.
 */
export const LARGE_REACH_PERIOD_MS = 15_000;

/**
 * How often this agent's own links are polled while the graph is visible and the page has no report from this agent
 * yet.
 */
export const LINKS_PERIOD_MS = 2_000;

/** The pause between two runs of the `gossip doctor` checks, while the page is visible. */
export const DIAGNOSIS_PERIOD_MS = 10_000;
/**
 * The pause between two runs of the `gossip doctor` checks, per checked member. A larger cluster gets a longer pause,
 * because in each run every member dials up to 64 others.
 */
export const DIAGNOSIS_MEMBER_MS = 500;
/** The timeout of the `Diagnose` call, equal to the default timeout of `gossip doctor`. */
export const DIAGNOSIS_TIMEOUT_MS = 60_000;

/**
 * A cluster with more members than this counts as large: its reachability matrix is drawn on a canvas, and its
 * reachability reports are polled less often.
 */
export const LARGE_CLUSTER = 40;

/**
 * The maximum number of members whose names are drawn beside the reachability matrix. With more members, only the
 * tooltip shows names.
 */
export const NAMED_IN_MATRIX = 120;

/** How many membership changes the graph animates at the same time. Further changes are not animated. */
export const SPREADS_AT_ONCE = 6;

/** How often the page looks for visible members whose round-trip time needs to be measured. */
export const ROUND_TRIPS_PERIOD_MS = 500;

/**
 * How long the page shows a measured round-trip time before it measures that member again. Only members in visible rows
 * are measured.
 */
export const ROUND_TRIP_KEPT_MS = 60_000;

/**
 * The maximum number of round-trip measurements that the page runs concurrently. A browser allows six connections per
 * host, and the page's two streams and its `Diagnose` call already use three.
 */
export const ROUND_TRIPS_AT_ONCE = 2;

/**
 * The minimum time between URL updates while a user types, because some browsers throw after a hundred updates in 30 s.
 */
export const ADDRESS_PERIOD_MS = 400;

/** How many values of a metadata key get their own filter button. The remaining values are in a menu. */
export const VALUES_SHOWN = 5;

/** How many values of a metadata key the filter menu lists. Rarer values can be found with the search. */
export const VALUES_IN_MENU = 200;

/** How many of the most common metadata keys are offered as columns and groups. */
export const KEYS_OFFERED = 100;

/** How often the cards of a view poll the agent. Rates are averages over this period. */
export const POLL_PERIOD_MS = 2_000;

/**
 * How long members may take to answer a request that the dashboard sends to many members at once. It must stay below
 * {@link CALL_TIMEOUT_MS}.
 */
export const ASK_TIMEOUT_MS = 5_000;

/**
 * The maximum number of characters that the page shows of a member's answer to a request, or of a value in a map or
 * presence set.
 */
export const ANSWER_CHARACTERS = 1_000;

/** The maximum number of rows in a card's table. */
export const CARD_ROWS = 1_024;

/** How many members are shown for a key: its current owner, and the members that would own it next. */
export const OWNERS_SHOWN = 3;

/** The dashboard truncates a store's value to this many characters. */
export const VALUE_CHARACTERS = 20_000;

/** The number of keys on one page of a store's key list. */
export const PAGE_KEYS = 20;

/** The number of key prefixes, and the number of largest entries, that are listed in a store's usage report. */
export const USAGE_ROWS = 10;

/**
 * The dashboard measures a store's usage automatically only up to this many keys. For a larger store the user has to
 * request it, because measuring visits every key.
 */
export const KEYS_MEASURED_UNASKED = 10_000;
