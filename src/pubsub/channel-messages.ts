// Encodes channel names and messages. As in Redis, a name can be any bytes; it is held as a latin1 string with one byte
// per character.

import { createHash } from "node:crypto";
import { isUint8Array } from "node:util/types";
import { GossipError } from "../base/core/errors.js";

/** The maximum length of a glob pattern. It bounds the time needed to match the pattern against a channel name. */
export const MAX_PATTERN_BYTES = 4_096;
const MAX_MESSAGE_BYTES = 32 * 1_048_576;
/**
 * The maximum length of a channel name or address that is used as a key unchanged; a longer one is hashed. The limit is
 * low enough that the inbox topic prefix plus a key is still a valid topic name.
 */
const MAX_KEY_LENGTH = 100;
/** The size of an encoded message's header, which holds the byte lengths of the channel name and of the value. */
const HEAD_BYTES = 8;
const NOT_ASCII = /[\u0080-\uffff]/;

export interface ChannelMessage {
  readonly channel: string;
  /** The encoded message: header, channel name and value. */
  readonly bytes: Buffer;
}

export function nameOf(given: unknown): string {
  const name = argumentOf(given);
  const isAscii = typeof name === "string" && !NOT_ASCII.test(name);
  return isAscii ? name : Buffer.from(name).toString("latin1");
}

/**
 * Converts a glob pattern to a latin1 string with one byte per character.
 *
 * @throws GossipError INVALID_VALUE if the pattern is too long.
 */
export function patternOf(given: unknown): string {
  const pattern = nameOf(given);
  checkLength("pattern", pattern.length, MAX_PATTERN_BYTES);
  return pattern;
}

/**
 * Returns a key of bounded length for a channel name or an address. A long name is hashed, and its key starts with a
 * character outside latin1, so it cannot collide with a short name.
 */
export function keyOf(name: string): string {
  if (name.length <= MAX_KEY_LENGTH) return name;
  return `…${createHash("sha256").update(name, "latin1").digest("base64")}`;
}

/**
 * Encodes a channel name and a value into one buffer, after a header with their lengths.
 *
 * @throws GossipError INVALID_VALUE if either is too long.
 */
export function encodeMessage(givenChannel: unknown, givenValue: unknown): ChannelMessage {
  const channel = nameOf(givenChannel);
  const value = argumentOf(givenValue);
  const valueBytes = Buffer.byteLength(value);
  checkLength("channel name", channel.length, MAX_MESSAGE_BYTES);
  checkLength("message", valueBytes, MAX_MESSAGE_BYTES);
  const start = HEAD_BYTES + channel.length;
  const bytes = Buffer.allocUnsafe(start + valueBytes);
  bytes.writeUInt32LE(channel.length);
  bytes.writeUInt32LE(valueBytes, 4);
  bytes.write(channel, HEAD_BYTES, "latin1");
  if (typeof value === "string") bytes.write(value, start);
  else bytes.set(value, start);
  return { channel, bytes };
}

/** Decodes a batch of concatenated messages, and stops at the first malformed message. */
export function decodeMessages({ buffer, byteOffset, length }: Uint8Array): ChannelMessage[] {
  const parcel = Buffer.from(buffer, byteOffset, length);
  const messages: ChannelMessage[] = [];
  for (let start = 0; start + HEAD_BYTES <= length;) {
    const valueStart = start + HEAD_BYTES + parcel.readUInt32LE(start);
    const end = valueStart + parcel.readUInt32LE(start + 4);
    if (end > length) break;
    const channel = parcel.toString("latin1", start + HEAD_BYTES, valueStart);
    messages.push({ channel, bytes: parcel.subarray(start, end) });
    start = end;
  }
  return messages;
}

export function copyOf({ channel, bytes }: ChannelMessage): ChannelMessage {
  return { channel, bytes: Buffer.from(bytes) };
}

/** Returns the channel name and the value as views into the message's buffer. */
export function buffersOf({ channel, bytes }: ChannelMessage): [Buffer, Buffer] {
  const end = HEAD_BYTES + channel.length;
  return [bytes.subarray(HEAD_BYTES, end), bytes.subarray(end)];
}

/** Returns the channel name and the value as strings. */
export function textsOf({ channel, bytes }: ChannelMessage): [string, string] {
  return [textOf(channel), bytes.toString("utf8", HEAD_BYTES + channel.length)];
}

export function textOf(name: string): string {
  return NOT_ASCII.test(name) ? Buffer.from(name, "latin1").toString() : name;
}

/** Converts anything but a string or bytes to a string, as ioredis does. */
function argumentOf(given: unknown): string | Uint8Array {
  return typeof given === "string" || isUint8Array(given) ? given : String(given ?? "");
}

function checkLength(what: string, bytes: number, maxBytes: number): void {
  if (bytes <= maxBytes) return;
  const message = `the ${what} has ${bytes} bytes: shorten it to at most ${maxBytes}`;
  throw new GossipError("INVALID_VALUE", message);
}
