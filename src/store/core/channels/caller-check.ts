// Keeps a holder from running a write that its caller has since completed at another holder. For example, the first
// attempt of a `set` waits in the network through a split, while its retry and a later `delete` succeed on the caller's
// side. If the first attempt then ran, it would undo the delete.
//
// A caller that turns to another holder closes the link or withdraws its calls. Either makes this holder drop them, so
// it only has to read the caller's later frames before it runs the write. To know that it has read them, it sends a
// frame and waits for the acknowledgement, which the link delivers after everything that the caller sent earlier.
//
// The check is not a proof. docs/start/guarantees.md lists the late writes that can still run.

import { type Silence, TICKS_UNTIL_SILENT } from "../liveness/silence.js";

/**
 * A write that arrived late waits for the acknowledgement for at most `ms`, in which a healed link should deliver its
 * backlog, and for at most the fraction `ofTimeout` of its timeout. Without these limits, writes would time out on a
 * slow link, where the acknowledgement queues behind all later calls.
 */
const BACKLOG = { ms: 500, ofTimeout: 0.25 };
/**
 * A caller counts as out of reach if it sends nothing for this many ticks of {@link Silence}, which is a second by
 * default. Ticks are counted instead of time, so that the holder does not blame its own stall on the caller.
 */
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
  /**
   * Whether the caller has been unreachable. Only an acknowledgement resets this, because any other frame may be stale,
   * and a withdrawal may still follow it.
   */
  #isOutOfReach = false;
  #isAsking = false;
  #isLateSinceAsking = false;

  constructor(silence: Silence, ask: Ask) {
    this.#silence = silence;
    this.#ask = ask;
  }

  onFrame(mayBeLate: boolean, now: number): void {
    this.#heardAtTick = this.#silence.tickCount;
    if (mayBeLate) this.#lateAtMs = now;
    this.#isLateSinceAsking ||= mayBeLate;
  }

  /** Returns whether a write that arrived with `timeoutMs` left may run. If not, asks for an acknowledgement. */
  confirm(arrivedAtMs: number, timeoutMs: number, now: number): boolean {
    this.#isOutOfReach ||= this.#silence.tickCount - this.#heardAtTick >= OUT_OF_REACH_TICKS;
    if (!this.#isOutOfReach && !this.#awaitsBacklog(arrivedAtMs, timeoutMs, now)) return true;
    if (this.#isAsking) return false;
    this.#isAsking = true;
    this.#isLateSinceAsking = false;
    this.#ask((atMs) => this.#onFirstAnswer(atMs));
    return false;
  }

  /**
   * Whether the write may belong to a backlog that the link is still delivering. That includes the writes that arrive
   * just after a late frame, because a frame's delay is measured against the frames before it.
   */
  #awaitsBacklog(arrivedAtMs: number, timeoutMs: number, now: number): boolean {
    const sinceMs = Math.min(arrivedAtMs, this.#lateAtMs);
    const waitMs = Math.min(BACKLOG.ms, BACKLOG.ofTimeout * timeoutMs);
    return this.#answeredAtMs < sinceMs && now < sinceMs + waitMs;
  }

  /**
   * An acknowledgement that was itself delayed may have a withdrawal behind it, so the holder asks again. It does so
   * only once, because every acknowledgement can be late on a congested link.
   */
  #onFirstAnswer(now: number): void {
    if (this.#isLateSinceAsking) this.#ask((atMs) => this.#onAnswer(atMs));
    else this.#onAnswer(now);
  }

  #onAnswer(now: number): void {
    this.#answeredAtMs = now;
    this.#isOutOfReach = false;
    this.#isAsking = false;
  }
}
