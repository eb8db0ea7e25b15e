// Runs the application's health check periodically.

import { thrownText } from "../base/core/thrown.js";
import { type WakeUpEnvironment, WakeUpTimer } from "../base/wake-up-timer.js";

/** The application's own check; see {@link PeerOptions.health}. */
export interface HealthCheckOptions {
  /**
   * Checks whether this process can do its work. If it cannot, the check throws, rejects or returns false; a
   * text is the reason.
   */
  readonly check: () => unknown;
  /** From the end of one check to the next, in milliseconds. Default 1,000. From 10 to 3,600,000. */
  readonly intervalMs?: number | undefined;
  /** How long one check may take. Default 1,000. From 10 to 600,000. After that the peer reports `not-serving`. */
  readonly timeoutMs?: number | undefined;
}

const INTERVAL_MS = 1_000;
const TIMEOUT_MS = 1_000;

/** Runs the health checks of one peer. */
export class ApplicationCheck {
  readonly #options: HealthCheckOptions;
  readonly #environment: WakeUpEnvironment;
  readonly #onChecked: (fault: string | undefined) => void;
  /** The number of the current check. Results of earlier ones come too late, and are ignored. */
  #latest = 0;
  readonly #wakeUp: WakeUpTimer;
  /** The action at the next wake-up. */
  #due: () => void = () => this.#check();

  /** `onChecked` gets the result of each check: the fault, or undefined if there is none. */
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

  /** Call on any activity, because a wake-up may have been lost. */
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
