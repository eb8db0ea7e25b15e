// The one rule for batching: under load, what an event-loop iteration's inputs produce is sent together. A write to a
// link costs more than several calls, so a busy peer is cheaper if its frames share writes.
//
// Waiting delays each frame by an iteration, so a peer waits only while that has lately joined inputs.

import type { Clock } from "../base/time/clock.js";

/**
 * After this long, the current event-loop iteration is assumed to have ended. The usual end-of-iteration callback never
 * runs if a test installs fake timers during the iteration.
 */
export const LONGEST_TURN_MS = 200;
/** The longest time for which a flush is postponed again, while each event-loop iteration brings more input. */
const GATHERING_MS = 2;
/**
 * After `gapMs` without input, gathering begins only `delayMs` later. The application may be blocking the event loop,
 * and a postponed write would then wait through its next block.
 */
const AFTER_GAP = { gapMs: 200, delayMs: 50 };
/** After `misses` waits in a row that have joined nothing, only one input in `probeEvery` waits. */
const PAYOFF = { misses: 32, probeEvery: 32 };

/** Calls `flush` once for any number of inputs. It sets no real timer, so it never waits in an idle event loop. */
export class Gathering {
  readonly #clock: Clock;
  readonly #flush: () => void;
  #inputAtMs = Number.NEGATIVE_INFINITY;
  #fromMs = 0;
  #startedAtMs = Number.NEGATIVE_INFINITY;
  #hasMoreInput = false;
  #missCount = PAYOFF.misses;
  #unprobedCount = 0;

  constructor(clock: Clock, flush: () => void) {
    this.#clock = clock;
    this.#flush = flush;
  }

  /** Whether an input should be passed to {@link postpone}. Otherwise the caller flushes at once. */
  pays(now: number): boolean {
    if (now > this.#inputAtMs + AFTER_GAP.gapMs) this.#fromMs = now + AFTER_GAP.delayMs;
    this.#inputAtMs = now;
    if (now < this.#fromMs) return false;
    if (this.#missCount < PAYOFF.misses || this.#isWaiting(now)) return true;
    this.#unprobedCount = (this.#unprobedCount + 1) % PAYOFF.probeEvery;
    return this.#unprobedCount === 0;
  }

  postpone(now: number): void {
    if (this.#isWaiting(now)) {
      this.#hasMoreInput = true;
      this.#missCount = 0;
      return;
    }
    this.#startedAtMs = now;
    this.#missCount += 1;
    this.#awaitTurnEnd();
  }

  #isWaiting(now: number): boolean {
    return now < this.#startedAtMs + LONGEST_TURN_MS;
  }

  /** A simulated iteration ends after the input that is already queued for the host's CPU. */
  #awaitTurnEnd(): void {
    this.#hasMoreInput = false;
    const { nextTurn, defer } = this.#clock;
    if (nextTurn === undefined || defer === undefined) this.#clock.setTimer(this.#onTurnEnd, 0);
    else void nextTurn().then(() => defer(this.#onTurnEnd));
  }

  readonly #onTurnEnd = (): void => {
    if (this.#hasMoreInput && this.#clock.now() < this.#startedAtMs + GATHERING_MS)
      return this.#awaitTurnEnd();
    this.#startedAtMs = Number.NEGATIVE_INFINITY;
    this.#flush();
  };
}
