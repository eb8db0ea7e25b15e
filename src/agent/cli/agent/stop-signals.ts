// The signals that stop an agent, and the end of its process.

import { constants } from "node:os";
import { exitWithSignal, SignalEcho } from "gossip/internal/peer.js";

/** An exit code, or the signal that has ended a process. */
export type Ending = number | NodeJS.Signals;

/** Container images name each of these as their `STOPSIGNAL`. */
const STOP_SIGNALS = ["SIGTERM", "SIGINT", "SIGQUIT"] as const;
/** The default action of these signals would write this process's memory, with the keys, to a core file. */
const CORE_SIGNALS = /^SIG(QUIT|ILL|TRAP|ABRT|IOT|BUS|FPE|SEGV|XCPU|XFSZ|SYS)$/;

/** Resolves with the first stop signal, and passes the later signals to `onLater`. */
export function firstStopSignal(
  onLater: (signal: NodeJS.Signals) => void,
): Promise<NodeJS.Signals> {
  const echo = new SignalEcho();
  let first: NodeJS.Signals | undefined;
  return new Promise((resolve) => {
    const onSignal = (signal: NodeJS.Signals): void => {
      if (first === undefined) echo.expectAfter(signal);
      first ??= signal;
      resolve(signal);
      if (signal !== first || !echo.isExpected) onLater(signal);
    };
    for (const signal of STOP_SIGNALS) process.on(signal, onSignal);
  });
}

/** Ends this process with the code or the signal, or else with 128 plus the signal's number, as a shell does. */
export function endAs(ending: Ending): never {
  if (typeof ending === "string" && !CORE_SIGNALS.test(ending)) return exitWithSignal(ending);
  // If the exit hangs, as in a write to a paused terminal, a further signal ends the process.
  for (const signal of ["SIGTERM", "SIGINT"]) process.removeAllListeners(signal);
  process.exit(typeof ending === "number" ? ending : 128 + constants.signals[ending]);
}
