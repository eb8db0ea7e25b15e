// Names and messages of channels as bytes. As in Redis, a name is any bytes; here it is text with one in each character.

import { createHash } from "node:crypto";
import { isUint8Array } from "node:util/types";
import { GossipError } from "../../base/core/errors.js";

/** It bounds the time of a match. */
export const MAX_PATTERN_BYTES = 4_096;
const MAX_MESSAGE_BYTES = 32 * 1_048_576;
/** With a prefix, a key of this length is still a topic's name. */
const MAX_KEY_LENGTH = 100;
/** The length of the channel's name. */
const HEAD_BYTES = 4;

export interface ChannelMessage {
  readonly channel: string;
  /** The head, the channel and the value. */
  readonly bytes: Buffer;
}

export function nameOf(given: unknown): string {
  const name = argumentOf(given);
  const isAscii = typeof name === "string" && Buffer.byteLength(name) === name.length;
  return isAscii ? name : Buffer.from(name).toString("latin1");
}

/** @throws GossipError INVALID_VALUE */
export function patternOf(given: unknown): string {
  const pattern = nameOf(given);
  checkLength("pattern", pattern.length, MAX_PATTERN_BYTES);
  return pattern;
}

/** A short stand-in for a name. That of a long name begins with a character that is no byte. */
export function keyOf(name: string): string {
  if (name.length <= MAX_KEY_LENGTH) return name;
  return `…${createHash("sha256").update(name, "latin1").digest("base64")}`;
}

/** @throws GossipError INVALID_VALUE */
export function encodeMessage(givenChannel: unknown, givenValue: unknown): ChannelMessage {
  const channel = nameOf(givenChannel);
  const value = argumentOf(givenValue);
  const valueBytes = Buffer.byteLength(value);
  checkLength("channel name", channel.length, MAX_MESSAGE_BYTES);
  checkLength("message", valueBytes, MAX_MESSAGE_BYTES);
  const start = HEAD_BYTES + channel.length;
  const bytes = Buffer.allocUnsafe(start + valueBytes);
  bytes.writeUInt32LE(channel.length);
  bytes.write(channel, HEAD_BYTES, "latin1");
  if (typeof value === "string") bytes.write(value, start);
  else bytes.set(value, start);
  return { channel, bytes };
}

/** Undefined if the bytes are malformed. */
export function decodeMessage({
  buffer,
  byteOffset,
  length,
}: Uint8Array): ChannelMessage | undefined {
  if (length < HEAD_BYTES) return undefined;
  const bytes = Buffer.from(buffer, byteOffset, length);
  const end = HEAD_BYTES + bytes.readUInt32LE();
  return end > length ? undefined : { channel: bytes.toString("latin1", HEAD_BYTES, end), bytes };
}

/** The channel and the value, as views of the message. */
export function partsOf({ channel, bytes }: ChannelMessage): [Buffer, Buffer] {
  const end = HEAD_BYTES + channel.length;
  return [bytes.subarray(HEAD_BYTES, end), bytes.subarray(end)];
}

/** ioredis sends all other values as text. */
function argumentOf(given: unknown): string | Uint8Array {
  return typeof given === "string" || isUint8Array(given) ? given : String(given ?? "");
}

function checkLength(what: string, bytes: number, maxBytes: number): void {
  if (bytes <= maxBytes) return;
  const message = `the ${what} has ${bytes} bytes: shorten it to at most ${maxBytes}`;
  throw new GossipError("INVALID_VALUE", message);
}
