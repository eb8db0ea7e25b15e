// The clock for relative times such as "2 minutes ago". It ticks once a second while the page is visible.

import { signal } from "@preact/signals";

const TICK_MS = 1_000;

/**
 * A difference between the agent's clock and the browser's clock is ignored up to this size. It is measured from the
 * Date header, which has a resolution of one second and takes time to arrive.
 */
const NEAR_MS = 3_000;
let leadMs = 0;

/** The time by the agent's clock, which all its timestamps use, in milliseconds since 1970. */
export const nowMs = signal(Date.now());

/** Returns the agent's current time. In contrast, {@link nowMs} lags by up to a second, and stops on a hidden page. */
export function agentNowMs(): number {
  return Date.now() + leadMs;
}

/** Updates the clock offset from a response's Date header. */
export function onAgentDate(date: string | null): void {
  const told = Date.parse(date ?? "") - Date.now();
  leadMs = Math.abs(told) > NEAR_MS ? told : 0;
}

/** Starts the clock. */
export function startClock(): void {
  setInterval(() => {
    if (!document.hidden) nowMs.value = agentNowMs();
  }, TICK_MS);
}
