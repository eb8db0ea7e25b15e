// Encodes, decodes and validates the messages of maps: `SharedMap` in proto/gossip/v1/gossip.proto. The map file
// stores the same messages, so every later release must still read what this one writes.

import { MAX_PAYLOAD_BYTES } from "../base/core/limits.js";
import { MAX_KEY_BYTES } from "../base/core/payload.js";
import type { ByteReader } from "../base/protobuf/byte-reader.js";
import type { ByteWriter } from "../base/protobuf/byte-writer.js";
import { NativeFields } from "../base/protobuf/native-fields.js";
import type { FrameCodec } from "../mesh/message-codec.js";
import { sharedTag } from "../mesh/message-codec.js";
import {
  MAX_HEADS,
  type MapEntry,
  type MapFrame,
  type MapHead,
  PAGE_BYTES,
  sizeOf,
} from "./core/map-frames.js";

/** The tag of `Message.shared_map`. */
export const MAP_TAG = 0x2a;

const KINDS = [undefined, "map-heads", "map-push", "map-fetch", "map-page", "map-next"] as const;
const MAP = {
  kind: 0x08,
  name: 0x12,
  lifetimeMs: 0x18,
  heads: 0x22,
  entries: 0x2a,
  from: 0x30,
  hasMore: 0x38,
  clockMs: 0x40,
} as const;
const HEAD = { writer: 0x08, seq: 0x10, keptMs: 0x18 } as const;
const ENTRY = {
  key: 0x0a,
  value: 0x12,
  ms: 0x18,
  counter: 0x20,
  writer: 0x28,
  seq: 0x30,
  ageMs: 0x38,
} as const;

export function mapCodec(): FrameCodec<MapFrame> {
  return { tags: sharedTag(KINDS, MAP_TAG), write: writeMapFrame, read: readMapFrame };
}

export function writeMapFrame(writer: ByteWriter, frame: MapFrame): void {
  const { clockMs, unsureBeforeMs = Number.NEGATIVE_INFINITY } = frame;
  writer.number(MAP.kind, KINDS.indexOf(frame.type));
  writer.text(MAP.name, frame.id.name);
  writer.number(MAP.lifetimeMs, frame.id.lifetimeMs);
  for (const head of frame.heads) {
    const part = writer.open(MAP.heads);
    writer.number(HEAD.writer, head.writer);
    writer.number(HEAD.seq, head.seq);
    writer.number(HEAD.keptMs, head.keptMs);
    writer.close(part);
  }
  let lastWriter = 0;
  for (const entry of frame.entries) {
    const part = writer.open(MAP.entries);
    writer.text(ENTRY.key, entry.key);
    if (entry.value !== undefined) writer.latin1(ENTRY.value, entry.value);
    writer.number(ENTRY.ms, entry.ms);
    writer.number(ENTRY.counter, entry.counter);
    if (entry.writer !== lastWriter) writer.number(ENTRY.writer, entry.writer);
    lastWriter = entry.writer;
    writer.number(ENTRY.seq, entry.seq);
    const { writtenAtMs } = entry;
    if (clockMs !== undefined && writtenAtMs !== undefined && writtenAtMs >= unsureBeforeMs) {
      writer.number(ENTRY.ageMs, nonZeroMs(clockMs - writtenAtMs));
    }
    writer.close(part);
  }
  writer.number(MAP.from, frame.from ?? 0);
  writer.flag(MAP.hasMore, frame.hasMore === true);
  if (clockMs !== undefined) writer.number(MAP.clockMs, nonZeroMs(clockMs));
}

/** Rounds a duration to a positive integer, because 0 on the wire means that the field is absent. */
function nonZeroMs(durationMs: number): number {
  return Math.min(Math.max(1, Math.round(durationMs)), Number.MAX_SAFE_INTEGER);
}

/**
 * Reads a frame that ends at `end`. Each entry's `writtenAtMs` is relative to the moment of sending, so it is negative.
 * Throws if the frame is malformed.
 */
export function readMapFrame(reader: ByteReader, end: number): MapFrame {
  const start = reader.position;
  const fields = new NativeFields(reader, end);
  const type = KINDS[fields.number(MAP.kind)];
  const id = { name: fields.text(MAP.name), lifetimeMs: fields.safeInteger(MAP.lifetimeMs) };
  if (type === undefined) throw new Error("A message of a map has an unknown kind.");
  if (id.name === "" || id.name.length > MAX_KEY_BYTES) throw new Error("A map's name is invalid.");
  reader.position = start;
  const { heads, entries } = readLists(reader, end);
  if (type === "map-push" && heads.length !== 1) throw new Error("A push needs one head.");
  const [from, clockMs] = [fields.safeInteger(MAP.from), fields.safeInteger(MAP.clockMs)];
  const frame = { type, id, heads, entries, from, hasMore: fields.flag(MAP.hasMore) };
  return clockMs === 0 ? frame : { ...frame, clockMs };
}

function readLists(reader: ByteReader, end: number): Pick<MapFrame, "heads" | "entries"> {
  const heads: MapHead[] = [];
  const entries: MapEntry[] = [];
  let bytes = 0;
  while (reader.position < end) {
    const tag = reader.number();
    if (tag === MAP.heads) {
      if (heads.length === MAX_HEADS) throw new Error("A message has too many heads.");
      const head = new NativeFields(reader, reader.size() + reader.position);
      const [writer, seq] = [safe(head.number(HEAD.writer), 1), safe(head.number(HEAD.seq), 1)];
      heads.push({ writer, seq, keptMs: head.uint32(HEAD.keptMs) });
    } else if (tag === MAP.entries) {
      if (bytes >= PAGE_BYTES) throw new Error("A page of a map is too large.");
      const entry = readEntry(reader, entries.at(-1)?.writer ?? 0);
      bytes += sizeOf(entry);
      entries.push(entry);
    } else reader.skip(tag);
  }
  return { heads, entries };
}

/**
 * Reads one entry. It avoids `NativeFields`, which allocates three arrays, because this is a hot path: a new member
 * reads every entry of every map.
 */
function readEntry(reader: ByteReader, lastWriter: number): MapEntry {
  const end = reader.size() + reader.position;
  let key = "";
  let value: string | undefined;
  let ms = 0;
  let counter = 0;
  let writer = lastWriter;
  let seq = 0;
  let ageMs = 0;
  while (reader.position < end) {
    const tag = reader.number();
    if (tag === ENTRY.key) key = reader.text(reader.size());
    else if (tag === ENTRY.value) value = readValue(reader);
    else if (tag === ENTRY.ms) ms = safe(reader.number(), 0);
    else if (tag === ENTRY.counter) counter = safe(reader.number(), 0);
    else if (tag === ENTRY.writer) writer = reader.number();
    else if (tag === ENTRY.seq) seq = reader.number();
    else if (tag === ENTRY.ageMs) ageMs = safe(reader.number(), 0);
    else reader.skip(tag);
  }
  reader.expectEnd(end);
  if (key === "" || key.length > MAX_KEY_BYTES) throw new Error("A key of a map is invalid.");
  safe(writer, 1);
  safe(seq, 1);
  if (ageMs === 0) return { key, value, ms, counter, writer, seq };
  return { key, value, ms, counter, writer, seq, writtenAtMs: -ageMs };
}

function readValue(reader: ByteReader): string {
  const size = reader.size();
  // A stored value has one extra byte, which identifies its encoding.
  if (size > 1 + MAX_PAYLOAD_BYTES) throw new Error("A value of a map is too long.");
  return reader.latin1(size);
}

function safe(value: number, least: number): number {
  if (value >= least && value <= Number.MAX_SAFE_INTEGER) return value;
  throw new Error("A number of a map is out of range.");
}
