// The cluster's logs, and the list of what went wrong in the current step.

import { appendFileSync, openSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

const POLL_EVERY_MS = 250;

/** Each entry fails the current step. The later steps still run. */
export const problems: string[] = [];

export function log(text: string): void {
  const time = new Date().toISOString().slice(11, 21);
  appendFileSync(join(process.env.LOGS, "events.log"), `${time} ${text}\n`);
}

/** Returns the `stdio` option for a process that writes to the log of this name. */
export function logTo(name: string): ["ignore", number, number] {
  const file = openSync(join(process.env.LOGS, `${name}.log`), "a");
  return ["ignore", file, file];
}

/** Waits until `check` holds, and records a problem if it does not within `boundMs`. */
export async function until(
  what: string,
  boundMs: number,
  check: () => boolean | Promise<boolean>,
): Promise<void> {
  const endMs = Date.now() + boundMs;
  while (Date.now() < endMs) {
    if (await check()) return;
    await sleep(POLL_EVERY_MS);
  }
  problems.push(`waited ${boundMs / 1000} s in vain for ${what}`);
}
