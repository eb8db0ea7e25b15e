// Parses values as people type them in command-line flags, environment variables and files.

import { MAX_TIMER_MS } from "../platform-timers.js";

/** The port that is assumed when a peer's address has none. */
export const DEFAULT_PORT = 7946;

/** Describes a valid duration, for use in error messages. */
export const DURATION_RULE = "a duration with its unit, like 100ms, 1s or 2m, of 596h at most";

/** Each unit's symbol, its length in milliseconds and its accepted spellings, from the largest unit to the smallest. */
const UNITS: readonly (readonly [symbol: string, ms: number, spellings: RegExp])[] = [
  ["d", 86_400_000, /^d(ays?)?$/i],
  ["h", 3_600_000, /^h(rs?|ours?)?$/i],
  ["min", 60_000, /^m(ins?|inutes?)?$/i],
  ["s", 1_000, /^s(ecs?|econds?)?$/i],
  ["ms", 1, /^(ms|msecs?|milliseconds?)$/i],
];
const DURATION_PART = /(\d{1,12}(?:\.\d{1,6})?|\.\d{1,6})\s*([a-z]+)\s*/giy;

/**
 * Parses a duration such as `100ms`, `1.5 s`, `2 minutes` or `1m30s` into milliseconds. Returns undefined if the text
 * is invalid or the duration exceeds `maxMs`. parse-duration would guess instead: it reads `1,5s` as 15 seconds.
 */
export function durationMsOf(typed: string, maxMs = MAX_TIMER_MS): number | undefined {
  const text = typed.trim();
  let [totalMs, length] = [0, 0];
  for (const [part, count, unit = ""] of text.matchAll(DURATION_PART)) {
    totalMs += Number(count) * (UNITS.find(([, , spellings]) => spellings.test(unit))?.[1] ?? NaN);
    length += part.length;
  }
  // Allow for floating-point error: for example, 1.1 * 1000 is not exactly 1100.
  const wholeMs = Math.round(totalMs);
  const isWhole = Math.abs(totalMs - wholeMs) < 1e-6;
  return length > 0 && length === text.length && isWhole && wholeMs <= maxMs ? wholeMs : undefined;
}

/** Formats a duration as text that {@link durationMsOf} parses back to exactly the same value. */
export function durationText(durationMs: number): string {
  const fits = (unitMs: number): boolean =>
    durationMs >= unitMs && (durationMs * 10) % unitMs === 0;
  const [symbol, unitMs] = UNITS.find(([, each]) => fits(each)) ?? ["ms", 1];
  return `${durationMs / unitMs} ${symbol}`;
}

/**
 * Normalises a typed address: removes a URL scheme and trailing slash, and adds `port` if there is none. `https://` is
 * not removed, because accepting it would suggest that TLS is used.
 */
export function typedAddress(typed: string, port: number): string {
  const text = typed.trim().replace(/^(?:tcp|grpc|gossip|http):\/\/([^/]*)\/?$/i, "$1");
  return /^(?:[^:]+|\[.*\])$/.test(text) ? `${text}:${port}` : text;
}

/** Removes the quotes around a whole value, which `docker run --env-file` does not strip. */
export function unquoted(text: string): string {
  return text.trim().replace(/^"([^"]*)"$|^'([^']*)'$/, "$1$2");
}

/** The items of a list, separated by commas, semicolons or white space, or written as a JSON array. */
export function itemsOf(typed: string): string[] {
  const text = typed.trim().replace(/^\[\s*((?:["'].*["'])?)\s*\]$/s, "$1");
  const items: string[] = [];
  for (const item of text.split(/[\s,;]+/).map(unquoted)) {
    // Rejoin the parts of a Kubernetes label selector, which can itself contain commas.
    const isLabel = items.at(-1)?.startsWith("k8s://") && /^[^:]*[=?]|^!/.test(item);
    if (isLabel) items.push(`${items.pop()},${item}`);
    else if (item !== "") items.push(item);
  }
  return items;
}

/** Splits `key=value`, and trims both parts. Returns undefined if there is no `=` or the key is empty. */
export function pairOf(text: string): readonly [key: string, value: string] | undefined {
  const at = text.indexOf("=");
  const key = text.slice(0, Math.max(0, at)).trim();
  return key === "" ? undefined : [key, text.slice(at + 1).trim()];
}

/**
 * Splits a text into `key=value` pairs. A comma or a line break is a separator only if another `key=` follows, so a
 * value may contain both.
 */
export function pairTextsOf(text: string): string[] {
  const pairs = text.replace(/,$/, "").split(/[,\r\n](?=[^,\r\n=]+=)/);
  return pairs.map((pair) => pair.replace(/,\r?$/, "")).filter((pair) => pair.trim() !== "");
}

/**
 * Returns a warning for each metadata entry that is valid but probably a typing mistake, such as several `key=value`
 * pairs that were read as one value.
 */
export function metadataHints(metadata: Readonly<Record<string, string>>): string[] {
  return Object.entries(metadata).flatMap(([key, value]) => {
    if (key === "name") return "name= sets a key of the metadata: --name sets the peer's name";
    const shown = JSON.stringify(key).slice(1, -1);
    if (/,[^,=]+=/.test(value)) {
      return `all after ${shown}= is one value, commas included: give each key=value by itself`;
    }
    if (!/[\s;][\w./][\w./-]*=/.test(value)) return [];
    return `all after ${shown}= is one value: spaces and semicolons do not separate metadata keys`;
  });
}

/**
 * Decodes a text file as editors save it: UTF-8 with or without a byte-order mark, or UTF-16 with one. Line endings are
 * normalised to LF.
 */
export function savedText(bytes: Uint8Array): string {
  const buffer = Buffer.from(bytes);
  const mark = buffer.subarray(0, 2).toString("hex");
  const isWide = buffer.length % 2 === 0 && (mark === "fffe" || mark === "feff");
  if (isWide && mark === "feff") buffer.swap16();
  const text = buffer.toString(isWide ? "utf16le" : "utf8");
  return text.replace(/^\ufeff/, "").replace(/\r\n?/g, "\n");
}

/**
 * Rewrites each PEM block in its strict form. Copying and pasting may have indented the lines, joined them, or replaced
 * the line breaks with escape sequences.
 */
export function strictPem(text: string): string {
  const blocks = text
    .replace(/\\[rn]/g, "\n")
    .matchAll(/-----BEGIN ([A-Z0-9 ]+)-----([A-Za-z0-9+/=\s]+)-----END \1-----/g);
  const strict = Array.from(blocks, ([, label, body = ""]) => {
    const lines = body.replace(/\s/g, "").replace(/.{1,64}/g, "$&\n");
    return `-----BEGIN ${label}-----\n${lines}-----END ${label}-----\n`;
  });
  // If any block is damaged or encrypted, return the original text, so that OpenSSL reports the problem.
  return strict.length === text.split("-----BEGIN ").length - 1 ? strict.join("") || text : text;
}
