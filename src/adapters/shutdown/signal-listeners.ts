// Decides which `shutDownOnSignal` calls a signal starts.

import { type Handler, SharedListener } from "./shared-listener.js";

type Signals = readonly NodeJS.Signals[];

/** The signal listeners of all `shutDownOnSignal` calls in this process. */
export class SignalListeners {
  /** Callbacks that run when SIGINT reaches the calls without the option `signals`. */
  readonly beforeInterrupt = new Set<() => void>();
  readonly #listeners = new Map<NodeJS.Signals, SharedListener>();
  /** The option `signals` of each call. */
  readonly #signals = new Map<Handler, Signals | undefined>();
  /**
   * The SIGINT listener of the calls without the option `signals`. If it must yield when the signal arrives, it removes
   * itself and starts no shutdown. It runs first, so the other listeners behave as if it had never been installed.
   */
  readonly #defaultInterrupt = new SharedListener("SIGINT", () => {
    for (const callback of this.beforeInterrupt) callback();
    return this.#mustYield;
  });

  /** Whether another listener keeps SIGINT from starting any shutdown. */
  get isInterruptLost(): boolean {
    return this.#mustYield && !this.#hasCallFor("SIGINT");
  }

  add(handler: Handler, signals: Signals | undefined): void {
    this.#signals.set(handler, signals);
    for (const signal of signals ?? (["SIGTERM"] as const)) this.#listenerFor(signal).add(handler);
    if (signals === undefined) this.#defaultInterrupt.add(handler);
  }

  delete(handler: Handler): void {
    this.#signals.delete(handler);
    for (const listener of this.#listeners.values()) listener.delete(handler);
    this.#defaultInterrupt.delete(handler);
  }

  /** Returns the listeners that the program or other libraries have for `signal`. */
  othersOf(signal: NodeJS.Signals): NodeJS.SignalsListener[] {
    const own: unknown[] = [this.#listenerFor(signal).listener, this.#defaultInterrupt.listener];
    return process.listeners(signal).filter((listener) => !own.includes(listener));
  }

  /** Whether SIGINT is left to its other listeners. A call that names both signals makes SIGINT act like SIGTERM. */
  get #mustYield(): boolean {
    return process.listenerCount("SIGINT") > 1 && !this.#hasCallFor("SIGINT", "SIGTERM");
  }

  #hasCallFor(...wanted: Signals): boolean {
    return [...this.#signals.values()].some((named) =>
      wanted.every((each) => named?.includes(each)),
    );
  }

  #listenerFor(signal: NodeJS.Signals): SharedListener {
    const listener = this.#listeners.get(signal) ?? new SharedListener(signal);
    this.#listeners.set(signal, listener);
    return listener;
  }
}
