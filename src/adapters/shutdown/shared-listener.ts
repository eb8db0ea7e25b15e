// Lets any number of shutdowns share one signal listener, so that reloading a module does not accumulate listeners.

type Handler = (signal: NodeJS.Signals) => void;

/** One listener for one signal. It is installed while it has handlers. */
export class SharedListener {
  readonly #signal: NodeJS.Signals;
  readonly #mustYield: () => boolean;
  readonly #handlers = new Set<Handler>();

  /** If `mustYield` returns true when the signal arrives, the listener removes itself and calls no handler. */
  constructor(signal: NodeJS.Signals, mustYield = (): boolean => false) {
    this.#signal = signal;
    this.#mustYield = mustYield;
  }

  readonly listener = (): void => {
    if (this.#mustYield()) process.removeListener(this.#signal, this.listener);
    else for (const handler of [...this.#handlers].reverse()) handler(this.#signal);
  };

  /**
   * Adds a handler, and moves the listener to the front, because another listener may raise the signal again
   * immediately.
   */
  add(handler: Handler): void {
    const isInstalled = process.listeners(this.#signal).includes(this.listener);
    process.prependListener(this.#signal, this.listener);
    // If the listener was already installed, remove its older registration. Otherwise the program has removed it, so
    // its previous handlers are dropped too.
    if (isInstalled) process.removeListener(this.#signal, this.listener);
    else this.#handlers.clear();
    this.#handlers.add(handler);
  }

  delete(handler: Handler): void {
    this.#handlers.delete(handler);
    if (this.#handlers.size === 0) process.removeListener(this.#signal, this.listener);
  }
}
