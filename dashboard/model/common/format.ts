// Formats numbers and times for display.

import prettyMs from "pretty-ms";

const SECOND_MS = 1_000;

/** The placeholder for an unknown value. */
export const UNKNOWN = "–";

const TIME = new Intl.DateTimeFormat("en-GB", {
  hour: "2-digit",
  minute: "2-digit",
  second: "2-digit",
});
const DATE_TIME = new Intl.DateTimeFormat("en-GB", { dateStyle: "medium", timeStyle: "medium" });
const COUNT = new Intl.NumberFormat("en-GB");

/** Formats a duration in whole seconds with its two largest units, such as "3h 20m". */
export function duration(lengthMs: number): string {
  return lengthMs < SECOND_MS
    ? "0s"
    : prettyMs(lengthMs, { unitCount: 2, secondsDecimalDigits: 0 });
}

/** How long ago something was, or {@link UNKNOWN}. */
export function ago(atMs: number | undefined, nowMs: number): string {
  return atMs === undefined ? UNKNOWN : duration(nowMs - atMs);
}

/** Formats a short duration with a precision that suits its size: "0.42 ms", "12 ms", "1.3 s". */
export function milliseconds(lengthMs: number | undefined): string {
  if (lengthMs === undefined) return UNKNOWN;
  if (lengthMs >= SECOND_MS) return `${(lengthMs / SECOND_MS).toFixed(1)} s`;
  if (lengthMs >= 10) return `${Math.round(lengthMs)} ms`;
  return `${lengthMs.toFixed(lengthMs >= 1 ? 1 : 2)} ms`;
}

/** Bytes in units of 1,000. */
export function bytes(count: number): string {
  if (count >= 1e9) return `${(count / 1e9).toFixed(1)} GB`;
  if (count >= 1e6) return `${(count / 1e6).toFixed(1)} MB`;
  if (count >= 1e3) return `${(count / 1e3).toFixed(1)} kB`;
  return `${Math.round(count)} B`;
}

/** A count with thousands separators. */
export function count(of: number): string {
  return COUNT.format(of);
}

/** A count with its singular or plural noun. */
export function counted(of: number, one: string, many = `${one}s`): string {
  return `${count(of)} ${of === 1 ? one : many}`;
}

/** The time of day. */
export function timeOfDay(atMs: number): string {
  return TIME.format(atMs);
}

/** Day and time, or {@link UNKNOWN}. */
export function dateTime(atMs: number | undefined): string {
  return atMs === undefined ? UNKNOWN : DATE_TIME.format(atMs);
}
