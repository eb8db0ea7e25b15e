// Headers of messages and requests. They are sent as a JSON object, which the core treats as opaque bytes.

import { GossipError } from "../core/errors.js";
import { MAX_HEADER_BYTES } from "../core/payload.js";
import { typeText } from "../input/wrong-input.js";

/**
 * String headers that are sent along with a value, such as a trace id. Names are case-sensitive. The headers may take
 * at most 8 KiB as JSON.
 */
export type MessageHeaders = Readonly<Record<string, string>>;

const NO_HEADERS: MessageHeaders = Object.freeze({});
const TO_UTF8 = new TextEncoder();
const FROM_UTF8 = new TextDecoder();

/**
 * Checks and encodes headers; undefined if there are none. A header whose value is undefined is left out.
 *
 * @throws GossipError INVALID_OPTION
 */
export function encodeHeaders(headers: MessageHeaders | undefined): Uint8Array | undefined {
  if (headers === undefined) return undefined;
  if (Object.prototype.toString.call(headers) !== "[object Object]") {
    throw invalid("headers must be a plain object of strings: for a Map, use Object.fromEntries");
  }
  const entries = Object.entries(headers).filter(([, value]) => value !== undefined);
  if (entries.length === 0) return undefined;
  for (const [name, value] of entries) {
    if (name === "") throw invalid("the name of a header must not be empty");
    if (typeof value !== "string")
      throw invalid(`the header "${name}" must be a string, not ${typeText(value)}`);
  }
  const bytes = TO_UTF8.encode(JSON.stringify(Object.fromEntries(entries)));
  if (bytes.length <= MAX_HEADER_BYTES) return bytes;
  throw invalid(
    `the headers have ${bytes.length} bytes, and ${MAX_HEADER_BYTES} can be sent: move large data into the value`,
  );
}

/**
 * Decodes headers that a member sent. The result is frozen, so several readers can share it.
 *
 * @throws GossipError INVALID_VALUE if the bytes are not a JSON object of strings.
 */
export function decodeHeaders(bytes: Uint8Array | undefined): MessageHeaders {
  if (bytes === undefined || bytes.length === 0) return NO_HEADERS;
  let headers: unknown;
  try {
    headers = JSON.parse(FROM_UTF8.decode(bytes));
  } catch {
    // Ignore the parse error. `headers` stays undefined, so the check below throws INVALID_VALUE.
  }
  if (isHeaders(headers)) return Object.freeze(headers);
  throw new GossipError("INVALID_VALUE", "the headers are not a JSON object of strings");
}

function isHeaders(value: unknown): value is MessageHeaders {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return false;
  return Object.values(value).every((each) => typeof each === "string");
}

function invalid(message: string): GossipError {
  return new GossipError("INVALID_OPTION", message);
}
