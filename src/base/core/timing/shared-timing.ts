// The durations of the native and the legacy protocol, with their defaults. Some of them are also peer options. See
// native-timing.ts for the native protocol's further durations.

/** The intervals and timeouts of the membership protocol, in milliseconds. */
export interface Timing {
  /** The interval between the anti-entropy exchanges (comparisons of member lists) that this peer starts. */
  readonly pingPeriodMs: number;
  /**
   * Legacy protocol: the timeout of an anti-entropy exchange. If it expires, this peer pings the other peer to find out
   * whether that peer is still alive.
   */
  readonly exchangeTimeoutMs: number;
  /** Legacy protocol: how long a ping may take. */
  readonly pingTimeoutMs: number;
  /** How long a member that failed or left is remembered, and occasionally redialled. */
  readonly deadRetentionMs: number;
  /** How often one dead member, picked at random, is dialled to check whether it has returned. */
  readonly reconnectPeriodMs: number;
  /** How often a seed that answers, but is not itself a member, is dialled. */
  readonly seedPeriodMs: number;
  /** The longest time that `leave()` spends announcing the departure to other members. */
  readonly leaveTimeoutMs: number;
}

/** The defaults of {@link Timing}. */
export const DEFAULT_TIMING: Timing = {
  pingPeriodMs: 1_000,
  exchangeTimeoutMs: 2_000,
  pingTimeoutMs: 1_000,
  deadRetentionMs: 24 * 60 * 60 * 1_000,
  reconnectPeriodMs: 2_000,
  seedPeriodMs: 30_000,
  leaveTimeoutMs: 5_000,
};

/** The initial and maximum delay of an exponential backoff. */
export interface BackoffRange {
  readonly baseMs: number;
  readonly maxMs: number;
}

/** Backoff for a seed that does not answer: quick retries at first, then every few seconds for ever. */
export const SEED_BACKOFF: BackoffRange = { baseMs: 250, maxMs: 5_000 };
/**
 * Backoff for redialling a member that this peer considers dead but other peers report as live. It is short, so that a
 * restarted member is found within seconds.
 */
export const DEAD_BACKOFF: BackoffRange = { baseMs: 250, maxMs: 5_000 };
/**
 * Backoff for an address that has never answered. It is long because other peers may keep relaying a forged address
 * indefinitely.
 */
export const CANDIDATE_BACKOFF: BackoffRange = { baseMs: 1_000, maxMs: 60_000 };
/**
 * Backoff between direct checks of a live member. This peer asks the member for its own record when other peers relay a
 * record about it that this peer does not trust.
 */
export const CHECK_BACKOFF: BackoffRange = { baseMs: 500, maxMs: 60_000 };

/**
 * After a stall at least this long, a peer stops advertising legacy members until they answer again. A member may have
 * died during the stall, and the other peers may already have forgotten it.
 */
export const AWAY_MS = 60_000;
