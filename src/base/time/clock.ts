// Time and timers, real or simulated.

/** The clocks and the event loop of a peer. */
export interface Clock {
  /** Milliseconds on a monotonic clock with an arbitrary origin. */
  now(): number;
  /** The time of day in milliseconds since 1970. */
  wallClockMs(): number;
  /** Calls `onTimeout` once after `delayMs`. The returned function cancels the timer. */
  setTimer(onTimeout: () => void, delayMs: number): () => void;
  /**
   * Schedules a callback to run soon, even if timers that were set earlier have stopped firing. Undefined for clocks
   * whose timers always fire.
   */
  callSurely?(onTime: () => void): () => void;
  /** Runs the callback at the end of the current tick. Undefined for a simulated clock. */
  defer?: ((callback: () => void) => void) | undefined;
  /** Resolves in the next event-loop iteration. Undefined for a simulated clock. */
  nextTurn?: (() => Promise<void>) | undefined;
  /** Runs the callback after the pending input has been read. Undefined for a simulated clock. */
  afterInput?: ((callback: () => void) => void) | undefined;
}

/**
 * Calls `onEnd` after the current event-loop iteration, and then resolves. With a simulated clock, the iteration takes
 * `simulatedMs`.
 */
export function afterLoopIteration(
  clock: Clock,
  onEnd: () => void,
  simulatedMs = 0,
): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      onEnd();
      resolve();
    };
    if (clock.nextTurn === undefined) clock.setTimer(end, simulatedMs);
    else void clock.nextTurn().then(end);
  });
}
