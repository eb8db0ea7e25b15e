// A value of the type string. A short one is the value's text. A long one is a sequence of chunks, so that a small
// change of a bitmap or a log rewrites one chunk.

import { LIMITS } from "../limits.js";
import { Refusal } from "../replies.js";
import { HEAP_BYTES } from "./memory-meter.js";
import type { Value } from "./value.js";

const MAX_PLAIN_BYTES = 32 * 1_024;
/** The length of each chunk but the last. */
const CHUNK_BYTES = 8 * 1_024;

/** Call it before a change that gives a string this length, so that a refusal changes nothing. */
export function checkLength(length: number): void {
  if (length > LIMITS.valueBytes) throw new Refusal("a value of over 32 MiB", "split it");
}

export function textOf(value: Value): string {
  if (isPlain(value)) return lent(value);
  // Unlike `join`, this copies nothing, so a reply that repeats a large value is refused before it takes memory.
  let text = "";
  for (const chunk of value.sequence(0).slice()) text += chunk;
  return text;
}

export function lengthOf(value: Value): number {
  if (isPlain(value)) return value.text.length;
  const chunks = value.sequence(0);
  return (chunks.size - 1) * CHUNK_BYTES + (chunks.at(chunks.size - 1) as string).length;
}

/** Replaces the string, and keeps the lifetime. */
export function setText(value: Value, text: string): void {
  value.discardSequences();
  value.text = text.length <= MAX_PLAIN_BYTES ? text : "";
  if (text.length > MAX_PLAIN_BYTES) value.sequence(0).splice(0, 0, chunksOf(text));
}

/** Returns the bytes from `start`, which must not be negative, to before `end`, or to the end of the string. */
export function readRange(value: Value, start: number, end: number): string {
  if (isPlain(value)) return lent(value).slice(start, Math.max(start, end));
  if (end <= start) return "";
  const first = Math.floor(start / CHUNK_BYTES);
  const chunks = value.sequence(0).slice(first, Math.ceil(end / CHUNK_BYTES));
  value.meter.lend(chunks.length * CHUNK_BYTES);
  return chunks.join("").slice(start - first * CHUNK_BYTES, end - first * CHUNK_BYTES);
}

/** Overwrites bytes. If `offset` is beyond the end, the gap is filled with zero bytes. */
export function writeRange(value: Value, offset: number, part: string): void {
  if (isPlain(value)) return setText(value, overwritten(value.text, offset, part));
  const chunks = value.sequence(0);
  const first = Math.min(Math.floor(offset / CHUNK_BYTES), chunks.size - 1);
  const old = chunks.slice(first, Math.ceil((offset + part.length) / CHUNK_BYTES));
  const text = overwritten(old.join(""), offset - first * CHUNK_BYTES, part);
  chunks.splice(first, old.length, chunksOf(text));
}

function lent({ text, meter }: Value): string {
  meter.lend(HEAP_BYTES.lentItem + text.length);
  return text;
}

function isPlain(value: Value): boolean {
  return value.sequences.length === 0;
}

function overwritten(text: string, offset: number, part: string): string {
  return text.slice(0, offset).padEnd(offset, "\0") + part + text.slice(offset + part.length);
}

function chunksOf(text: string): string[] {
  const chunks: string[] = [];
  for (let at = 0; at < text.length; at += CHUNK_BYTES)
    chunks.push(text.slice(at, at + CHUNK_BYTES));
  return chunks;
}
