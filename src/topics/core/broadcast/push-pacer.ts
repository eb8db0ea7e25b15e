// Decides when a link may push its next frame of topic messages. An idle link pushes each message at once. A busy link
// pauses between frames, so that the messages of each pause share one frame.
//
// A link is busy if it exceeds a fixed rate of frames, or if it is saturated: the network or the neighbour cannot keep
// up. The send buffer shows saturation too late, because it holds seconds of small frames. So a link that pushes often
// adds a beacon to some of its frames, and watches for a rise in the round-trip time. A confirmation that is delayed on
// its way back looks the same, so the pauses must stay short.

import { backoffMs } from "../../../base/core/random.js";
import { RateLimit } from "../../../base/core/throttling/rate-limit.js";
import type { BackoffRange } from "../../../base/core/timing/shared-timing.js";
import type { TopicCheck } from "../model/topic-frames.js";

/**
 * A beacon is a delivery check that lists no logs. The neighbour confirms it once it has read the earlier frames and
 * confirmed the earlier checks. The publish queue counts its own checks from 1, and never reaches this ID.
 */
export const BEACON: TopicCheck = { type: "topic-check", id: Number.MAX_SAFE_INTEGER, heads: [] };

/** The token bucket that limits a link's rate of frames. A push that includes our own messages costs one token. */
const TOKENS_PER_SECOND = 2_000;
const TOKENS_BURST = 200;
/**
 * The cost of a push that has only relayed messages. Relays cause most of the frames in a large cluster, and the higher
 * cost makes them start batching at a lower message rate.
 */
const RELAY_TOKENS = 6;
/** The pause between two pushes on a saturated link. */
const PAUSE_MS = 5;
/**
 * The pause while a late beacon is still unconfirmed: a share of the beacon's delay, within bounds. It lets the queue
 * drain, even at an overloaded member to which many neighbours push.
 */
const DRAINING_PAUSE = { share: 1 / 8, minMs: 10, maxMs: 40 };
const PUSHES_PER_BEACON = 16;
/** A beacon is late, and its link saturated, once the beacon takes this much longer than the shortest round trip. */
const MAX_QUEUE_DELAY_MS = 10;
/**
 * How long a link still counts as saturated after a late confirmation. The time starts short, because the cause may be
 * one garbage collection. It doubles with each further late beacon, because each attempt to push without pauses builds
 * a queue on a slow link.
 */
const SATURATION_BACKOFF: BackoffRange = { baseMs: 100, maxMs: 5_000 };
/**
 * The backoff resets after this many timely beacons on a link that does not pause. Elapsed time would not prove a
 * recovery, because a slow link is also calm between two bursts.
 */
const BEACONS_TO_RECOVER = 8;

/** Paces the pushes on one link. */
export class PushPacer {
  readonly #tokens: RateLimit;
  #pushedAtMs = Number.NEGATIVE_INFINITY;
  #pushesUntilBeacon = 1;
  /** When the unconfirmed beacon was sent. A link has at most one. */
  #beaconSentAtMs: number | undefined;
  #minRoundTripMs: number | undefined;
  #saturatedUntilMs = Number.NEGATIVE_INFINITY;
  #lateBeacons = 0;
  #timelyBeacons = 0;

  constructor(now: number) {
    this.#tokens = new RateLimit(TOKENS_PER_SECOND, now, TOKENS_BURST);
  }

  get isBeaconDue(): boolean {
    return this.#pushesUntilBeacon <= 0 && this.#beaconSentAtMs === undefined;
  }

  isSaturated(now: number): boolean {
    return now < this.#saturatedUntilMs || this.#isBeaconLate(now);
  }

  /** The earliest time for the next push. Pushes of requested or large messages may ignore it. */
  nextAtMs(now: number): number {
    const atMs = this.#tokens.nextAtMs(now);
    if (!this.isSaturated(now)) return atMs;
    return Math.max(atMs, this.#pushedAtMs + this.#pauseMs(now));
  }

  onPush(hasOwnMessages: boolean, now: number): void {
    // Take tokens only if they are available. Pushes of requested or large messages do not wait for a token, and must
    // not leave a debt that delays later messages.
    this.#tokens.take(now, hasOwnMessages ? 1 : RELAY_TOKENS);
    // A link whose pushes are already a pause apart needs no beacons. A saturated link keeps sending them, because
    // its queue may still be growing.
    if (now < this.#pushedAtMs + PAUSE_MS || this.isSaturated(now)) this.#pushesUntilBeacon -= 1;
    this.#pushedAtMs = now;
  }

  onBeaconSent(now: number): void {
    this.#beaconSentAtMs = now;
    this.#pushesUntilBeacon = PUSHES_PER_BEACON;
  }

  onBeaconConfirmed(now: number): void {
    if (this.#beaconSentAtMs === undefined) return;
    if (this.#isBeaconLate(now)) {
      this.#lateBeacons = this.#timelyBeacons < BEACONS_TO_RECOVER ? this.#lateBeacons + 1 : 1;
      this.#timelyBeacons = 0;
      this.#saturatedUntilMs = now + backoffMs(this.#lateBeacons, SATURATION_BACKOFF);
    } else if (now >= this.#saturatedUntilMs) this.#timelyBeacons += 1;
    this.#minRoundTripMs = Math.min(this.#minRoundTripMs ?? Infinity, now - this.#beaconSentAtMs);
    this.#beaconSentAtMs = undefined;
  }

  #pauseMs(now: number): number {
    if (!this.#isBeaconLate(now)) return PAUSE_MS;
    const { share, minMs, maxMs } = DRAINING_PAUSE;
    return Math.min(maxMs, Math.max(minMs, share * this.#beaconDelayMs(now)));
  }

  #isBeaconLate(now: number): boolean {
    return this.#beaconDelayMs(now) > MAX_QUEUE_DELAY_MS;
  }

  #beaconDelayMs(now: number): number {
    if (this.#beaconSentAtMs === undefined) return 0;
    // The whole wait for a link's first beacon counts as a delay, because the neighbour may be overloaded already.
    return now - this.#beaconSentAtMs - (this.#minRoundTripMs ?? 0);
  }
}
