// The time of day for what is told as "2 minutes ago": it ticks once a second while the page is seen.

import { signal } from "@preact/signals";

const TICK_MS = 1_000;

/** A date has whole seconds, and takes a while to come here. */
const NEAR_MS = 3_000;
let leadMs = 0;

/** The time of day at the agent, by which all times are that it tells: milliseconds since 1970. */
export const nowMs = signal(Date.now());

/** The same at this moment: {@link nowMs} is up to a second behind, and stands still on a hidden page. */
export function agentNowMs(): number {
  return Date.now() + leadMs;
}

/** The agent says what time it is there, in a header of its answers. */
export function onAgentDate(date: string | null): void {
  const told = Date.parse(date ?? "") - Date.now();
  leadMs = Math.abs(told) > NEAR_MS ? told : 0;
}

/** Lets the clock tick until `stop` ends it. */
export function startClock(stop: AbortSignal): void {
  const timer = setInterval(() => {
    if (!document.hidden) nowMs.value = agentNowMs();
  }, TICK_MS);
  stop.addEventListener("abort", () => clearInterval(timer));
}
