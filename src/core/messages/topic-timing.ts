// The durations and amounts by which messages of topics spread; docs/ALGORITHM.md tells how they were chosen.

/** Between two times that messages go over one link: what comes in between goes together. */
export const PUSH_PERIOD_MS = 5;
/** A link that gets messages from elsewhere is told so often how far we have them. */
export const ANNOUNCE_PERIOD_MS = 40;
/** What was announced and is on its way mostly comes within that time; then it is asked for. */
export const GRAFT_DELAY_MS = 20;
/** Whoever was asked for messages has so long to give the next ones; then another one is asked. */
export const ANSWER_TIMEOUT_MS = 500;
/** A peer whose timer comes so late is busy. It then gives its neighbours the longer time. */
export const LATE_TIMER_MS = 50;
export const BUSY_ANSWER_TIMEOUT_MS = 2_000;
/** Who gave nothing so often does not have what it says. */
export const MAX_UNANSWERED = 3;
/** So long others may tell that they have what one neighbour has not; then it is lost. */
export const LOSS_DELAY_MS = 250;
/** A link over which messages went for so long without a word against it is one of the tree. */
export const SETTLED_MS = 250;
/** Messages up to that size go to all neighbours at once while there are few. */
export const SMALL_BYTES = 4_096;
/** Copies sent for safety and speed alone, in a second, and their bytes. */
export const SPARE_COPIES_PER_SECOND = 400;
export const SPARE_BYTES_PER_SECOND = 262_144;
/** Hashes of how far all logs are that one neighbour may send in a second; one comes when a link begins. */
export const HASHES_PER_SECOND = 10;
/** How often what need not be kept is let go. */
export const TRIM_PERIOD_MS = 5_000;
/** A log in which nothing happened for so long is forgotten, when its publisher is dead. */
export const FORGET_LOG_MS = 600_000;
/** One in which nothing happened for so long gives its place to another, where there are as many as may be. */
export const IDLE_LOG_MS = 60_000;
/** A link that takes no more is tried again after that time. */
export const ROOM_PERIOD_MS = 5;
/** How far ahead of a known log others are believed; a publisher itself is believed in any case. */
export const MAX_LEAD = 2 ** 20;
/** A log in which something happened within that time needs somebody who brings what follows. */
export const BUSY_MS = 10_000;

// Of messages/topics.ts.

/** For so long after its first link a peer may not have heard of all publishers. */
export const JOIN_MS = 5_000;

// Of messages/topic-overlay.ts.

/**
 * For so long a member is taken for a neighbour that takes us for one: its list, or ours, is to change within
 * that time.
 */
export const GUEST_MS = 10_000;

// Of messages/topic-log.ts.

/**
 * What is beyond its retention is kept for so long, for neighbours that have not got
 * it yet: a burst may be longer than what is retained. The time counts from its arrival, or a peer would drop a
 * message that was long on its way before it could pass it on.
 */
export const REPAIR_MS = 5_000;
/** A neighbour lags if it gets a message so long after we did. The time above begins anew then. */
export const LAG_MS = 1_000;

// Of messages/topic-spread.ts.

/** A life of our own is believed only so long before what others may take. */
export const OWN_LIFE_SLACK_MS = 60_000;

// Of messages/hybrid-clock.ts.

/** A clock further ahead than this is wrong, and does not move ours. */
export const MOST_LEAD_MS = 60_000;

// Of messages/log-table.ts.

/** How exactly it is known which logs were idle for longest. */
export const TOUCH_PERIOD_MS = 1_000;
