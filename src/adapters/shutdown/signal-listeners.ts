// Decides which `shutDownOnSignal` calls a signal starts.

import { holders, isUnderPm2 } from "../../peer/process-end.js";
import { type Handler, SharedListener } from "./shared-listener.js";

type Signals = readonly NodeJS.Signals[];

/** The signal listeners of all `shutDownOnSignal` calls in this process. */
export class SignalListeners {
  readonly #listeners = new Map<NodeJS.Signals, SharedListener>();
  /** The option `signals` of each call. */
  readonly #signals = new Map<Handler, Signals | undefined>();
  /**
   * The SIGINT listener of the calls without the option `signals`. If it must yield when the signal arrives, it removes
   * itself and starts no shutdown. It runs first, so the other listeners behave as if it had never been installed.
   */
  readonly #defaultInterrupt = new SharedListener("SIGINT", () => this.#mustYield);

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
    const own: unknown[] = [
      this.#listenerFor(signal).listener,
      this.#defaultInterrupt.listener,
      holders.listener,
    ];
    const all = process.listeners(signal) as NodeJS.SignalsListener[];
    return all.filter((listener) => !own.includes(listener));
  }

  /**
   * Whether to leave SIGINT to the program's other listeners. False under PM2, or if a call lists both SIGINT and
   * SIGTERM.
   */
  get #mustYield(): boolean {
    const namesBoth = (named: Signals = []): boolean =>
      named.includes("SIGINT") && named.includes("SIGTERM");
    if (isUnderPm2() || [...this.#signals.values()].some(namesBoth)) return false;
    const own: unknown[] = [this.#defaultInterrupt.listener, holders.listener];
    return process.listeners("SIGINT").some((listener) => !own.includes(listener));
  }

  #listenerFor(signal: NodeJS.Signals): SharedListener {
    const listener = this.#listeners.get(signal) ?? new SharedListener(signal);
    this.#listeners.set(signal, listener);
    return listener;
  }
}
