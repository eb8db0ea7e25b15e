// Runs the application's health check periodically.

import { thrownText } from "../../core/base/thrown.js";
import { WakeUp, type WakeUpEnvironment } from "../engine/wake-up-timer.js";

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

/** Makes the checks of one peer. */
export class HealthCheck {
  readonly #options: HealthCheckOptions;
  readonly #environment: WakeUpEnvironment;
  readonly #onChecked: (fault: string | undefined) => void;
  /** The check that counts; what others find comes too late. */
  #latest = 0;
  readonly #wakeUp: WakeUp;
  /** What there is to do at the next time. */
  #due: () => void = () => this.#check();

  /** `onChecked` is told what each found; undefined where all is well. */
  constructor(
    options: HealthCheckOptions,
    environment: WakeUpEnvironment,
    onChecked: (fault: string | undefined) => void,
  ) {
    this.#options = options;
    this.#environment = environment;
    this.#onChecked = onChecked;
    this.#wakeUp = new WakeUp(environment, () => this.#due());
  }

  /** Makes the next one after that time. */
  begin(delayMs = 0): void {
    this.#after(delayMs, () => this.#check());
  }

  /** To be called when anything happens: a wake-up may have been lost. */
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
