// Keeps a holder from running a write that its caller has completed elsewhere. A first attempt can wait through a
// split, while its retry and a later delete succeed on the caller's side. Running it then would undo the delete.
//
// A caller that turns to another holder closes the link or withdraws its calls, and either drops them here. So the
// holder only has to read what the caller has sent since. It asks for an acknowledgement, which arrives behind that.

import { type Silence, TICKS_UNTIL_SILENT } from "../liveness/silence.js";

/**
 * A healed link delivers its backlog within `ms`. A late write waits no longer, nor more than `ofTimeout`, because on a
 * slow link the acknowledgement queues behind all later calls.
 */
const BACKLOG = { ms: 500, ofTimeout: 0.25 };
/** A caller may be out of reach if it sends nothing for this many ticks. A stall of the holder counts as one tick. */
const OUT_OF_REACH_TICKS = 2 * TICKS_UNTIL_SILENT;

/** Sends a frame that the caller acknowledges, and calls back at the acknowledgement. */
type Ask = (onAnswer: (now: number) => void) => void;

/** Tracks whether the caller at the other end of one channel is known to wait for its writes. */
export class CallerCheck {
  readonly #silence: Silence;
  readonly #ask: Ask;
  #heardAtTick = 0;
  #lateAtMs = Number.NEGATIVE_INFINITY;
  #answeredAtMs = Number.NEGATIVE_INFINITY;
  #isOutOfReach = false;
  #isAsking = false;

  constructor(silence: Silence, ask: Ask) {
    this.#silence = silence;
    this.#ask = ask;
  }

  onFrame(mayBeLate: boolean, now: number): void {
    this.#heardAtTick = this.#silence.tickCount;
    if (mayBeLate) this.#lateAtMs = now;
  }

  /** Whether a write that arrived with `timeoutMs` left may run. If not, asks the caller. */
  confirm(arrivedAtMs: number, timeoutMs: number, now: number): boolean {
    this.#isOutOfReach ||= this.#silence.tickCount - this.#heardAtTick >= OUT_OF_REACH_TICKS;
    if (!this.#isOutOfReach && !this.#awaitsBacklog(arrivedAtMs, timeoutMs, now)) return true;
    if (!this.#isAsking) this.#ask((answeredAtMs) => this.#onAnswer(answeredAtMs));
    this.#isAsking = true;
    return false;
  }

  /** The frames that follow a late frame count as late too, because they look punctual beside it. */
  #awaitsBacklog(arrivedAtMs: number, timeoutMs: number, now: number): boolean {
    const sinceMs = Math.min(arrivedAtMs, this.#lateAtMs);
    const waitMs = Math.min(BACKLOG.ms, BACKLOG.ofTimeout * timeoutMs);
    return this.#answeredAtMs < sinceMs && now < sinceMs + waitMs;
  }

  #onAnswer(now: number): void {
    this.#answeredAtMs = now;
    this.#isOutOfReach = false;
    this.#isAsking = false;
  }
}
