// Runs the application's health check periodically.

import { thrownText } from "../base/core/thrown.js";
import { type WakeUpEnvironment, WakeUpTimer } from "../base/time/wake-up-timer.js";

/** The application's own health check; see {@link PeerOptions.health}. */
export interface HealthCheckOptions {
  /**
   * Checks whether this process can do its work. To report that it cannot, the function throws, rejects, returns false,
   * or returns a non-empty string that gives the reason.
   */
  readonly check: () => unknown;
  /**
   * The time from the end of one check to the start of the next, in milliseconds. Default 1,000. From 10 to 3,600,000.
   */
  readonly intervalMs?: number | undefined;
  /** How long one check may take. Default 1,000. From 10 to 600,000. After that the peer reports `not-serving`. */
  readonly timeoutMs?: number | undefined;
}

const INTERVAL_MS = 1_000;
const TIMEOUT_MS = 1_000;

export class ApplicationCheck {
  readonly #options: HealthCheckOptions;
  readonly #environment: WakeUpEnvironment;
  readonly #onChecked: (fault: string | undefined) => void;
  /** The sequence number of the current check, used to ignore late results of earlier checks. */
  #latest = 0;
  readonly #wakeUp: WakeUpTimer;
  /** What to do when the timer fires: start the next check, or time out the current one. */
  #due: () => void = () => this.#check();

  /** `onChecked` receives the result of each check: the reason for a failure, or undefined if the check passed. */
  constructor(
    options: HealthCheckOptions,
    environment: WakeUpEnvironment,
    onChecked: (fault: string | undefined) => void,
  ) {
    this.#options = options;
    this.#environment = environment;
    this.#onChecked = onChecked;
    this.#wakeUp = new WakeUpTimer(environment, () => this.#due());
  }

  /** Schedules the next check. */
  begin(delayMs = 0): void {
    this.#after(delayMs, () => this.#check());
  }

  /** Call this on any activity of the peer, in case the timer has failed to fire. */
  checkWake(): void {
    this.#wakeUp.check();
  }

  stop(): void {
    this.#latest += 1;
    this.#wakeUp.cancel();
  }

  #after(delayMs: number, due: () => void): void {
    this.#due = due;
    this.#wakeUp.set(this.#environment.now() + delayMs);
  }

  #check(): void {
    const { check, timeoutMs = TIMEOUT_MS, intervalMs = INTERVAL_MS } = this.#options;
    this.#latest += 1;
    const own = this.#latest;
    const end = (fault: string | undefined): void => {
      if (own !== this.#latest) return;
      this.#latest += 1;
      this.#onChecked(fault);
      this.begin(intervalMs);
    };
    const late = `its health check takes longer than ${timeoutMs} ms`;
    this.#after(timeoutMs, () => end(late));
    void Promise.resolve().then(check).then(faultOf, thrownText).then(end);
  }
}

function faultOf(result: unknown): string | undefined {
  if (typeof result === "string" && result !== "") return result;
  return result === false ? "its health check failed" : undefined;
}
