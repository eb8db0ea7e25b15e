// Waits for a condition to hold. A wait also ends on a timeout, on an abort signal, or when the peer stops.

import { onAbort } from "../abort-listeners.js";
import { GossipError, stopped } from "../core/errors.js";
import { optionText } from "../input/wrong-input.js";
import { MAX_TIMER_MS, queueMicrotask } from "../platform-timers.js";
import type { Clock } from "./clock.js";

declare global {
  /**
   * This declaration merges with the `AbortSignal` of Node or the DOM. It lets our types compile in a project that has
   * the types of neither.
   */
  interface AbortSignal {
    readonly aborted: boolean;
  }
}

/** The timeout and cancellation of a call that waits. */
export interface WaitOptions {
  /** Cancels the wait: the promise rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /** How long to wait at most, in milliseconds. Default: for ever. */
  readonly timeoutMs?: number | undefined;
}

export const WAIT_OPTIONS: readonly string[] = ["signal", "timeoutMs"];
export const SEEN_OPTIONS: readonly string[] = ["seenBy", ...WAIT_OPTIONS];

const NAMED_MEMBERS = 5;

interface PendingCondition {
  readonly isReached: () => boolean;
  end(fault?: unknown): void;
}

/** All pending waits of one peer. */
export class Waits {
  readonly #environment: Pick<Clock, "setTimer">;
  readonly #waits = new Set<PendingCondition>();
  #isStopped = false;
  #isCheckScheduled = false;

  constructor(environment: Pick<Clock, "setTimer">) {
    this.#environment = environment;
  }

  get size(): number {
    return this.#waits.size;
  }

  /**
   * Resolves when `isReached` returns true. On a timeout it rejects with NOT_READY, and `whyNot` supplies the part of
   * the message that says what is still missing.
   */
  until(isReached: () => boolean, options: WaitOptions, whyNot: () => string): Promise<void> {
    const { signal, timeoutMs } = options;
    if (typeof isReached !== "function") {
      const message = "the condition must be a function that returns true or false";
      throw new GossipError("INVALID_OPTION", message);
    }
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      const wait: PendingCondition = {
        isReached,
        end: (fault) => {
          cancelTimer();
          this.#waits.delete(wait);
          stopListening();
          if (fault === undefined) resolve();
          else reject(fault);
        },
      };
      const cancelTimer = this.#timer(timeoutMs, () => {
        const message = `not within ${timeoutMs} ms: ${whyNot()}`;
        wait.end(new GossipError("NOT_READY", message));
      });
      const stopListening = onAbort(signal, () =>
        wait.end(signal?.reason ?? new Error("the wait was cancelled")),
      );
      this.#waits.add(wait);
      if (this.#isStopped) wait.end(stopped());
      else look(wait);
    });
  }

  /** Re-evaluates the condition of every pending wait. Call it after a state change. */
  look(): void {
    for (const wait of [...this.#waits]) look(wait);
  }

  /**
   * Re-evaluates the conditions of all pending waits in a microtask, so that one evaluation covers many changes.
   * Protocol code may safely call this in the middle of a state change.
   */
  checkSoon(): void {
    if (this.#isCheckScheduled || this.#waits.size === 0) return;
    this.#isCheckScheduled = true;
    queueMicrotask(() => {
      this.#isCheckScheduled = false;
      this.look();
    });
  }

  /** Rejects all waits because the peer has stopped. */
  stop(): void {
    this.#isStopped = true;
    for (const wait of [...this.#waits]) wait.end(stopped());
  }

  #timer(timeoutMs: number | undefined, onTimeout: () => void): () => void {
    if (timeoutMs === undefined || timeoutMs > MAX_TIMER_MS) return () => {};
    if (timeoutMs >= 0) return this.#environment.setTimer(onTimeout, timeoutMs);
    const message = `timeoutMs is ${optionText(timeoutMs)}: give 0 or more milliseconds`;
    throw new GossipError("INVALID_OPTION", message);
  }
}

/** Resolves the wait if its condition holds, and rejects it if the condition throws. */
function look(wait: PendingCondition): void {
  try {
    if (wait.isReached()) wait.end();
  } catch (error) {
    wait.end(error);
  }
}

/** Builds the timeout message that lists the members whose confirmation is still missing. */
export function noConfirmation(awaited: readonly string[]): string {
  const more = awaited.length > NAMED_MEMBERS ? ` and ${awaited.length - NAMED_MEMBERS} more` : "";
  return `no confirmation from ${awaited.slice(0, NAMED_MEMBERS).join(", ")}${more}`;
}
