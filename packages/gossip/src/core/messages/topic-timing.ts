// The durations and amounts by which messages of topics spread; docs/ALGORITHM.md tells how they were chosen.

/** Between two times that messages go over one link: what comes in between goes together. */
export const PUSH_PERIOD_MS = 5;
/** A link that gets messages from elsewhere is told so often how far we have them. */
export const ANNOUNCE_PERIOD_MS = 40;
/** What was announced and is on its way mostly comes within that time; then it is asked for. */
export const GRAFT_DELAY_MS = 20;
/** Whoever was asked for messages has so long to give the next ones; then another one is asked. */
export const ANSWER_TIMEOUT_MS = 500;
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
