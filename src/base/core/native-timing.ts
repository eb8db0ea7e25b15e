// The durations of the native protocol. All derive from the ping period and the probe timeout, which
// are the two that a user sets.

import type { BackoffRange, Timing } from "./shared-timing.js";

/** The durations that the native core works with, in milliseconds. */
export interface NativeTiming {
  /** The unit of the exchange schedule: see `TURN_PERIODS`. */
  readonly pingPeriodMs: number;
  /** How long an answer to a probe may take; longer while this peer's own health is bad. */
  readonly probeTimeoutMs: number;
  /** A wake-up this late means that the process or its machine stalled. */
  readonly stallMs: number;
  /** The suspicion timeout when enough watchers confirm that the member is silent. */
  readonly minSuspicionMs: number;
  /** The suspicion timeout when no watcher confirms it. */
  readonly maxSuspicionMs: number;
  /** How long a peer that hears from nobody doubts itself before it gives the others up. */
  readonly isolationMs: number;
  /** How long a member that has not answered us counts as a newcomer. An invented one is declared failed sooner. */
  readonly provingMs: number;
  /** How long a failure report waits for its subject to refute it. */
  readonly graceMs: number;
  /** The timeout for opening a link. */
  readonly linkTimeoutMs: number;
  /** The timeout for opening a link to a seed, which is busy when all peers join at once. */
  readonly seedTimeoutMs: number;
  /** How long a member that failed or left is remembered. */
  readonly deadRetentionMs: number;
  /** How often one dead member, picked at random, is dialled to see whether it is back. */
  readonly reconnectPeriodMs: number;
  /** The longest time that `leave()` spends telling the others. */
  readonly leaveTimeoutMs: number;
}

/**
 * Derives the durations from a peer's options. A suspicion that most watchers confirm lasts one ping period, or two
 * probe timeouts if that is longer. An unconfirmed one lasts at least eight periods, and isolation sixty.
 */
export function nativeTiming(timing: Timing, probeTimeoutMs: number): NativeTiming {
  const { pingPeriodMs } = timing;
  // Long enough for the member to answer once more, over a fresh link if the existing one has failed.
  const minSuspicionMs = Math.max(pingPeriodMs, 2 * probeTimeoutMs);
  const maxSuspicionMs = Math.max(8 * pingPeriodMs, 2 * minSuspicionMs);
  return {
    pingPeriodMs,
    probeTimeoutMs,
    // A round trip takes up to four turns of an event loop that both ends share.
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

/** Once in this many periods, the exchange is with the least recently contacted non-neighbour. */
export const FAR_EXCHANGE_PERIODS = 240;
/** A newcomer's first extra exchange comes after this fraction of a period. The pause then doubles three times. */
export const FIRST_CATCH_UP_PERIODS = 1 / 16;
/** How long rumors wait to be batched if others were just sent. */
export const RUMOR_FLUSH_MS = 2;
/** A rumor is lone if none was sent for this time. */
export const RUMOR_QUIET_MS = 100;
/** The timeout of a probe whose link is still opening. It allows for one retransmission of the dial. */
export const DIAL_PATIENCE_MS = 1_500;
/** The deadline of a reachability check, unless two probe timeouts are longer. */
export const MAX_CHECK_MS = 5_000;
/** The number of watchers that are asked first, and the delay before the rest are. */
export const FIRST_ASKED = 3;
export const ASK_ALL_MS = 250;
/** A member that is suspected and cleared twice within this time gets a quality check. */
export const RELAPSE_MS = 60_000;
/** The pause between the two refused dials that prove a closed port. */
export const SECOND_PORT_PROBE_MS = 50;
/** How long to wait for a watcher that is still checking, once most have found the port closed. */
export const ACK_PATIENCE_MS = 250;
/** The suspicion timeout for a closed port when there is no other watcher, as in a cluster of two. */
export const REFUSED_ALONE_MS = 100;
/** The stagger between would-be suspicion coordinators, so that usually only one starts. */
export const COORDINATOR_STEP_MS = 20;
/** How long to wait for another coordinator. */
export const COORDINATOR_PATIENCE_MS = 1_500;
/** The upper bound of `stallMs`. */
const STALL_MS = 200;
/** A link that no neighbour needs is closed after this time without use. */
export const IDLE_LINK_MS = 10_000;
/** A link is closed once it has received nothing for both this time and this number of periods. */
export const STALE_LINK_MS = 60_000;
export const STALE_LINK_PERIODS = 20;
/** The same time for a link that serves only messages. Calls spread over many members, so each link is used rarely. */
export const MESSAGE_LINK_MS = 5 * 60_000;
/** A link that a feature keeps is probed after this much silence, so that neither end closes it as stale. */
export const KEEP_ALIVE_MS = 45_000;
/** How long a peer counts as a newcomer, which dials its neighbours without waiting for them. */
export const NEWCOMER_MS = 5_000;
/** The probe timeout, in periods, for the member that a peer joins through. It is capped at `NEWCOMER_MS`. */
export const JOIN_PROBE_PERIODS = 5;
/** How long the side that should not dial first waits before it dials. */
export const LINK_PATIENCE_MS = 1_000;
/** The rate at which overlay links are opened. Newcomers' lists change too fast for more to be useful. */
export const OVERLAY_LINKS_PER_SECOND = 1;
/** Probes of a quality check, and the time from one to the next. */
export const QUALITY_CHECK_PROBES = 10;
export const QUALITY_CHECK_STEP_MS = 350;
/** A member fails a quality check with this many late answers. */
export const QUALITY_CHECK_LATE = 5;
/** How long a member is exempt from our own quality checks after one ends. */
export const QUALITY_CHECK_REST_MS = 30_000;
/** Older failures do not count for the rejoin backoff. */
export const REJOIN_BACKOFF_MEMORY_MS = 10 * 60_000;
/** The rejoin backoff after the second failure. It doubles with each further one. */
export const REJOIN_BACKOFF_BASE_MS = 10_000;
/** The rejoin backoff after the first failure, for a member that found its own network bad. */
export const BAD_LINE_REJOIN_MS = 3_000;
export const MAX_REJOIN_BACKOFF_MS = 300_000;
/** The timeout for resolving the difference between two lists. */
export const DIFFERENCE_TIMEOUT_MS = 10_000;
/** How long a refuted declaration counts against its reporter. */
export const REPORTER_TRUST_MEMORY_MS = 600_000;

/** A member that started within this time counts towards a mass join. No peer postpones its links for longer. */
export const MASS_JOIN_MS = 20_000;
/** The pause between batches of new members: this much per listed member, up to this fraction of a period. */
export const BATCH_PAUSE_PER_MEMBER_MS = 2.5;
export const MAX_BATCH_PAUSE_PERIODS = 1 / 2;
/** The list has stopped growing after this many pauses without a new member. */
export const QUIET_PAUSES = 3;

/** The minimum interval between clock comparisons for a peer with many links. */
export const CLOCK_COMPARISON_MS = 100;
/** After its clock jumps, a peer compares clocks in each of this many periods. */
export const COMPARED_PERIODS = 60;

/** A warning expires if its cause does not recur within this time. */
export const WARNING_LASTS_MS = 10 * 60_000;
/** A problem that may settle by itself is reported only if it recurs this long after it was first seen. */
export const WARNING_SETTLES_MS = 10_000;

/** The window of recent probes by which a peer judges whether it is itself in trouble. */
export const TROUBLE_MEMORY_MS = 15_000;

/** A peer warns if another reports a boot of it this far in the future. */
export const FUTURE_WARNING_MS = 3_600_000;

/** A leaving peer also reports others that left within this time. */
export const LEFT_LATELY_MS = 5_000;

/** How long the tombstone of a member that never answered is kept. */
export const UNPROVEN_RETENTION_MS = 10 * 60_000;
/** Two clocks this close confirm each other, since two wrong clocks are rarely wrong by the same amount. */
export const SAME_CLOCK_MS = 60 * 60_000;

/** The minimum interval between a peer's refutations of a rival at its address. */
export const RISE_PERIOD_MS = 500;
/** Conflicts within this time of the last refutation form a series. */
export const CONFLICT_SERIES_MS = 5_000;
/** The first and the longest interval at which a peer that has yielded checks its address. */
export const FIRST_ADDRESS_CHECK_MS = 30_000;
export const LONGEST_ADDRESS_CHECK_MS = 5 * 60_000;

/**
 * A change that is undone within this time counts as refuted: a member hears of it at once, and answers at most twice a
 * second.
 */
export const TAKEN_BACK_MS = 2_000;
/** The window in which repeated refutations put a member's info in dispute. */
export const DISPUTE_MS = 15_000;

/**
 * Allows for small differences between the members' clocks. It must stay small: a member whose clock was this far
 * ahead, and is then corrected, would never rise above the record that we accepted.
 */
export const OWN_WORD_SLACK_MS = 60_000;

/** The minimum interval between immediate dials of a candidate that reportedly restarted or refuted a claim. */
export const CANDIDATE_REDIAL_MS = 5_000;

/** The minimum intervals between answers, and between inquiries, on one link. */
export const LINKS_TOLD_PERIOD_MS = 100;
export const LINKS_ASKED_PERIOD_MS = 2 * LINKS_TOLD_PERIOD_MS;

/** How long a quality check waits for results after its last probe. */
export const QUALITY_CHECK_END_MS = 5_000;

/** The longest pause between two rounds of probes by which a peer checks whether it is cut off. */
export const ISOLATION_PAUSE_MS = 4_000;

/**
 * The periods between two probes of one member by its watchers. It is below 2, after which a peer that has heard nothing
 * doubts its own network.
 */
export const TURN_PERIODS = 1.9;

/** For this many periods after one member goes, another may be about to leave too. */
export const JUST_DEAD_PERIODS = 3;

/** The pause after a failed attempt to link to a neighbour. */
export const LINK_BACKOFF: BackoffRange = { baseMs: 250, maxMs: 5_000 };

/** How much longer a dial waits for its hello once TCP has connected. Its target pays for it even if it is given up. */
export const HELLO_GRACE_MS = 120_000;
/** How long a late ack still counts as an answer. An overloaded member must be able to clear a suspicion. */
export const LATE_ACK_MS = 30_000;
