// SIGINT and SIGTERM: the first signal asks an agent to shut down, and the second ends it at once.

const SIGNALS = ["SIGINT", "SIGTERM"] as const;

/** Listens for both signals, which would otherwise end the process silently. */
export class EndSignals {
  /** Resolves with the name of the first signal. */
  readonly first: Promise<NodeJS.Signals>;
  readonly #onSignal: (signal: NodeJS.Signals) => void;

  constructor(onSecond: (signal: NodeJS.Signals) => void) {
    let onFirst: ((signal: NodeJS.Signals) => void) | undefined;
    this.first = new Promise((resolve) => {
      onFirst = resolve;
    });
    this.#onSignal = (signal) => {
      const tell = onFirst ?? onSecond;
      onFirst = undefined;
      tell(signal);
    };
    for (const name of SIGNALS) process.on(name, this.#onSignal);
  }

  /** Restores the default handling, so that a signal ends the process whatever it is waiting for. */
  release(): void {
    for (const name of SIGNALS) process.off(name, this.#onSignal);
  }
}
