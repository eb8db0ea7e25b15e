// The durations of the native protocol. All derive from the ping period and the probe timeout, which
// are the two that a user sets.

import type { Timing } from "./timing.js";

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
  return {
    pingPeriodMs,
    probeTimeoutMs,
    minSuspicionMs,
    maxSuspicionMs: Math.max(8 * pingPeriodMs, 2 * minSuspicionMs),
    isolationMs: 60 * pingPeriodMs,
    linkTimeoutMs: Math.max(2_000, 4 * probeTimeoutMs),
    seedTimeoutMs: Math.max(5_000, 10 * probeTimeoutMs),
    deadRetentionMs: timing.deadRetentionMs,
    reconnectPeriodMs: timing.reconnectPeriodMs,
    seedPeriodMs: timing.seedPeriodMs,
    leaveTimeoutMs: timing.leaveTimeoutMs,
  };
}

/** How long a newcomer that has not answered us is one: the watchers of an invented one need less. */
export function provingMs({ maxSuspicionMs }: NativeTiming): number {
  return Math.max(30_000, 3 * maxSuspicionMs);
}

/** Every so many periods the exchange is with the longest-untouched of all members. */
export const FAR_EXCHANGE_PERIODS = 60;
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
