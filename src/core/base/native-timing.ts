// The durations of the native protocol. All derive from the ping period and the probe timeout, which
// are the two that a user sets.

import type { BackoffRange, Timing } from "./shared-timing.js";

/** The durations that the native core works with, in milliseconds. */
export interface NativeTiming {
  /** Time between two exchanges that this peer begins. */
  readonly pingPeriodMs: number;
  /** How long an answer to a probe may take; longer while this peer's own health is bad. */
  readonly probeTimeoutMs: number;
  /** How long a member is suspected at least, however many confirm that it is silent. */
  readonly minSuspicionMs: number;
  /** How long it is suspected at most, when nobody confirms it. */
  readonly maxSuspicionMs: number;
  /** How long a peer that hears from nobody doubts itself before it gives the others up. */
  readonly isolationMs: number;
  /** How long a newcomer that has not answered us is one: the watchers of an invented one need less. */
  readonly provingMs: number;
  /** How long a failure report waits for its subject to refute it. */
  readonly graceMs: number;
  /** How long a link may take to be there. */
  readonly linkTimeoutMs: number;
  /** How long one to a seed may take: when all join at once it has much to do. */
  readonly seedTimeoutMs: number;
  /** How long a member that failed or left is remembered. */
  readonly deadRetentionMs: number;
  /** How often one dead member, picked at random, is dialled to see whether it is back. */
  readonly reconnectPeriodMs: number;
  /** How often a seed that answers, but is not itself a member, is dialled. */
  readonly seedPeriodMs: number;
  /** The longest time that `leave()` spends on telling the others. */
  readonly leaveTimeoutMs: number;
}

/**
 * The durations that follow from a peer's options: suspicion lasts one ping period, or two probe
 * timeouts where that is longer, with the confirmation of most watchers and eight periods without any, isolation is doubted for sixty.
 */
export function nativeTiming(timing: Timing, probeTimeoutMs: number): NativeTiming {
  const { pingPeriodMs } = timing;
  // At least until it could have answered once more, over a fresh link where the one there is has failed.
  const minSuspicionMs = Math.max(pingPeriodMs, 2 * probeTimeoutMs);
  const maxSuspicionMs = Math.max(8 * pingPeriodMs, 2 * minSuspicionMs);
  return {
    pingPeriodMs,
    probeTimeoutMs,
    minSuspicionMs,
    maxSuspicionMs,
    provingMs: Math.max(30_000, 3 * maxSuspicionMs),
    graceMs: 2 * probeTimeoutMs,
    isolationMs: 60 * pingPeriodMs,
    linkTimeoutMs: Math.max(2_000, 4 * probeTimeoutMs),
    seedTimeoutMs: Math.max(5_000, 10 * probeTimeoutMs),
    deadRetentionMs: timing.deadRetentionMs,
    reconnectPeriodMs: timing.reconnectPeriodMs,
    seedPeriodMs: timing.seedPeriodMs,
    leaveTimeoutMs: timing.leaveTimeoutMs,
  };
}

/** Every so many periods the exchange is with the longest-untouched of all members. */
export const FAR_EXCHANGE_PERIODS = 240;
/** A newcomer exchanges after such a part of a period, and after twice, four and eight times it. */
export const FIRST_CATCH_UP_PERIODS = 1 / 16;
/** So many of the live members dial one that failed, on average, in each `reconnectPeriodMs`. */
export const RECONNECTING = 8;
/** Rumors wait this long for others when some were sent just before. */
export const RUMOR_FLUSH_MS = 2;
/** How long a probe waits that has to wait for its link first: for one dial that is sent again. */
export const DIAL_PATIENCE_MS = 1_500;
/** The longest look at a member. */
export const MAX_CHECK_MS = 5_000;
/** Watchers that are asked first, and how long later the others are. */
export const FIRST_ASKED = 3;
export const ASK_ALL_MS = 250;
/** A member suspected and cleared twice within this time is put on quality check. */
export const RELAPSE_MS = 60_000;
/** Between the two refused dials that tell of a closed port. */
export const SECOND_PORT_PROBE_MS = 50;
/** How long a watcher that still looks is waited for once most have found the port closed. */
export const ACK_PATIENCE_MS = 250;
/** How long a member is given whose port is closed, where nobody else is there: as in a cluster of two. */
export const REFUSED_ALONE_MS = 100;
/** Suspicion coordinators begin one after another, so that mostly only one does. */
export const COORDINATOR_STEP_MS = 20;
/** How long another coordinator is waited for. */
export const COORDINATOR_PATIENCE_MS = 1_500;
/** A wake-up so late means that this process, or its machine, stood still. */
export const STALL_MS = 200;
/** A link that no neighbour needs is closed after this time without use. */
export const IDLE_LINK_MS = 10_000;
/** A link is closed on which nothing came for so long, and for so many periods. */
export const STALE_LINK_MS = 60_000;
export const STALE_LINK_PERIODS = 20;
/** A peer is new for so long: it dials its neighbours without waiting for them to dial. */
export const NEWCOMER_MS = 5_000;
/** Who lets a peer join has so many periods for an answer, and no more time than that. */
export const TAUGHT_PERIODS = 5;
/** How long the side that is not to dial first waits. */
export const LINK_PATIENCE_MS = 1_000;
/** Links opened in a second for the overlay; the lists of newcomers change too fast for more. */
export const OVERLAY_LINKS_PER_SECOND = 1;
/** Probes of a quality check, and the time from one to the next. */
export const QUALITY_CHECK_PROBES = 10;
export const QUALITY_CHECK_STEP_MS = 350;
/** From so many late answers on a member counts as one that does not answer. */
export const QUALITY_CHECK_LATE = 5;
/** How long a member is left in peace after a quality check that it passed. */
export const QUALITY_CHECK_REST_MS = 30_000;
/** Failures longer ago do not count for a rejoin back-off. */
export const REJOIN_BACKOFF_MEMORY_MS = 10 * 60_000;
/** RejoinBackoff after the second failure; it doubles with each further one. */
export const REJOIN_BACKOFF_BASE_MS = 10_000;
/** How long most have to answer in time at the first return of a member that found its own line bad. */
export const BAD_LINE_REJOIN_MS = 3_000;
export const MAX_REJOIN_BACKOFF_MS = 300_000;
/** How long a difference of two lists may take to be settled. */
export const DIFFERENCE_TIMEOUT_MS = 10_000;
/** How long it is remembered that a declaration which somebody told was contradicted. */
export const REPORTER_TRUST_MEMORY_MS = 600_000;

// Of discovery/mass-join.ts.

/** A member that started so lately counts towards a mass join. No peer postpones its links for longer. */
export const MASS_JOIN_MS = 20_000;
/** Between two batches of new members: so long for each listed member, and at most this part of a period. */
export const BATCH_PAUSE_PER_MEMBER_MS = 2.5;
export const MAX_BATCH_PAUSE_PERIODS = 1 / 2;
/** The list has stopped growing after so many pauses without a new member. */
export const QUIET_PAUSES = 3;

// Of self/clock-comparison.ts.

/** With many links, a peer compares their clocks at most so often. */
export const CLOCK_COMPARISON_MS = 100;
/** After its clock jumped, a peer compares the clocks of others in each of so many periods. */
export const COMPARED_PERIODS = 60;

// Of self/warnings.ts.

/** What is not seen again for so long has passed. */
export const WARNING_LASTS_MS = 10 * 60_000;
/** What may settle by itself is told of once it was seen again so long after the first time. */
export const WARNING_SETTLES_MS = 10_000;

// Of self/refutation.ts.

/** The probes of the last while by which a peer tells that it is itself in trouble. */
export const TROUBLE_MEMORY_MS = 15_000;

// Of self/self-correction.ts.

/** People are told of a start of ours that is said to be so far in the future. */
export const FUTURE_WARNING_MS = 3_600_000;

// Of self/leaving.ts.

/** A leaving peer also reports others that left within this time. */
export const LEFT_LATELY_MS = 5_000;

// Of self/wall-clock.ts.

/** How long a member is remembered that was given up without ever having answered. */
export const UNPROVEN_RETENTION_MS = 10 * 60_000;
/** Two clocks that are so near each other bear each other out: of two that are wrong, few are wrong by the same. */
export const SAME_CLOCK_MS = 60 * 60_000;

// Of self/address-conflict.ts.

/** So long lies between two times that a peer outdoes what is said of its address, at least. */
export const RISE_PERIOD_MS = 500;
/** Outdone again within so long, it is a row. */
export const CONFLICT_SERIES_MS = 5_000;
/** Who keeps still looks again after so long, and then ever more rarely. */
export const FIRST_ADDRESS_CHECK_MS = 30_000;
export const LONGEST_ADDRESS_CHECK_MS = 5 * 60_000;

// Of updates/disputed-info.ts.

/** What is taken back, is so within that time: a member hears of it at once, and answers twice a second at most. */
export const TAKEN_BACK_MS = 2_000;
/** Who took something back so often stays in dispute for so long. */
export const DISPUTE_MS = 15_000;

// Of updates/record-admission.ts.

/**
 * The clocks by which members judge differ a little. Not more: a member whose clock was ahead by as much, and is set, would
 * never rise above what we believed of it.
 */
export const OWN_WORD_SLACK_MS = 60_000;

// Of updates/newcomers.ts.

/** A candidate that is said to have been started anew, or to have refuted, is dialled at once, at most so often. */
export const CANDIDATE_REDIAL_MS = 5_000;

// Of links/link-inquiries.ts.

/** On one link an answer is given at most so often, and asked for somewhat more rarely. */
export const LINKS_TOLD_PERIOD_MS = 100;
export const LINKS_ASKED_PERIOD_MS = 2 * LINKS_TOLD_PERIOD_MS;

// Of detection/link-quality.ts.

/** After the last probe of a quality check its end is this far away at most. */
export const QUALITY_CHECK_END_MS = 5_000;

// Of detection/isolation.ts.

/** The longest pause between two rounds of probes by which a peer checks whether it is cut off. */
export const ISOLATION_PAUSE_MS = 4_000;

// Of detection/exchange-partner.ts.

/**
 * An exchange that the other side began does not show that it hears us. So we begin one with each neighbour after so many
 * rounds, and one with any after so many periods: a peer without recent acks must not declare failures.
 */
export const OWN_ROUNDS = 2;
export const OWN_PERIODS = 1.5;
/** A round has so many periods for each neighbour. With 1, neighbours fall due just before their turn, a third more often. */
export const ROUND_PERIODS_EACH = 1.25;

// Of detection/suspicion.ts.

/** For so many periods after a member went, another may be about to leave too. */
export const JUST_DEAD_PERIODS = 3;

// Of links/neighbour-links.ts.

/** The pause after a failed attempt to link to a neighbour. */
export const LINK_BACKOFF: BackoffRange = { baseMs: 250, maxMs: 5_000 };
