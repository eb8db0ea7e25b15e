// Time and timers, real or simulated.

/** The clocks and the event loop of a peer. */
export interface Clock {
  /** Milliseconds on a monotonic clock with an arbitrary origin. */
  now(): number;
  /** The time of day in milliseconds since 1970. */
  wallClockMs(): number;
  /** Calls `onTimeout` once after `delayMs`. The returned function cancels the timer. */
  setTimer(onTimeout: () => void, delayMs: number): () => void;
  /** Calls soon, even if earlier timers have stopped firing. Absent where timers always fire. */
  callSurely?(onTime: () => void): () => void;
  /** Calls at the end of the current tick. Without it, a timer of 0 ms is used. */
  defer?: ((callback: () => void) => void) | undefined;
  /** Resolves in the next turn of the event loop. Without it, a timer of 0 ms is used. */
  nextTurn?: (() => Promise<void>) | undefined;
  /** Calls once the input that is pending has been read. Without it, a timer of 0 ms is used. */
  afterInput?: ((callback: () => void) => void) | undefined;
}

/** Calls `onEnd` once this turn of the event loop has ended, and then resolves. A simulated turn takes `simulatedMs`. */
export function endOfTurn(clock: Clock, onEnd: () => void, simulatedMs = 0): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      onEnd();
      resolve();
    };
    if (clock.nextTurn === undefined) clock.setTimer(end, simulatedMs);
    else void clock.nextTurn().then(end);
  });
}
