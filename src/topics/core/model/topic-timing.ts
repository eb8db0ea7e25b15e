// The timeouts, periods and size limits for spreading, confirming and expiring topic messages.

/**
 * The token bucket that paces pushes on each link. While it has tokens, each message is sent immediately. When it is
 * empty, messages are batched into one frame until the next token is available.
 */
export const PUSH_TOKENS_PER_SECOND = 2_000;
export const PUSH_TOKENS_BURST = 200;
/**
 * The token cost of a push that contains only relayed messages. A push with our own messages costs one token. Relays
 * start batching at a lower rate because they cause most of the frames in a large cluster.
 */
export const RELAY_PUSH_TOKENS = 6;
/** The maximum size of the messages in one frame. A single larger batch is still sent whole. */
export const RUN_BYTES = 64_000;
/** How many bytes are sent on a link before checking for backpressure again. */
export const PUSH_BYTES = 262_144;
/** The pause before a full link is tried again. */
export const FULL_LINK_RETRY_MS = 5;
/** The interval between announcements to a neighbour that receives the messages from another peer. */
export const ANNOUNCE_PERIOD_MS = 40;
/**
 * The interval between announcements during a burst. It can be longer because a neighbour then waits
 * {@link ANSWER_TIMEOUT_MS} anyway before it asks another peer.
 */
export const BURST_ANNOUNCE_PERIOD_MS = 400;
/**
 * How long to wait before requesting an announced message. If the message is already in flight, it usually arrives
 * within this time.
 */
export const GRAFT_DELAY_MS = 20;
/** How long a neighbour has to deliver requested messages before another neighbour is asked. */
export const ANSWER_TIMEOUT_MS = 500;
/** A peer whose timer fires this late considers itself busy, and waits `BUSY_ANSWER_TIMEOUT_MS` for answers instead. */
export const LATE_TIMER_MS = 50;
export const BUSY_ANSWER_TIMEOUT_MS = 2_000;
/** After this many unanswered requests, a neighbour's claim to have the messages is ignored. */
export const MAX_UNANSWERED = 3;
/**
 * Replaces `MAX_UNANSWERED` if the neighbour is the publisher, which can delay only its own log. With backoff, this
 * many requests take about a minute.
 */
export const MAX_UNANSWERED_BY_PUBLISHER = 7;
/** How long to wait for any neighbour to offer a missing message before declaring it lost. */
export const LOSS_DELAY_MS = 250;
/** How long a neighbour has to reconnect and offer its messages again after its link has closed. */
export const RELINK_MS = 2_000;
/** Replaces `RELINK_MS` for a live publisher, whose reconnection may be slowed by its own burst of messages. */
export const PUBLISHER_RELINK_MS = 15_000;
/** A link that carried a publisher's messages for this long without a prune belongs to its tree. */
export const SETTLED_MS = 250;
/** Messages up to this size are pushed to all neighbours as spare copies, as long as the message rate is low. */
export const SMALL_BYTES = 4_096;
/** The rate limits for spare copies, in copies and in bytes. */
export const SPARE_COPIES_PER_SECOND = 400;
export const SPARE_BYTES_PER_SECOND = 262_144;
/** How many `topics-hash` frames one neighbour may send per second. Normally it sends one when a link opens. */
export const HASHES_PER_SECOND = 10;
/**
 * How far beyond our head a sequence number from a relay may be. A number from the publisher itself is always accepted.
 */
export const MAX_LEAD = 2 ** 32;
/** If a publisher's latest message is more recent than this, its parent link is replaced as soon as it closes. */
export const BUSY_MS = 10_000;
/** For this long after its first link, a peer may not have heard of all publishers. */
export const JOIN_MS = 5_000;
/**
 * How long we serve a member that treats us as its neighbour although it is not ours. The two member lists converge
 * within this time.
 */
export const GUEST_MS = 10_000;

/**
 * A message outside the retention is still kept for this long, for neighbours that lack it. The time counts from its
 * arrival, because otherwise a peer could drop a delayed message before forwarding it.
 */
export const REPAIR_MS = 5_000;
/**
 * A neighbour is lagging if we send it a message this long after the message arrived here. That restarts the
 * {@link REPAIR_MS} period.
 */
export const LAG_MS = 1_000;
/** The pause between two passes that drop expired messages. */
export const TRIM_PERIOD_MS = 5_000;
/** How long the head of a log is kept after its messages have expired. */
export const HEAD_KEPT_MS = 600_000;
/** The pause between two passes that drop expired positions, direct logs and absent subscribers. */
export const SWEEP_PERIOD_MS = 30_000;
/**
 * How long a publisher keeps the head of its own log. It outlasts the subscribers' positions, so that no subscriber
 * mistakes a reopened log for a restart.
 */
export const OWN_HEAD_KEPT_MS = HEAD_KEPT_MS + 2 * SWEEP_PERIOD_MS;
/**
 * A full table may evict a log that has been idle for `IDLE_LOG_MS`, or for only `EVICTABLE_AFTER_MS` if the log holds
 * no messages.
 */
export const IDLE_LOG_MS = 60_000;
export const EVICTABLE_AFTER_MS = 2_000;

/** A publisher asks for confirmation this long after its first unconfirmed message. */
export const CONFIRM_DELAY_MS = 500;
/**
 * While the publish queue is under pressure, the publisher stops waiting for a member that has confirmed nothing for
 * this long.
 */
export const STALL_MS = 5_000;
/** Replaces `STALL_MS` while the publish queue has free space. */
export const UNPRESSURED_STALL_MS = 60_000;
/** Messages without retention are kept this long for a member that was declared failed. */
export const RETURN_MS = 10_000;
/**
 * If the overlay delivers none of the messages that a check lists for this long, the member requests them directly from
 * the publisher.
 */
export const CHECK_STUCK_MS = 1_000;
/**
 * How long a resumed subscriber waits for the logs in its cursor to be found, or for their publishers to answer, before
 * it reports gaps.
 */
export const RESUME_MS = 2_000;
/**
 * How long a restarted peer without seeds waits to be found by other members, before it reports gaps for a resumed
 * cursor.
 */
export const FOUND_WITHIN_MS = 30_000;

/**
 * A generation that a neighbour reports under our own address must be this far below the highest generation that other
 * peers accept.
 */
export const OWN_GENERATION_SLACK_MS = 60_000;
/**
 * A received hybrid-clock time that is more than this far ahead of our wall clock is considered wrong, and does not
 * advance our clock.
 */
export const MAX_CLOCK_LEAD_MS = 60_000;
