// The timeouts and intervals of the native membership protocol. The values in `NativeTiming` derive mostly from two
// options that the user sets: the ping period and the probe timeout. The rest are constants.

import type { BackoffRange, Timing } from "./shared-timing.js";

/** The durations that the native core works with, in milliseconds. */
export interface NativeTiming {
  /** The base unit from which the intervals of exchanges and probes are computed. See `PROBE_INTERVAL_PERIODS`. */
  readonly pingPeriodMs: number;
  /** How long to wait for the answer to a probe. The timeout is extended while this peer's local health is poor. */
  readonly probeTimeoutMs: number;
  /** If a timer fires this late, the process or its machine is considered to have stalled. */
  readonly stallMs: number;
  /** How long a member stays suspected before it is declared failed, if enough watchers confirm that it is silent. */
  readonly minSuspicionMs: number;
  /** How long a member stays suspected before it is declared failed, if no other watcher confirms that it is silent. */
  readonly maxSuspicionMs: number;
  /**
   * How long a peer that receives nothing from any member assumes that its own network is at fault. After this time it
   * declares the other members failed. In a cluster of up to three members, it does so after `maxSuspicionMs`.
   */
  readonly isolationMs: number;
  /**
   * A newly listed member that has never answered this peer is treated as unproven (possibly forged) for this long. The
   * period is long enough for failure detection to declare a forged member failed.
   */
  readonly provingMs: number;
  /** How long a failure report is held back, so that the accused member can refute it. */
  readonly graceMs: number;
  /** The timeout for opening a link. */
  readonly linkTimeoutMs: number;
  /** The timeout for opening a link to a seed, which is busy when all peers join at once. */
  readonly seedTimeoutMs: number;
  /** How long a member that failed or left is remembered. */
  readonly deadRetentionMs: number;
  /** How often one dead member, picked at random, is dialled to check whether it has returned. */
  readonly reconnectPeriodMs: number;
  /** The longest time that `leave()` spends announcing the departure to other members. */
  readonly leaveTimeoutMs: number;
}

/**
 * Derives the durations from a peer's options. The minimum suspicion timeout is one ping period, or two probe timeouts
 * if that is longer. The maximum suspicion timeout is at least eight ping periods. The isolation timeout is sixty ping
 * periods.
 */
export function nativeTiming(timing: Timing, probeTimeoutMs: number): NativeTiming {
  const { pingPeriodMs } = timing;
  // A suspicion must last long enough for the suspected member to answer one more probe, over a fresh link if the
  // existing link has failed.
  const minSuspicionMs = Math.max(pingPeriodMs, 2 * probeTimeoutMs);
  const maxSuspicionMs = Math.max(8 * pingPeriodMs, 2 * minSuspicionMs);
  return {
    pingPeriodMs,
    probeTimeoutMs,
    // Count a quarter of the probe timeout as a stall, because event-loop iterations of that length can already fail a
    // probe. A round trip takes up to four iterations if both peers share one event loop.
    stallMs: Math.min(STALL_MS, probeTimeoutMs / 4),
    minSuspicionMs,
    maxSuspicionMs,
    provingMs: Math.max(30_000, 3 * maxSuspicionMs),
    graceMs: 2 * probeTimeoutMs,
    isolationMs: 60 * pingPeriodMs,
    linkTimeoutMs: Math.max(2_000, 4 * probeTimeoutMs),
    seedTimeoutMs: Math.max(5_000, 10 * probeTimeoutMs),
    deadRetentionMs: timing.deadRetentionMs,
    reconnectPeriodMs: timing.reconnectPeriodMs,
    leaveTimeoutMs: timing.leaveTimeoutMs,
  };
}

/**
 * The interval, in ping periods, at which a peer runs an anti-entropy exchange with a member that is not its neighbour.
 * It picks the member that it contacted least recently.
 */
export const FAR_EXCHANGE_PERIODS = 240;
/**
 * A peer that has just started runs extra anti-entropy exchanges to catch up on the member list. The interval starts at
 * this fraction of a ping period, plus jitter, and then doubles three times.
 */
export const FIRST_CATCH_UP_PERIODS = 1 / 16;
/** How long a peer buffers new rumors to batch them, when it has just sent other rumors. */
export const RUMOR_FLUSH_MS = 2;
/**
 * If no rumors were sent for this long, a single new rumor is treated as an isolated change and not as part of a burst.
 */
export const RUMOR_QUIET_MS = 100;
/** The minimum timeout of a probe whose link is still opening. It allows for one retransmission of the dial. */
export const DIAL_PATIENCE_MS = 1_500;
/**
 * The timeout of a check of whether a member is reachable. If twice the probe timeout is longer, that is used instead.
 */
export const MAX_CHECK_MS = 5_000;
/**
 * The number of watchers that are asked for an indirect probe first. The remaining watchers are asked after
 * `ASK_ALL_MS`.
 */
export const FIRST_ASKED = 3;
export const ASK_ALL_MS = 250;
/**
 * A member that is suspected and cleared twice within this time gets a quality check: a series of probes that detects
 * an unreliable connection.
 */
export const RELAPSE_MS = 60_000;
/**
 * The pause between the two dials that test whether a member's port is closed. The port counts as closed if both dials
 * are refused.
 */
export const SECOND_PORT_PROBE_MS = 50;
/**
 * Extra time to wait for a probe's answer before a suspected member is declared failed. It applies when most watchers
 * have found the member's port closed, but one watcher is still probing the member.
 */
export const ACK_PATIENCE_MS = 250;
/**
 * How long a member whose port is closed stays suspected before it is declared failed, when no other watcher can
 * confirm the failure, as in a cluster of two.
 */
export const REFUSED_ALONE_MS = 100;
/**
 * When several watchers find the same member's port closed, each waits a different multiple of this delay before it
 * requests indirect probes. Usually only the first watcher then requests them.
 */
export const COORDINATOR_STEP_MS = 20;
/**
 * How long this peer delays requesting indirect probes of a member, after another watcher has already requested an
 * indirect probe of that member from this peer.
 */
export const COORDINATOR_PATIENCE_MS = 1_500;
/** The upper bound of `stallMs`, which is how late a timer must fire for the process to count as stalled. */
const STALL_MS = 200;
/**
 * An outbound link to a member that is not a neighbour is closed after this time without use, unless the link is kept
 * open for application messages.
 */
export const IDLE_LINK_MS = 10_000;
/**
 * A link is closed as stale when it has received nothing for `STALE_LINK_MS` or for `STALE_LINK_PERIODS` ping periods,
 * whichever is longer.
 */
export const STALE_LINK_MS = 60_000;
export const STALE_LINK_PERIODS = 20;
/**
 * A link that carries application messages to a member that is not a neighbour is closed as stale after this much
 * silence, provided that the peer has links to spare. This is longer than `STALE_LINK_MS`, because calls are spread
 * over many members, so each of these links is used rarely.
 */
export const MESSAGE_LINK_MS = 5 * 60_000;
/**
 * When a feature keeps a link open, the link is probed after this much silence, so that neither end closes it as stale.
 */
export const KEEP_ALIVE_MS = 45_000;
/**
 * How long a peer counts as a newcomer after it starts. Except during a mass join, a newcomer dials its neighbours
 * without waiting for them to dial first.
 */
export const NEWCOMER_MS = 5_000;
/**
 * The probe timeout, in ping periods, for the member through which this peer is joining the cluster. The timeout is
 * capped at `NEWCOMER_MS`.
 */
export const JOIN_PROBE_PERIODS = 5;
/**
 * How long a peer waits for a neighbour to dial it before it dials the neighbour itself. It applies when the neighbour
 * is expected to dial first.
 */
export const LINK_PATIENCE_MS = 1_000;
/**
 * The rate limit for opening links to neighbours. A higher rate would not help: while peers join, the member list
 * changes so fast that the choice of neighbours is soon outdated.
 */
export const OVERLAY_LINKS_PER_SECOND = 1;
/**
 * A quality check is a series of probes that tests whether a member's connection is unreliable. These constants are the
 * number of probes, and the interval between them.
 */
export const QUALITY_CHECK_PROBES = 10;
export const QUALITY_CHECK_STEP_MS = 350;
/** A member fails a quality check (a series of `QUALITY_CHECK_PROBES` probes) if this many of its answers are late. */
export const QUALITY_CHECK_LATE = 5;
/**
 * After this peer has run a quality check (a series of probes) on a member, it does not start another on that member
 * for this long.
 */
export const QUALITY_CHECK_REST_MS = 30_000;
/**
 * A member that is repeatedly declared failed must wait for a backoff before it rejoins. Failures older than this do
 * not lengthen that backoff.
 */
export const REJOIN_BACKOFF_MEMORY_MS = 10 * 60_000;
/**
 * How long a member must wait before it rejoins after being declared failed for the second time. The wait doubles with
 * each further failure.
 */
export const REJOIN_BACKOFF_BASE_MS = 10_000;
/**
 * The rejoin delay for a member that has been declared failed for the first time. It applies only if the member has
 * detected that its own network connection is unreliable.
 */
export const BAD_NETWORK_REJOIN_MS = 3_000;
export const MAX_REJOIN_BACKOFF_MS = 300_000;
/** The timeout for reconciling two member lists that differ. */
export const DIFFERENCE_TIMEOUT_MS = 10_000;
/**
 * How long a peer remembers that a member's failure report was refuted. Members with many refuted reports in this
 * window are no longer trusted.
 */
export const REPORTER_TRUST_MEMORY_MS = 600_000;

/**
 * The time window for detecting a mass join (many members joining at once): a peer counts the members that started
 * within this window. It is also the longest time for which a peer postpones opening its links during a mass join.
 * Large clusters use up to four times this value.
 */
export const MASS_JOIN_MS = 20_000;
/**
 * While many members join at once, new members are announced in batches. The pause between batches is
 * `BATCH_PAUSE_PER_MEMBER_MS` for each live member, and at most `MAX_BATCH_PAUSE_PERIODS` ping periods.
 */
export const BATCH_PAUSE_PER_MEMBER_MS = 2.5;
export const MAX_BATCH_PAUSE_PERIODS = 1 / 2;
/**
 * A mass join counts as finished when no new member has appeared for this many batch intervals. (During a mass join,
 * new members are announced in batches.)
 */
export const QUIET_PAUSES = 3;

/**
 * The minimum interval at which a peer with many links compares its wall clock with the clocks of the linked members.
 */
export const CLOCK_COMPARISON_MS = 100;
/**
 * After a peer's wall clock jumps, the peer compares clocks with other members once per ping period, for this many
 * periods.
 */
export const COMPARED_PERIODS = 60;

/** A warning expires if its cause does not recur within this time, unless it was raised as permanent (`stays`). */
export const WARNING_LASTS_MS = 10 * 60_000;
/** A problem that may resolve itself causes a warning only if it recurs at least this long after it was first seen. */
export const WARNING_SETTLES_MS = 10_000;

/** The window of recent probe results that a peer uses to judge whether it is itself faulty. */
export const TROUBLE_MEMORY_MS = 15_000;

/**
 * A peer warns if another peer reports a generation (process start time) for it that lies more than this far in the
 * future.
 */
export const FUTURE_WARNING_MS = 3_600_000;

/**
 * When a peer announces that it is leaving, it also repeats the departures of the members that left within this time.
 */
export const LEFT_LATELY_MS = 5_000;

/** The longest time for which the tombstone of a member that never answered is kept. */
export const UNPROVEN_RETENTION_MS = 10 * 60_000;
/**
 * Two members' wall clocks count as agreeing if they differ by less than this. Agreement is evidence that both clocks
 * are right, because two wrong clocks are rarely wrong by the same amount.
 */
export const SAME_CLOCK_MS = 60 * 60_000;

/** The minimum interval between a peer's refutations of another process that claims the same address. */
export const REFUTATION_INTERVAL_MS = 500;
/**
 * The time window that groups address conflicts. If another process claims this peer's address again within this time
 * of the peer's last refutation, the claim counts as part of the same conflict.
 */
export const CONFLICT_SERIES_MS = 5_000;
/**
 * A peer that has yielded its address to another process periodically checks whether that process still uses the
 * address. These are the initial and the maximum interval between checks.
 */
export const FIRST_ADDRESS_CHECK_MS = 30_000;
export const LONGEST_ADDRESS_CHECK_MS = 5 * 60_000;

/**
 * If a change to a member's info is reverted within this time, this peer assumes that the change was forged and that
 * the member refuted it. A real refutation arrives within this window, because the member receives a forged change
 * immediately, and may refute twice per second.
 */
export const REVERT_WINDOW_MS = 2_000;
/**
 * If a member's info is reverted repeatedly within this window, the info counts as disputed: another peer may be
 * forging it.
 */
export const DISPUTE_MS = 15_000;

/**
 * Extra tolerance for small clock differences. A member record is rejected if its generation (process start time) lies
 * too far in the future. This value is added to that limit when the record comes from the member itself.
 *
 * The value must stay small. If we accepted a record written with a clock that was far ahead, the member could never
 * supersede that record after its clock was corrected.
 */
export const OWN_WORD_SLACK_MS = 60_000;

/**
 * The minimum interval between two dials of an address that skip its backoff. A dial skips the backoff when the peer at
 * that address is reported to have restarted, or to have refuted a failure report.
 */
export const CANDIDATE_REDIAL_MS = 5_000;

/**
 * Rate limits for the request that asks a member to list its links. This peer answers at most one request per
 * `LINKS_ANSWER_INTERVAL_MS` on each link. It sends its own requests at most once per `LINKS_REQUEST_INTERVAL_MS`,
 * which is twice as long.
 */
export const LINKS_ANSWER_INTERVAL_MS = 100;
export const LINKS_REQUEST_INTERVAL_MS = 2 * LINKS_ANSWER_INTERVAL_MS;

/** How long a quality check (a series of probes to one member) waits for outstanding answers after its last probe. */
export const QUALITY_CHECK_END_MS = 5_000;

/** The longest pause between two rounds of the probes that a peer sends to check whether it is isolated. */
export const ISOLATION_PAUSE_MS = 4_000;

/**
 * How often each member is probed, in ping periods. The member's watchers send these probes in rotation. The value must
 * be below 2, because a peer that has received nothing for two periods suspects its own network.
 */
export const PROBE_INTERVAL_PERIODS = 1.9;

/**
 * For this many ping periods after a member has failed or left, a peer is slower to declare a second member failed.
 * This applies only if the second member's port is closed and it has no other watcher. If the first member left, its
 * last messages may still report that the second member also left, and did not crash.
 */
export const JUST_DEAD_PERIODS = 3;

/** The pause after a failed attempt to link to a neighbour. */
export const LINK_BACKOFF: BackoffRange = { baseMs: 250, maxMs: 5_000 };

/**
 * How much longer a dial waits for the other peer's hello frame once TCP has connected. Timing out earlier would not
 * relieve an overloaded peer, which has to process the connection anyway. A dial whose outcome is awaited, such as a
 * seed's, gets no extra time.
 */
export const HELLO_GRACE_MS = 120_000;
/**
 * How long after a probe its late acknowledgement still counts as an answer. This lets an overloaded member clear a
 * suspicion.
 */
export const LATE_ACK_MS = 30_000;
