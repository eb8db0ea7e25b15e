// Keeps a holder from running a write that its caller has completed elsewhere. A first attempt can wait through a
// split, while its retry and a later delete succeed on the caller's side. Running it then would undo the delete.
//
// Invariant: a write runs only if the holder has received all that the caller had sent until a moment ago. A caller
// that has turned to another holder has closed the link or withdrawn its calls, and either drops them here.

import { type FrameBody, SHORT_TIMEOUT_MS } from "../model/store-frames.js";
import { PUNCTUAL_MS } from "./sender-clock.js";

/** Sends a frame that the caller acknowledges, and calls back at the acknowledgement. */
type Ask = (onAnswer: (now: number) => void) => void;

/**
 * Whether a caller may have begun its calls with this frame, and has the time to retry them after a failover. A caller
 * with a short timeout has no time for that, nor for another round trip.
 */
export function isFromPatientCaller(frame: FrameBody): boolean {
  if (frame.kind !== "calls") return frame.kind === "renew";
  return frame.calls.some(({ timeoutMs }) => timeoutMs >= SHORT_TIMEOUT_MS);
}

/** Tracks whether the caller at the other end of one channel is known to wait for its writes. */
export class CallerCheck {
  readonly #ask: Ask;
  #heardAtMs = Number.NEGATIVE_INFINITY;
  /** True from a delayed frame until the next answer. The frames behind it may be delayed too, and look punctual. */
  #isBehind = false;
  #isAsking = false;

  constructor(ask: Ask) {
    this.#ask = ask;
  }

  onFrame(mayBeLate: boolean, now: number): void {
    this.#heardAtMs = now;
    this.#isBehind ||= mayBeLate;
  }

  /**
   * Whether the caller's writes may run. If not, asks the caller. Its answer counts however long it takes, so that a
   * slow link or an overloaded holder still makes progress.
   */
  confirm(now: number): boolean {
    if (!this.#isBehind && now - this.#heardAtMs <= PUNCTUAL_MS) return true;
    if (!this.#isAsking) this.#ask((answeredAtMs) => this.#onAnswer(answeredAtMs));
    this.#isAsking = true;
    return false;
  }

  #onAnswer(now: number): void {
    this.#heardAtMs = now;
    this.#isBehind = false;
    this.#isAsking = false;
  }
}
