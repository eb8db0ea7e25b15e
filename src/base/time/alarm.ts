// A timer for a wall-clock time, such as the expiry of a certificate. It takes changes of the system clock into
// account, and can wait longer than `setTimeout` allows. It does not keep the process alive.

import { clearTimeout, setTimeout } from "../platform-timers.js";

/** How often the clock is checked. */
const CLOCK_CHECK_PERIOD_MS = 60_000;

/** Calls `onTime` once, when the clock reaches `atMs`. The returned function cancels the alarm. */
export function setAlarm(atMs: number, onTime: () => void): () => void {
  let timer: NodeJS.Timeout;
  const look = (): void => {
    const leftMs = atMs - Date.now();
    if (leftMs <= 0) onTime();
    else timer = setTimeout(look, Math.min(leftMs, CLOCK_CHECK_PERIOD_MS)).unref();
  };
  timer = setTimeout(look, Math.min(Math.max(0, atMs - Date.now()), CLOCK_CHECK_PERIOD_MS)).unref();
  return () => clearTimeout(timer);
}
