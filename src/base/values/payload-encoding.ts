// Converts application values to payloads and back. It uses the application's codec if there is one. Otherwise bytes
// are sent unchanged, and all other values as JSON.

import { isUint8Array } from "node:util/types";
import { GossipError } from "../core/errors.js";
import { NO_PAYLOAD, type Payload } from "../core/payload.js";
import { thrownText } from "../core/thrown.js";
import { quotingError } from "../input/refusals.js";
import { jsonOf } from "./json-loss.js";
import { issuesText, type StandardSchema, validate } from "./standard-schema.js";

/**
 * A custom serialisation that replaces JSON, for example on a topic or a request. The sender and the receiver must use
 * the same codec.
 */
export interface Codec<Value = unknown> {
  /** Converts a value to bytes. It is not called for `undefined`, which is sent as "no value". */
  encode(value: Value): Uint8Array;
  /** Converts bytes to a value. A schema, if there is one, validates the result. */
  decode(bytes: Uint8Array): Value;
}

const FROM_UTF8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Marks the JSON codec. The symbol is global, so that another loaded copy of this package recognises the codec too. */
const IS_JSON = Symbol.for("gossip.json");
const JSON_CODEC: Codec = Object.freeze({
  [IS_JSON]: true,
  encode: (value: unknown) => Buffer.from(jsonOf(value)),
  decode: (bytes: Uint8Array) => JSON.parse(FROM_UTF8.decode(bytes)),
});

/** Returns a codec that sends values as JSON and types them as `Value`. Unlike a schema, it does not validate them. */
export function json<Value = unknown>(): Codec<Value> {
  return JSON_CODEC as Codec<Value>;
}

/**
 * Validates a `codec` option.
 *
 * @throws GossipError INVALID_OPTION unless the option is a codec or undefined.
 */
export function checkCodec(codec: Codec | undefined, option = "codec"): void {
  if (codec === undefined) return;
  if (typeof codec?.encode === "function" && typeof codec.decode === "function") return;
  const message = `${option} must be an object with the functions encode and decode`;
  throw new GossipError("INVALID_OPTION", message);
}

/**
 * Encodes a value. The payload never shares memory with the value.
 *
 * @throws GossipError INVALID_VALUE if the value cannot be encoded, or is too long.
 */
export function payloadOf(value: unknown, maxPayloadBytes: number, codec?: Codec): Payload {
  const { encoding, data } = borrowedPayloadOf(value, maxPayloadBytes, codec);
  return encoding === "none" ? NO_PAYLOAD : { encoding, data: new Uint8Array(data) };
}

/** V8 keeps smaller arrays on its heap. Each larger one costs a `malloc`, and work for the garbage collector. */
const POOLED_BYTES = { least: 65, most: 1_024 };
/** A payload that is kept for long keeps its whole pool alive, so pools are small. */
const POOL_BYTES = 4_096;
let pool = new Uint8Array(0);
let poolUsedBytes = 0;

/** Like `payloadOf`, but the bytes may share their buffer with other payloads. Copy them before the application gets them. */
export function pooledPayloadOf(value: unknown, maxPayloadBytes: number, codec?: Codec): Payload {
  const { encoding, data } = borrowedPayloadOf(value, maxPayloadBytes, codec);
  return encoding === "none" ? NO_PAYLOAD : { encoding, data: pooledCopyOf(data) };
}

function pooledCopyOf(data: Uint8Array): Uint8Array {
  const { length } = data;
  if (length < POOLED_BYTES.least || length > POOLED_BYTES.most) return new Uint8Array(data);
  if (poolUsedBytes + length > pool.length) {
    pool = new Uint8Array(POOL_BYTES);
    poolUsedBytes = 0;
  }
  pool.set(data, poolUsedBytes);
  poolUsedBytes += length;
  return pool.subarray(poolUsedBytes - length, poolUsedBytes);
}

/** A payload that may also carry its JSON text, which is faster to parse than the bytes. */
export interface BorrowedPayload extends Payload {
  readonly json?: string;
}

/**
 * Like `payloadOf`, but without copying. The caller must copy the bytes at once, because they may belong to the value
 * itself or to Node's buffer pool.
 */
export function borrowedPayloadOf(
  value: unknown,
  maxPayloadBytes: number,
  codec?: Codec,
): BorrowedPayload {
  if (value === undefined) return NO_PAYLOAD;
  // A value that uses the `json()` codec is marked as JSON, and not as opaque bytes like the output of other codecs.
  // Operators, and members that use a schema instead of the codec, can then read it.
  const bytes = codec === undefined ? value : !(IS_JSON in codec) && encoded(value, codec);
  const payload: BorrowedPayload = isUint8Array(bytes)
    ? { encoding: "bytes", data: bytes }
    : jsonPayloadOf(jsonOf(value));
  if (payload.data.length <= maxPayloadBytes) return payload;
  const message = `the value has ${payload.data.length} bytes, and ${maxPayloadBytes} can be sent: send less, or raise limits.maxPayloadBytes of all peers`;
  throw new GossipError("INVALID_VALUE", message);
}

/** Decodes a payload. Throws if it is malformed. */
export function decodePayload({ encoding, data, json }: BorrowedPayload, codec?: Codec): unknown {
  if (encoding === "none") return undefined;
  if (codec !== undefined) return decoded(data, codec);
  return encoding === "bytes" ? data : JSON.parse(json ?? FROM_UTF8.decode(data));
}

/**
 * Caches a `Buffer` view of the bytes that `jsonIn` was last called with, because all messages of a batch share the
 * same bytes.
 */
let latest: { readonly bytes: Uint8Array; readonly buffer: Buffer } | undefined;

/** Parses the JSON in the given byte range, without allocating a view of the range. Throws if it is malformed. */
export function jsonIn(bytes: Uint8Array, start: number, end: number): unknown {
  if (latest?.bytes !== bytes)
    latest = { bytes, buffer: Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length) };
  const text = latest.buffer.toString(undefined, start, end);
  // `toString` turns malformed UTF-8 into U+FFFD. Only the slower, strict decoder can distinguish that from a U+FFFD
  // that was really sent.
  return JSON.parse(text.includes("\ufffd") ? FROM_UTF8.decode(bytes.subarray(start, end)) : text);
}

/**
 * Decodes a payload, validates it with `schema`, and returns the validated value. If validation fails, it rejects with
 * an error that lists the problems.
 */
export async function checkedValue(
  payload: Payload,
  schema: StandardSchema,
  codec?: Codec,
): Promise<unknown> {
  return outputOf(await validate(schema, decodePayload(payload, codec)));
}

/**
 * Returns the value from a schema's validation result.
 *
 * @throws GossipError INVALID_VALUE if validation failed. The message lists the schema's issues.
 */
export function outputOf(
  result: Awaited<ReturnType<StandardSchema["~standard"]["validate"]>>,
): unknown {
  if (result.issues === undefined) return result.value;
  throw quotingError("the value does not match the schema", issuesText(result.issues));
}

function jsonPayloadOf(text: string): BorrowedPayload {
  return { encoding: "json", data: Buffer.from(text), json: text };
}

function encoded(value: unknown, codec: Codec): Uint8Array {
  let bytes: unknown;
  try {
    bytes = codec.encode(value);
  } catch (error) {
    throw codecFailure("encode", error);
  }
  if (isUint8Array(bytes)) return bytes;
  throw new GossipError("INVALID_VALUE", "the codec's encode must return a Uint8Array");
}

function decoded(data: Uint8Array, codec: Codec): unknown {
  try {
    return codec.decode(data);
  } catch (error) {
    throw codecFailure("decode", error);
  }
}

function codecFailure(step: keyof Codec, cause: unknown): GossipError {
  const summary = `the codec cannot ${step} the value`;
  return quotingError(summary, `${summary}: ${thrownText(cause)}`, { cause });
}
