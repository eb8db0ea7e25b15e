// Lets any number of shutdowns share one signal listener, so that reloading a module does not accumulate listeners.

export type Handler = (signal: NodeJS.Signals) => void;

/**
 * One process listener for one signal, which calls any number of handlers. The listener is installed only while there
 * is at least one handler.
 */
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
   * Adds a handler, and puts this object's listener first among the process's listeners for the signal. It must run
   * first because another listener may raise the signal again immediately.
   */
  add(handler: Handler): void {
    const isInstalled = process.listeners(this.#signal).includes(this.listener);
    process.prependListener(this.#signal, this.listener);
    // If the listener was already installed, it is now registered twice, so remove the older registration. If it was
    // not installed, discard any earlier handlers: they can remain only if the application removed the listener itself.
    if (isInstalled) process.removeListener(this.#signal, this.listener);
    else this.#handlers.clear();
    this.#handlers.add(handler);
  }

  delete(handler: Handler): void {
    this.#handlers.delete(handler);
    if (this.#handlers.size === 0) process.removeListener(this.#signal, this.listener);
  }
}
