// The durations and amounts by which topics spread, are confirmed and expire.

/**
 * A link's token bucket for pushes. While it has tokens, a message is sent at once. When it is empty, the link is busy,
 * and the messages that arrive until the next token share a frame.
 */
export const PUSH_TOKENS_PER_SECOND = 2_000;
export const PUSH_TOKENS_BURST = 200;
/**
 * The tokens for a push of relayed messages alone; a push with our own messages takes one. Every member of a large
 * cluster relays, so relays cause most frames, and begin to batch at a lower rate.
 */
export const RELAY_PUSH_TOKENS = 6;
/** The bytes of messages in one frame, unless a single batch has more. */
export const RUN_BYTES = 64_000;
/** The bytes that go over a link before it is asked whether it takes more. */
export const PUSH_BYTES = 262_144;
/** The pause before a full link is tried again. */
export const ROOM_PERIOD_MS = 5;
/** The pause between announcements over a link that gets its messages elsewhere. */
export const ANNOUNCE_PERIOD_MS = 40;
/** The same during a burst, in which a neighbour waits {@link ANSWER_TIMEOUT_MS} before it asks another. */
export const BURST_ANNOUNCE_PERIOD_MS = 400;
/** An announced message that is on its way usually arrives within this time. Then it is requested. */
export const GRAFT_DELAY_MS = 20;
/** The time that a neighbour has to deliver requested messages, before another one is asked. */
export const ANSWER_TIMEOUT_MS = 500;
/** A peer whose timer is this late is busy, and gives its neighbours the longer time. */
export const LATE_TIMER_MS = 50;
export const BUSY_ANSWER_TIMEOUT_MS = 2_000;
/** After this many unanswered requests, a neighbour's claim is no longer believed. */
export const MAX_UNANSWERED = 3;
/** The same for the publisher, which can hold up only its own log. That many take a minute. */
export const MAX_UNANSWERED_BY_PUBLISHER = 7;
/** The time that other neighbours have to offer a message that one lacks, before it counts as lost. */
export const LOSS_DELAY_MS = 250;
/** The time that a neighbour has to offer its messages again after its link has ended. */
export const RELINK_MS = 2_000;
/** The same for a live publisher, whose new link may have to compete with its burst. */
export const PUBLISHER_RELINK_MS = 15_000;
/** A link that carried a publisher's messages for this long without a prune belongs to its tree. */
export const SETTLED_MS = 250;
/** Messages up to this size go to all neighbours at once while they are few. */
export const SMALL_BYTES = 4_096;
/** The budget for those spare copies. */
export const SPARE_COPIES_PER_SECOND = 400;
export const SPARE_BYTES_PER_SECOND = 262_144;
/** Hashes of all heads that one neighbour may send in a second; one comes when a link begins. */
export const HASHES_PER_SECOND = 10;
/** How far beyond a known head a relay is believed; the publisher itself always is. */
export const MAX_LEAD = 2 ** 32;
/** A publisher with a message within this time needs a parent link. */
export const BUSY_MS = 10_000;
/** For this long after its first link, a peer may not have heard of all publishers. */
export const JOIN_MS = 5_000;
/** How long we serve a member that takes us for a neighbour although we do not. Our lists converge meanwhile. */
export const GUEST_MS = 10_000;

/**
 * A message beyond its retention is kept for this long, for neighbours that lack it. The time counts from its
 * arrival, or a peer would drop a delayed message before it could pass it on.
 */
export const REPAIR_MS = 5_000;
/** A neighbour lags if it gets a message this long after we did. {@link REPAIR_MS} then begins anew. */
export const LAG_MS = 1_000;
/** The pause between two passes that drop expired messages. */
export const TRIM_PERIOD_MS = 5_000;
/** How long the head of a log is kept after its messages have expired. */
export const HEAD_KEPT_MS = 600_000;
/** The pause between two passes that drop expired positions, direct logs and absent subscribers. */
export const SWEEP_PERIOD_MS = 30_000;
/** A publisher forgets last, so that no subscriber takes a reopened log for a restart. */
export const OWN_HEAD_KEPT_MS = HEAD_KEPT_MS + 2 * SWEEP_PERIOD_MS;
/** In a full table, a log gives up its place after this long without a message: with messages, and without. */
export const IDLE_LOG_MS = 60_000;
export const EVICTABLE_AFTER_MS = 2_000;

/** A publisher asks for confirmation this long after its first unconfirmed message. */
export const CONFIRM_DELAY_MS = 500;
/** A member that confirms nothing for this long no longer holds up a full publish queue. */
export const STALL_MS = 5_000;
/** The same while the queue has room. */
export const PATIENT_STALL_MS = 60_000;
/** Messages without retention are kept this long for a member that was declared failed. */
export const RETURN_MS = 10_000;
/** A member requests the messages of a check from their publisher if the overlay brings none for this long. */
export const CHECK_STUCK_MS = 1_000;
/** The time that the positions of a resumed cursor have to be matched by a log or a publisher. */
export const RESUME_MS = 2_000;
/** The time that others have to find a restarted peer that knows no address, before it reports a cursor's gaps. */
export const FOUND_WITHIN_MS = 30_000;

/** A generation in our own name is believed only up to this far below what other peers accept. */
export const OWN_GENERATION_SLACK_MS = 60_000;
/** A hybrid clock further ahead than this is wrong, and does not move ours. */
export const MOST_LEAD_MS = 60_000;
