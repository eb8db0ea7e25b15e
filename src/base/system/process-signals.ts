// Owns the process's signals. It has one listener for each signal, which all copies of this package share, and only
// while somebody wants that signal. A signal goes to the handlers, to the listeners of the program and its libraries
// (the "others"), and only if there are neither, to the fallback.

import asyncHooks from "node:async_hooks";
import { constants } from "node:os";
import { isatty } from "node:tty";
import { monotonicMs, nextTick, nextTurn, pause } from "../platform-timers.js";
import { processWide } from "../process-wide.js";

type Signal = NodeJS.Signals;
type OnSignal = (signal: Signal) => void;

/** An exit code, or the signal that has ended a process. */
export type Ending = number | Signal;

/** Replaces the default action of the stop signals. */
export interface Fallback {
  onUnhandled(signal: Signal): void;
  /** A handler or another listener decides when the process ends. */
  onHandled(signal: Signal): void;
}

interface Handler {
  readonly onSignal: OnSignal;
  /** If this returns true when the signal arrives, and somebody else wants the signal, the handler is removed. */
  readonly yields: (() => boolean) | undefined;
}

export const STOP_SIGNALS: readonly Signal[] = ["SIGTERM", "SIGINT"];
/** The default action of these signals would write this process's memory, with the keys, to a core file. */
const CORE_SIGNALS = /^SIG(QUIT|ILL|TRAP|ABRT|IOT|BUS|FPE|SEGV|XCPU|XFSZ|SYS)$/;
/**
 * Another library may raise the shutdown signal again from a timer. Within this time of the first signal, the repeat is
 * suppressed, because the timer has probably only waited for a clean-up such as flushing logs. A later repeat is
 * treated as a watchdog, and may kill the process.
 */
const SHORTEST_WATCHDOG_MS = 1_500;

class ProcessSignals {
  /** The latest stop signal that has reached this module. */
  latest: Signal | undefined;
  readonly #wanted = new Map<Signal, { listener(): void; handlers: Set<Handler> }>();
  #fallback: Fallback | undefined;
  /**
   * Whether another listener was removed in this tick. A listener from `prependOnceListener` is removed before ours
   * runs, so the list of listeners misses it.
   */
  #hasOtherJustGone = false;
  /** The signal that `dropRepeat` is still to suppress. */
  #repeat: Signal | undefined;

  /** Adds a handler, which runs before the earlier ones. Returns a function that removes it. */
  listen(signals: readonly Signal[], onSignal: OnSignal, yields?: () => boolean): () => void {
    const handler = { onSignal, yields };
    for (const signal of signals) this.#install(signal).add(handler);
    return () => {
      for (const signal of signals) {
        this.#wanted.get(signal)?.handlers.delete(handler);
        this.#uninstallIfUnused(signal);
      }
    };
  }

  setFallback(fallback: Fallback | undefined): void {
    this.#fallback = fallback;
    for (const signal of STOP_SIGNALS) {
      if (fallback === undefined) this.#uninstallIfUnused(signal);
      else this.#install(signal);
    }
  }

  /**
   * Frameworks such as Nest raise the signal again after their shutdown hooks have run, which would end the process
   * early. This method suppresses that repeat by wrapping `process.kill`, because a listener cannot tell who sent a
   * signal.
   *
   * A `process.kill` call from a timer is suppressed only before `SHORTEST_WATCHDOG_MS` has passed; a later call is
   * taken for a watchdog. Any other call is suppressed if another listener has removed itself, as a framework does
   * before it raises the signal again.
   */
  dropRepeat(signal: Signal): void {
    const others = this.#othersOf(signal);
    if (others.length === 0) return;
    const kill = process.kill.bind(process);
    const watchdogFromMs = monotonicMs() + SHORTEST_WATCHDOG_MS;
    this.#repeat = signal;
    process.kill = (pid, sent = "SIGTERM") => {
      if (pid !== process.pid || sent !== this.#repeat) return kill(pid, sent);
      const hasWithdrawn = others.some((other) => !this.#othersOf(signal).includes(other));
      const isRepeat = isInTimerCallback() ? monotonicMs() < watchdogFromMs : hasWithdrawn;
      if (!isRepeat) return kill(pid, sent);
      this.#repeat = undefined;
      return true;
    };
  }

  /**
   * Runs the `exit` listeners, and ends the process with the code or the signal. PID 1 cannot be killed by its own
   * signal, and exits with 128 plus the signal's number, as a shell does.
   */
  end(ending: Ending, exit = process.exit): never {
    this.#repeat = undefined;
    this.setFallback(undefined);
    if (typeof ending === "string" && !CORE_SIGNALS.test(ending)) {
      process.once("exit", () => {
        process.removeAllListeners(ending);
        process.kill(process.pid, ending);
      });
    } else {
      // If the exit hangs, as in a write to a paused terminal, a further signal ends the process.
      for (const signal of STOP_SIGNALS) process.removeAllListeners(signal);
    }
    return exit(typeof ending === "number" ? ending : 128 + constants.signals[ending]);
  }

  #onSignal(signal: Signal, handlers: Set<Handler>): void {
    const hasOthers = this.#othersOf(signal).length > 0;
    if (hasOthers || handlers.values().some(({ yields }) => yields === undefined))
      for (const handler of handlers) if (handler.yields?.()) handlers.delete(handler);
    const isHandled = handlers.size > 0 || hasOthers || this.#hasOtherJustGone;
    // Libraries such as signal-exit raise the signal again only if their listener is the only one.
    if (isHandled && handlers.size === 0) this.#uninstall(signal);
    if (STOP_SIGNALS.includes(signal)) {
      this.latest = signal;
      if (isHandled) this.#fallback?.onHandled(signal);
      else this.#fallback?.onUnhandled(signal);
    }
    for (const { onSignal } of [...handlers].reverse()) onSignal(signal);
  }

  readonly #onListenerRemoved = (event: string | symbol, removed: unknown): void => {
    const signal = event as Signal;
    const wanted = this.#wanted.get(signal);
    if (wanted === undefined) return;
    // If the program has removed our listener, the handlers go with it.
    if (!process.listeners(signal).includes(wanted.listener)) wanted.handlers.clear();
    if (!this.#hasFallbackFor(signal)) return;
    // The fallback gets the signal that the last other listener raises again.
    if (process.listenerCount(signal) === 0) process.on(signal, wanted.listener);
    if (removed === wanted.listener) return;
    this.#hasOtherJustGone = true;
    nextTick(() => {
      this.#hasOtherJustGone = false;
    });
  };

  /** Puts our listener first, because another listener may raise the signal again at once. */
  #install(signal: Signal): Set<Handler> {
    if (this.#wanted.size === 0) process.on("removeListener", this.#onListenerRemoved);
    const { listener, handlers } = this.#wanted.getOrInsertComputed(signal, () => ({
      listener: () => this.#onSignal(signal, handlers),
      handlers: new Set<Handler>(),
    }));
    const wasInstalled = process.listeners(signal).includes(listener);
    // The older entry is removed afterwards, so that the signal is never without a listener.
    process.prependListener(signal, listener);
    if (wasInstalled) process.off(signal, listener);
    return handlers;
  }

  #uninstallIfUnused(signal: Signal): void {
    if (this.#wanted.get(signal)?.handlers.size !== 0 || this.#hasFallbackFor(signal)) return;
    this.#uninstall(signal);
    this.#wanted.delete(signal);
    if (this.#wanted.size === 0) process.off("removeListener", this.#onListenerRemoved);
  }

  #uninstall(signal: Signal): void {
    const wanted = this.#wanted.get(signal);
    if (wanted !== undefined) process.off(signal, wanted.listener);
  }

  #hasFallbackFor(signal: Signal): boolean {
    return this.#fallback !== undefined && STOP_SIGNALS.includes(signal);
  }

  #othersOf(signal: Signal): unknown[] {
    const own = this.#wanted.get(signal)?.listener;
    return process.listeners(signal).filter((listener) => listener !== own);
  }
}

export const processSignals: ProcessSignals = processWide("signals", () => new ProcessSignals());

/**
 * Returns a handler that tells the first signal from deliberate later ones, and ignores the first one's echo. A
 * terminal, systemd and dumb-init signal a whole process group, in which npm or `node --watch` forwards the signal
 * again.
 */
export function firstAndLater(onFirst: OnSignal, onLater: OnSignal): OnSignal {
  let stage: "before" | "echo" | "later" = "before";
  return (signal) => {
    if (stage === "later") onLater(signal);
    if (stage !== "before") return;
    stage = "echo";
    // Wait one more event-loop iteration, which delivers any echo that arrived while the loop was busy.
    void pause(signal === "SIGINT" ? 500 : 100)
      .then(() => nextTurn())
      .then(() => {
        stage = "later";
      });
    onFirst(signal);
  };
}

/** Whether PM2 runs this process. It stops a process with SIGINT. */
export function isUnderPm2(): boolean {
  return process.env["pm_id"] !== undefined;
}

/**
 * Whether the signal probably comes from Ctrl-C, after which no successor starts. SIGINT alone does not show that,
 * because some platforms stop a process with it.
 */
export function isCtrlC(signal: Signal): boolean {
  return signal === "SIGINT" && !isUnderPm2() && [0, 1, 2].some((each) => isatty(each));
}

function isInTimerCallback(): boolean {
  return asyncHooks.executionAsyncResource().constructor?.name === "Timeout";
}
