// Decides when a link may push its next frame of topic messages. An idle link pushes each message at once. A busy link
// pauses between frames, so that the messages of each pause share one frame.
//
// A link is busy if it exceeds a fixed rate of frames, or if it is congested: the network or the neighbour cannot keep
// up. The send buffer shows congestion too late, because it holds seconds of small frames. So a link that pushes often
// adds a probe to some of its frames, and watches for a rise in the round-trip time.

import { backoffMs } from "../../../base/core/random.js";
import { RateLimit } from "../../../base/core/throttling/rate-limit.js";
import type { BackoffRange } from "../../../base/core/timing/shared-timing.js";
import type { TopicCheck } from "../model/topic-frames.js";

/**
 * A probe is a delivery check that lists no logs, so the neighbour confirms it as soon as it has read the earlier
 * frames. The publish queue counts its own checks from 1, and never reaches this ID.
 */
export const PROBE: TopicCheck = { type: "topic-check", id: Number.MAX_SAFE_INTEGER, heads: [] };

/** The token bucket that limits a link's rate of frames. A push that includes our own messages costs one token. */
const TOKENS_PER_SECOND = 2_000;
const TOKENS_BURST = 200;
/**
 * The cost of a push that has only relayed messages. Relays cause most of the frames in a large cluster, and the higher
 * cost makes them start batching at a lower message rate.
 */
const RELAY_TOKENS = 6;
/**
 * The bounds of the pause between two pushes on a congested link. Within them, the pause is half of the unconfirmed
 * probe's delay, so that a longer queue drains faster.
 */
const MIN_PAUSE_MS = 5;
const MAX_PAUSE_MS = 40;
const PUSHES_PER_PROBE = 16;
/** A probe is late, and its link congested, once the probe takes this much longer than the shortest round trip. */
const MAX_QUEUE_DELAY_MS = 10;
/**
 * How long a link still counts as congested after a late confirmation. The time starts short, because the cause may be
 * one garbage collection. It doubles whenever congestion returns within `RELAPSE_MS`, because each attempt to push
 * without pauses builds a queue on a slow link.
 */
const CONGESTION_BACKOFF: BackoffRange = { baseMs: 100, maxMs: 5_000 };
const RELAPSE_MS = 250;

/** Paces the pushes on one link. */
export class PushPacer {
  readonly #tokens: RateLimit;
  readonly #canProbe: boolean;
  #pushedAtMs = Number.NEGATIVE_INFINITY;
  #pushesUntilProbe = 1;
  /** When the unconfirmed probe was sent. A link has at most one. */
  #probedAtMs: number | undefined;
  #minRoundTripMs: number | undefined;
  #congestedUntilMs = Number.NEGATIVE_INFINITY;
  #backoffCount = 0;

  /** `canProbe` is false for a neighbour of release 070bc21, which has no delivery checks. Its link always pauses. */
  constructor(canProbe: boolean, now: number) {
    this.#canProbe = canProbe;
    this.#tokens = new RateLimit(TOKENS_PER_SECOND, now, TOKENS_BURST);
  }

  get isProbeDue(): boolean {
    return this.#canProbe && this.#pushesUntilProbe <= 0 && this.#probedAtMs === undefined;
  }

  isCongested(now: number): boolean {
    return now < this.#congestedUntilMs || this.#probeDelayMs(now) > MAX_QUEUE_DELAY_MS;
  }

  /** The earliest time for the next push. */
  nextAtMs(now: number): number {
    const atMs = this.#tokens.nextAtMs(now);
    if (this.#canProbe && !this.isCongested(now)) return atMs;
    const pauseMs = Math.min(MAX_PAUSE_MS, Math.max(MIN_PAUSE_MS, this.#probeDelayMs(now) / 2));
    return Math.max(atMs, this.#pushedAtMs + pauseMs);
  }

  onPush(hasOwnMessages: boolean, now: number): void {
    // Take tokens only if they are available. Pushes of requested or large messages do not wait for a token, and must
    // not leave a debt that delays later messages.
    this.#tokens.take(now, hasOwnMessages ? 1 : RELAY_TOKENS);
    // A link whose pushes are already further apart than the shortest pause needs no probes, unless it is congested.
    if (now < this.#pushedAtMs + MIN_PAUSE_MS || this.isCongested(now)) this.#pushesUntilProbe -= 1;
    this.#pushedAtMs = now;
  }

  onProbeSent(now: number): void {
    this.#probedAtMs = now;
    this.#pushesUntilProbe = PUSHES_PER_PROBE;
  }

  onProbeConfirmed(now: number): void {
    if (this.#probedAtMs === undefined) return;
    if (this.#probeDelayMs(now) > MAX_QUEUE_DELAY_MS) {
      const isRelapse = this.#probedAtMs < this.#congestedUntilMs + RELAPSE_MS;
      this.#backoffCount = isRelapse ? this.#backoffCount + 1 : 1;
      this.#congestedUntilMs = now + backoffMs(this.#backoffCount, CONGESTION_BACKOFF);
    }
    this.#minRoundTripMs = Math.min(this.#minRoundTripMs ?? Infinity, now - this.#probedAtMs);
    this.#probedAtMs = undefined;
  }

  /**
   * By how much the wait for the unconfirmed probe exceeds the shortest round trip. The whole wait for a link's first
   * probe counts, because the neighbour may be overloaded already.
   */
  #probeDelayMs(now: number): number {
    if (this.#probedAtMs === undefined) return 0;
    return now - this.#probedAtMs - (this.#minRoundTripMs ?? 0);
  }
}
