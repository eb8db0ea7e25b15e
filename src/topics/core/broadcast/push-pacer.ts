// Decides when a link may push its next frame of topic messages. An idle link pushes each message at once. A busy link
// pauses between frames, so that the messages of each pause share one frame.
//
// A link is busy if it exceeds a fixed rate of frames, or if it is congested: the network or the neighbour cannot keep
// up. The send buffer shows congestion too late, because it holds seconds of small frames. So a link that pushes often
// adds a probe to some of its frames, and watches for a rise in the round-trip time. A confirmation that is delayed on
// its way back looks the same, so the pauses must stay short.

import { backoffMs } from "../../../base/core/random.js";
import { RateLimit } from "../../../base/core/throttling/rate-limit.js";
import type { BackoffRange } from "../../../base/core/timing/shared-timing.js";
import type { TopicCheck } from "../model/topic-frames.js";

/**
 * A probe is a delivery check that lists no logs. The neighbour confirms it once it has read the earlier frames and
 * confirmed the earlier checks. The publish queue counts its own checks from 1, and never reaches this ID.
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
/** The pause between two pushes on a congested link. */
const PAUSE_MS = 5;
/**
 * The pause while a late probe is still unconfirmed: a share of the probe's delay, within bounds. It lets the queue
 * drain, even at an overloaded member to which many neighbours push.
 */
const DRAINING_PAUSE = { share: 1 / 8, minMs: 10, maxMs: 40 };
const PUSHES_PER_PROBE = 16;
/** A probe is late, and its link congested, once the probe takes this much longer than the shortest round trip. */
const MAX_QUEUE_DELAY_MS = 10;
/**
 * How long a link still counts as congested after a late confirmation. The time starts short, because the cause may be
 * one garbage collection. It doubles with each further late probe, because each attempt to push without pauses builds a
 * queue on a slow link.
 */
const CONGESTION_BACKOFF: BackoffRange = { baseMs: 100, maxMs: 5_000 };
/**
 * The backoff resets after this many timely probes on a link that does not pause. Elapsed time would not prove a
 * recovery, because a slow link is also calm between two bursts.
 */
const PROBES_TO_RECOVER = 8;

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
  #lateProbes = 0;
  #timelyProbes = 0;

  /** `canProbe` is false for a neighbour of release 070bc21, which has no delivery checks. Its link always pauses. */
  constructor(canProbe: boolean, now: number) {
    this.#canProbe = canProbe;
    this.#tokens = new RateLimit(TOKENS_PER_SECOND, now, TOKENS_BURST);
  }

  get isProbeDue(): boolean {
    return this.#canProbe && this.#pushesUntilProbe <= 0 && this.#probedAtMs === undefined;
  }

  isCongested(now: number): boolean {
    return now < this.#congestedUntilMs || this.#isProbeLate(now);
  }

  /** The earliest time for the next push. Pushes of requested or large messages may ignore it. */
  nextAtMs(now: number): number {
    const atMs = this.#tokens.nextAtMs(now);
    if (this.#canProbe && !this.isCongested(now)) return atMs;
    return Math.max(atMs, this.#pushedAtMs + this.#pauseMs(now));
  }

  onPush(hasOwnMessages: boolean, now: number): void {
    // Take tokens only if they are available. Pushes of requested or large messages do not wait for a token, and must
    // not leave a debt that delays later messages.
    this.#tokens.take(now, hasOwnMessages ? 1 : RELAY_TOKENS);
    // A link whose pushes are already a pause apart needs no probes. A congested link keeps probing, because its queue
    // may still be growing.
    if (now < this.#pushedAtMs + PAUSE_MS || this.isCongested(now)) this.#pushesUntilProbe -= 1;
    this.#pushedAtMs = now;
  }

  onProbeSent(now: number): void {
    this.#probedAtMs = now;
    this.#pushesUntilProbe = PUSHES_PER_PROBE;
  }

  onProbeConfirmed(now: number): void {
    if (this.#probedAtMs === undefined) return;
    if (this.#isProbeLate(now)) {
      this.#lateProbes = this.#timelyProbes < PROBES_TO_RECOVER ? this.#lateProbes + 1 : 1;
      this.#timelyProbes = 0;
      this.#congestedUntilMs = now + backoffMs(this.#lateProbes, CONGESTION_BACKOFF);
    } else if (now >= this.#congestedUntilMs) this.#timelyProbes += 1;
    this.#minRoundTripMs = Math.min(this.#minRoundTripMs ?? Infinity, now - this.#probedAtMs);
    this.#probedAtMs = undefined;
  }

  #pauseMs(now: number): number {
    if (!this.#isProbeLate(now)) return PAUSE_MS;
    const { share, minMs, maxMs } = DRAINING_PAUSE;
    return Math.min(maxMs, Math.max(minMs, share * this.#probeDelayMs(now)));
  }

  #isProbeLate(now: number): boolean {
    return this.#probeDelayMs(now) > MAX_QUEUE_DELAY_MS;
  }

  #probeDelayMs(now: number): number {
    if (this.#probedAtMs === undefined) return 0;
    // The whole wait for a link's first probe counts as a delay, because the neighbour may be overloaded already.
    return now - this.#probedAtMs - (this.#minRoundTripMs ?? 0);
  }
}
