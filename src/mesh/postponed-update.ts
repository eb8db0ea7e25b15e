// Runs one update for all the input of an event-loop iteration. A write to a link costs more than several calls, so a
// busy peer is cheaper if its frames share writes.

import type { Clock } from "../base/time/clock.js";

/**
 * After this long, the current event-loop iteration is assumed to have ended. The usual end-of-iteration callback never
 * runs if a test installs fake timers during the iteration.
 */
export const LONGEST_TURN_MS = 200;
/** The longest time for which an update is postponed again, while each event-loop iteration brings more input. */
const GATHERING_MS = 2;

/** Calls `update` once for any number of requests. It sets no real timer, so it never waits in an idle event loop. */
export class PostponedUpdate {
  readonly #clock: Clock;
  readonly #update: () => void;
  #requestedAtMs = Number.NEGATIVE_INFINITY;
  #hasMoreInput = false;

  constructor(clock: Clock, update: () => void) {
    this.#clock = clock;
    this.#update = update;
  }

  request(now: number): void {
    this.#hasMoreInput = true;
    if (now < this.#requestedAtMs + LONGEST_TURN_MS) return;
    this.#requestedAtMs = now;
    this.#awaitTurnEnd();
  }

  /** A simulated iteration ends after the input that is already queued for the host's CPU. */
  #awaitTurnEnd(): void {
    this.#hasMoreInput = false;
    const { nextTurn, defer } = this.#clock;
    if (nextTurn === undefined || defer === undefined) this.#clock.setTimer(this.#onTurnEnd, 0);
    else void nextTurn().then(() => defer(this.#onTurnEnd));
  }

  readonly #onTurnEnd = (): void => {
    if (this.#hasMoreInput && this.#clock.now() < this.#requestedAtMs + GATHERING_MS)
      return this.#awaitTurnEnd();
    this.#requestedAtMs = Number.NEGATIVE_INFINITY;
    this.#update();
  };
}
