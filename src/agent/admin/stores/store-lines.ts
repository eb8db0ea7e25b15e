// The format of a store export: a header line, one line per key, and a final line with the number of keys.
//
// An export of the Redis keys has version 3. A large key has several lines, each with some of its items, and with the field
// `part`. Version 2 lacks that field. A line can still exceed the limits of a store. It is then cut into pieces, each in a
// line with the fields `piece` (the same id for all), `text`, and finally `isLast`. That last one has `isPart` if further
// lines of the key follow.

import { randomUUID } from "node:crypto";
import { isUint8Array } from "node:util/types";
import { checkKey, GossipError, MAX_VALUE_BYTES } from "gossip/internal/peer.js";
import {
  type EntryPart,
  MAX_KEY_BYTES,
  setLatest,
  type TransferredEntry,
} from "gossip/internal/redis-keys.js";
import { changedNumberIn } from "../http/json-numbers.js";

const FORMAT = "gossip-store";
const VERSIONS = { store: 1, redis: 3 };
/** An agent keeps the pieces of this many lines at once. */
const MAX_CUT_LINES = 8;
const ENTRY_FIELDS = ["key", "value", "base64", "expiresAt", "part"];
/**
 * The earliest `expiresAt` that an import accepts, a date in 1973. A smaller number is probably a duration, or a time
 * in seconds. If it were accepted, the key would be skipped as expired.
 */
const MIN_EXPIRY = 1e11;
/**
 * The latest `expiresAt` that an import accepts. A larger number is probably a time in microseconds or nanoseconds. If
 * it were accepted, the key would never expire.
 */
const MAX_EXPIRY = 1e15;

/**
 * The maximum size of a line in a store export. It fits any stored value, although JSON escaping can turn one byte into
 * six.
 */
export const MAX_LINE_BYTES = 7 * MAX_VALUE_BYTES;
/** The maximum number of lines in one `ImportStore` call, whose writes all run concurrently. */
export const MAX_IMPORT_LINES = 2_000;

export interface EntryLine extends TransferredEntry {
  readonly type: "entry";
}

interface PieceLine {
  readonly type: "piece";
  readonly id: string;
  readonly text: string;
  readonly isLast: boolean;
  readonly isPart: boolean;
}

export type StoreLine =
  | EntryLine
  | PieceLine
  | { readonly type: "header" }
  | { readonly type: "end"; readonly keys: number };

export function headerLine(store: string, isRedis: boolean): string {
  return lineOf({ format: FORMAT, version: isRedis ? VERSIONS.redis : VERSIONS.store, store });
}

export function entryLine({ key, value, expiresAt, part }: TransferredEntry): string {
  const line = lineOf(
    isUint8Array(value)
      ? { key, base64: Buffer.from(value).toString("base64"), expiresAt, part }
      : { key, value, expiresAt, part },
  );
  const fits = line.length <= MAX_VALUE_BYTES || sizeOf(value) <= MAX_VALUE_BYTES;
  if (fits && Buffer.byteLength(key) <= MAX_KEY_BYTES) return line;
  const piece = part?.id ?? randomUUID();
  let lines = "";
  for (let at = 0; at < line.length; at += MAX_VALUE_BYTES) {
    const isLast = at + MAX_VALUE_BYTES >= line.length || undefined;
    const isPart = (isLast && part?.isLast === false) || undefined;
    lines += lineOf({ piece, text: line.slice(at, at + MAX_VALUE_BYTES), isLast, isPart });
  }
  return lines;
}

/** Joins the pieces of lines, which may come in several calls. */
export class LinePieces {
  readonly #texts = new Map<string, string>();

  /** Returns the whole line after its last piece. */
  add({ id, text, isLast }: PieceLine): EntryLine | undefined {
    const whole = (this.#texts.get(id) ?? "") + text;
    if (!isLast) return void setLatest(this.#texts, id, whole, MAX_CUT_LINES);
    this.#texts.delete(id);
    return entryOf(fieldsOf(whole));
  }
}

export function endLine(keys: number): string {
  return lineOf({ end: true, keys });
}

/**
 * Serializes a line as printable ASCII, which is safe on a terminal and survives a shell that re-encodes redirected
 * output.
 */
function lineOf(fields: object): string {
  const escaped = (unit: string): string =>
    `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return `${JSON.stringify(fields).replace(/[\u007f-\uffff]/g, escaped)}\n`;
}

/**
 * Parses one line of an export.
 *
 * @throws GossipError INVALID_VALUE, with a message that reveals neither the key nor the value.
 */
export function parseLine(text: string): StoreLine {
  const fields = fieldsOf(text);
  const { format, version, end, keys, piece } = fields;
  if ("key" in fields) return withinLimits(entryOf(fields), text);
  if (typeof piece === "string" && typeof fields["text"] === "string")
    return {
      type: "piece",
      id: piece,
      text: fields["text"],
      isLast: fields["isLast"] === true,
      isPart: fields["isPart"] === true,
    };
  if (end === true && typeof keys === "number") return { type: "end", keys };
  if (format !== FORMAT) throw invalid('it has no "key": write lines like {"key":"a","value":1}');
  if (version === 1 || version === 2 || version === VERSIONS.redis) return { type: "header" };
  throw invalid("the format's version is unknown: import it with the release that wrote it");
}

function fieldsOf(text: string): Readonly<Record<string, unknown>> {
  if (text.startsWith("[")) {
    throw invalid(
      "it begins an array, but one JSON object on each line is expected: convert an array with jq -c '.[]'",
    );
  }
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch (cause) {
    const message = "it is not JSON, or was cut off: give one whole object on each line";
    throw invalid(message, cause);
  }
  if (typeof json === "object" && json !== null && !Array.isArray(json))
    return json as Record<string, unknown>;
  throw invalid("it is not a JSON object: give one object on each line");
}

function entryOf(fields: Readonly<Record<string, unknown>>): EntryLine {
  const { key, value, base64, expiresAt, part } = fields;
  const other = Object.keys(fields).find((name) => !ENTRY_FIELDS.includes(name));
  if (other !== undefined)
    throw invalid(
      `the field "${other.slice(0, 40)}" is unknown: use key, value, base64, expiresAt`,
    );
  if (typeof key !== "string") throw invalid("the key is not text: put it in quotes");
  if ((value === undefined) === (base64 === undefined))
    throw invalid('it needs either "value" or "base64"');
  const stored = base64 === undefined ? value : bytesOf(base64);
  return { type: "entry", key, value: stored, expiresAt: expiryOf(expiresAt), part: partOf(part) };
}

function partOf(part: unknown): EntryPart | undefined {
  if (part === undefined) return undefined;
  const { id, index, isLast } = Object(part);
  if (
    typeof id === "string" &&
    id.length <= 100 &&
    Number.isInteger(index) &&
    index >= 0 &&
    typeof isLast === "boolean"
  )
    return { id, index, isLast };
  throw invalid('"part" is damaged: copy or export it again');
}

function withinLimits(line: EntryLine, text: string): EntryLine {
  checkKey(line.key);
  const mayHaveLargeNumber = /[:,[]\s*-?\d(?:\d{15}|[\d.]*[eE])/.test(text);
  if (mayHaveLargeNumber && changedNumberIn(text) !== undefined)
    throw invalid("it has a number that is too large for JSON: put it in quotes");
  const bytes = Buffer.byteLength(text) > MAX_VALUE_BYTES ? sizeOf(line.value) : 0;
  if (bytes > MAX_VALUE_BYTES)
    throw invalid(`the value has ${bytes} bytes, and a store takes ${MAX_VALUE_BYTES}: split it`);
  return line;
}

function sizeOf(value: unknown): number {
  return isUint8Array(value) ? value.length : Buffer.byteLength(JSON.stringify(value));
}

function bytesOf(base64: unknown): Uint8Array {
  // Validate by re-encoding, because Node silently skips invalid Base64 characters.
  const bytes = Buffer.from(typeof base64 === "string" ? base64 : "", "base64");
  if (bytes.toString("base64") === base64) return bytes;
  throw invalid('"base64" is damaged: give standard Base64, with its padding');
}

function expiryOf(expiresAt: unknown): number | undefined {
  if (expiresAt === undefined || expiresAt === null) return undefined;
  if (typeof expiresAt === "number" && expiresAt >= MIN_EXPIRY && expiresAt <= MAX_EXPIRY)
    return expiresAt;
  throw invalid('"expiresAt" must be a number of milliseconds since 1970');
}

export function invalid(message: string, cause?: unknown): GossipError {
  return new GossipError("INVALID_VALUE", message, { cause });
}
