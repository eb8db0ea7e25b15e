// Fails the check `lost-signal` if PM2 would stop this process with a SIGINT that starts no shutdown.

import { clearInterval, setInterval } from "../../base/platform-timers.js";
import type { ShutdownCall } from "./call.js";
import type { SignalListeners } from "./signal-listeners.js";

/** The check repeats, because a library may add its listener at any time. */
const PERIOD_MS = 1_000;

/** Watches on behalf of a call without the option `signals`. Returns a function that ends the watch. */
export function watchInterrupt(call: ShutdownCall, listeners: SignalListeners): () => void {
  const { pm_id: id, PM2_KILL_SIGNAL: signal = "SIGINT" } = process.env;
  if (id === undefined || signal !== "SIGINT") return () => {};
  const check = (print?: (message: string) => void): void => {
    if (listeners.isInterruptLost) call.host?.reportLostInterrupt(print);
  };
  // The next listener may kill the process before a logger or a process warning has written anything.
  const onInterrupt = (): void =>
    check((message) => process.stderr.write(`GossipWarning: ${message}\n`));
  const timer = setInterval(() => check(), PERIOD_MS).unref();
  listeners.beforeInterrupt.add(onInterrupt);
  return () => {
    clearInterval(timer);
    listeners.beforeInterrupt.delete(onInterrupt);
  };
}
