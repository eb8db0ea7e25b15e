// Formats times and lines for people. Text from other peers goes through `printable`, so that it
// cannot control the terminal.

import type { Duration } from "@bufbuild/protobuf/wkt";

const UNITS: readonly (readonly [unit: string, ms: number])[] = [
  ["d", 86_400_000],
  ["h", 3_600_000],
  ["min", 60_000],
  ["s", 1_000],
];

/**
 * Truncates text to at most `length` characters. Truncated text ends with an ellipsis, which counts towards the length.
 */
export function shortened(text: string, length: number): string {
  const characters = Array.from(text);
  if (characters.length <= length) return text;
  return `${characters.slice(0, length - 1).join("")}…`;
}

/** A time span as people write it: `0.42 ms`, `12 ms`, `3.5 s`, `4 min`, `2 h`, `7 d`. */
export function formatDuration(durationMs: number): string {
  const found = UNITS.find(([, unitMs]) => durationMs >= unitMs);
  if (found === undefined) return `${significant(durationMs)} ms`;
  const [unit, unitMs] = found;
  return `${significant(durationMs / unitMs)} ${unit}`;
}

/** Converts a protobuf duration to fractional milliseconds. */
export function spanMs({ seconds, nanos }: Duration): number {
  return Number(seconds) * 1_000 + nanos / 1_000_000;
}

/** A time of day, in the local time zone. */
export function formatTime(epochMs: number): string {
  const date = new Date(epochMs);
  const time = [date.getHours(), date.getMinutes(), date.getSeconds()].map((part) => {
    return String(part).padStart(2, "0");
  });
  return `${time.join(":")}.${String(date.getMilliseconds()).padStart(3, "0")}`;
}

/** Truncates each line to the terminal's width, if there is a terminal: a wrapped table is unreadable. */
export function fitted(text: string): string {
  const { columns, isTTY } = process.stdout;
  if (!isTTY || !(columns > 0)) return text;
  return text
    .split("\n")
    .map((line) => shortened(line, columns))
    .join("\n");
}

/**
 * Whether standard output is a terminal that supports colours, and the user has not disabled them, for example with
 * `NO_COLOR`.
 */
export function hasColors(): boolean {
  return process.stdout.isTTY && process.stdout.hasColors();
}

/** Two significant digits, or the whole integer part if it is longer. */
function significant(value: number): string {
  if (value >= 10) return String(Math.round(value));
  return String(Number(value.toPrecision(2)));
}
