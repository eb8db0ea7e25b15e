// The timeouts, periods and size limits for spreading, confirming and expiring topic messages.

/** The maximum size of the messages in one frame. A single larger batch is still sent whole. */
export const RUN_BYTES = 64_000;
/** How many bytes are sent on a link before checking for backpressure again. */
export const PUSH_BYTES = 262_144;
/** How long to wait before trying again to send on a link whose send buffer is full. */
export const FULL_LINK_RETRY_MS = 5;
/**
 * The interval at which we announce new topic messages to a neighbour that receives the messages themselves from
 * another peer.
 */
export const ANNOUNCE_PERIOD_MS = 40;
/**
 * The interval at which we announce new topic messages during a publisher's burst. The interval can be longer than
 * usual, because during a burst a neighbour waits {@link ANSWER_TIMEOUT_MS} anyway before it requests missing messages
 * from another peer.
 */
export const BURST_ANNOUNCE_PERIOD_MS = 400;
/**
 * How long to wait before requesting an announced message. If the message is already in flight, it usually arrives
 * within this time.
 */
export const GRAFT_DELAY_MS = 20;
/** How long a neighbour has to deliver requested messages before another neighbour is asked. */
export const ANSWER_TIMEOUT_MS = 500;
/**
 * A peer whose timer fires more than `LATE_TIMER_MS` late considers itself busy. It then waits `BUSY_ANSWER_TIMEOUT_MS`
 * instead of `ANSWER_TIMEOUT_MS` for the messages that it has requested.
 */
export const LATE_TIMER_MS = 50;
export const BUSY_ANSWER_TIMEOUT_MS = 2_000;
/**
 * The number of unanswered requests after which we stop asking a neighbour for missing messages, although that
 * neighbour has announced that it has them.
 */
export const MAX_UNANSWERED = 3;
/**
 * The number of unanswered requests for missing messages after which we stop asking the log's publisher. The limit is
 * higher than `MAX_UNANSWERED`, which applies to relays, because an unresponsive publisher delays only its own
 * messages. With backoff, this many requests take about a minute.
 */
export const MAX_UNANSWERED_BY_PUBLISHER = 7;
/** How long to wait for any neighbour to offer a missing message before declaring it lost. */
export const LOSS_DELAY_MS = 250;
/** How long a neighbour has to reconnect and offer its messages again after its link has closed. */
export const RELINK_MS = 2_000;
/**
 * How long a live publisher has to reconnect and offer its messages again after its link has closed. It is longer than
 * `RELINK_MS`, because the publisher's own burst of messages may slow its reconnection.
 */
export const PUBLISHER_RELINK_MS = 15_000;
/**
 * A link becomes part of a publisher's broadcast tree once it has carried that publisher's messages for this long, and
 * the neighbour has not asked us to stop pushing.
 */
export const SETTLED_MS = 250;
/**
 * Messages up to this size are pushed redundantly to all neighbours, not only along the broadcast tree, as long as the
 * message rate is low.
 */
export const SMALL_BYTES = 4_096;
/**
 * The rate limits for the redundant copies of messages that are sent outside the broadcast tree: copies per second, and
 * bytes per second.
 */
export const SPARE_COPIES_PER_SECOND = 400;
export const SPARE_BYTES_PER_SECOND = 262_144;
/** How many `topics-hash` frames one neighbour may send per second. Normally it sends one when a link opens. */
export const HASHES_PER_SECOND = 10;
/**
 * The maximum amount by which a relayed message's sequence number may exceed the highest sequence number that we have
 * in that log. The limit does not apply to messages that come directly from the publisher, or to a log that is new to
 * us.
 */
export const MAX_LEAD = 2 ** 32;
/**
 * A publisher counts as active if its latest message is more recent than this. When the link that delivers an active
 * publisher's messages closes, we immediately ask another neighbour to push them, unless they are already sent
 * redundantly over all links.
 */
export const BUSY_MS = 10_000;
/**
 * For at most this long after its first link opens, a peer counts as still joining, because it may not yet know of all
 * publishers.
 */
export const JOIN_MS = 5_000;
/**
 * How long we keep sending topic messages to a member that treats us as its neighbour, if we do not treat that member
 * as our neighbour. Its member list and ours are expected to converge within this time.
 */
export const GUEST_MS = 10_000;

/**
 * A message that is outside its topic's retention is still kept for this long, space permitting, so that neighbours
 * that lack it can request it. The time counts from the message's arrival here, because otherwise a peer could drop a
 * delayed message before forwarding it.
 */
export const REPAIR_MS = 5_000;
/**
 * A neighbour counts as lagging if we send it a message that is outside its retention and arrived here at least this
 * long ago. The log then keeps its messages for another {@link REPAIR_MS}, so that the neighbour can catch up.
 */
export const LAG_MS = 1_000;
/** The minimum interval between two scans that drop the expired messages of all retained logs. */
export const TRIM_PERIOD_MS = 5_000;
/** How long a peer remembers a log's last sequence number after the log's messages have expired. */
export const HEAD_KEPT_MS = 600_000;
/**
 * The interval between two scans that drop expired state: subscribers' positions in logs, idle logs without retention,
 * and the remembered subscriptions of failed members.
 */
export const SWEEP_PERIOD_MS = 30_000;
/**
 * How long a publisher remembers the last sequence number of its own idle log. This is longer than subscribers remember
 * their positions in that log. So by the time the publisher starts a new log for the topic, subscribers have forgotten
 * the old log, and do not conclude that the publisher has restarted.
 */
export const OWN_HEAD_KEPT_MS = HEAD_KEPT_MS + 2 * SWEEP_PERIOD_MS;
/**
 * When the table of retained logs is full, it may evict another publisher's log that has been idle for `IDLE_LOG_MS`.
 * Any log that holds no messages may be evicted after only `EVICTABLE_AFTER_MS`.
 */
export const IDLE_LOG_MS = 60_000;
export const EVICTABLE_AFTER_MS = 2_000;

/** How long after publishing its oldest unconfirmed message a publisher asks other members to confirm delivery. */
export const CONFIRM_DELAY_MS = 500;
/**
 * While the publish queue is at least half full, the publisher stops waiting for a member that has confirmed no
 * delivery for this long.
 */
export const SILENT_MS = 5_000;
/**
 * How long a publisher waits for a member that confirms no deliveries, as long as the publish queue is less than half
 * full. With a fuller queue, the shorter `SILENT_MS` applies.
 */
export const UNPRESSURED_SILENT_MS = 60_000;
/**
 * How long a publisher keeps queueing messages for a subscribing member that was declared failed, in case the member
 * returns. This applies to topics without retention.
 */
export const RETURN_MS = 10_000;
/**
 * A publisher may ask a member to confirm messages that the member has not received yet. The member waits this long for
 * its neighbours to relay them. If none arrives, it requests them directly from the publisher.
 */
export const CHECK_STUCK_MS = 1_000;
/**
 * How long a subscriber that resumes from a cursor waits before it reports missed messages as gaps. During this time,
 * its peer may still receive the message logs that the cursor refers to, or an answer from their publishers.
 */
export const RESUME_MS = 2_000;
/**
 * How long a restarted peer with a fixed port, and without seeds or saved members, waits to be found by other members.
 * After that it reports gaps for a resumed cursor.
 */
export const FOUND_WITHIN_MS = 30_000;

/**
 * A neighbour may report a topic log that names this peer as its publisher. This peer must then publish under a higher
 * generation than that log's. So it accepts such a log only if the generation is at least this far below the highest
 * that other peers accept.
 */
export const OWN_GENERATION_SLACK_MS = 60_000;
/**
 * A received hybrid-clock time that is more than this far ahead of our wall clock is considered wrong, and does not
 * advance our clock.
 */
export const MAX_CLOCK_LEAD_MS = 60_000;
