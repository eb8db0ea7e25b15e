// Encodes, decodes and validates the registry's messages: `Registry` in proto/gossip/v1/gossip.proto.

import { addressRejection, type RecordLimits } from "../base/core/members/address-limits.js";
import type { RejectionCounter } from "../base/core/rejection.js";
import type { ByteReader } from "../base/protobuf/byte-reader.js";
import type { ByteWriter } from "../base/protobuf/byte-writer.js";
import { NativeFields } from "../base/protobuf/native-fields.js";
import type { FrameCodec } from "../mesh/message-codec.js";
import { sharedTag } from "../mesh/message-codec.js";
import { sizeOfBundle, sizeOfSibling } from "./core/bundles.js";
import {
  type Bundle,
  type Head,
  MAX_ENTRY_BYTES,
  MAX_HEADS,
  PAGE_BYTES,
  type RegistryFrame,
  type Sibling,
  sizeOf,
} from "./core/registry-frames.js";

/** The protobuf field tag of `Message.registry`. */
const REGISTRY_TAG = 0x22;

const KINDS = [
  undefined,
  "registry-heads",
  "registry-fetch",
  "registry-changes",
  "registry-confirm",
  "registry-acks",
  "registry-ahead",
] as const;
const REGISTRY = {
  kind: 0x08,
  heads: 0x12,
  changes: 0x1a,
  from: 0x20,
  offset: 0x28,
  hasMore: 0x30,
  asker: 0x3a,
  round: 0x40,
  isRelayed: 0x48,
} as const;
const HEAD = { owner: 0x0a, generation: 0x10, seq: 0x18 } as const;
const CHANGE = { table: 0x0a, key: 0x12, value: 0x1a, siblings: 0x22 } as const;
const SIBLING = { number: 0x08, value: 0x12 } as const;

export function registryCodec(limits: RecordLimits): FrameCodec<RegistryFrame> {
  return {
    tags: sharedTag(KINDS, REGISTRY_TAG),
    write: writeRegistryFrame,
    read: (reader, end, rejections) => readRegistryFrame(reader, end, limits, rejections),
  };
}

function writeRegistryFrame(writer: ByteWriter, frame: RegistryFrame): void {
  writer.number(REGISTRY.kind, KINDS.indexOf(frame.type));
  for (const { owner, generation, seq } of "heads" in frame ? frame.heads : [frame.head]) {
    const head = writer.open(REGISTRY.heads);
    writer.text(HEAD.owner, owner);
    writer.number(HEAD.generation, generation);
    writer.number(HEAD.seq, seq);
    writer.close(head);
  }
  if ("changes" in frame) writeChanges(writer, frame.changes);
  if ("from" in frame) writer.number(REGISTRY.from, frame.from);
  if ("offset" in frame) writer.number(REGISTRY.offset, frame.offset);
  if ("hasMore" in frame) writer.flag(REGISTRY.hasMore, frame.hasMore);
  if ("asker" in frame) writer.text(REGISTRY.asker, frame.asker);
  if ("round" in frame) writer.number(REGISTRY.round, frame.round);
  if ("isRelayed" in frame) writer.flag(REGISTRY.isRelayed, frame.isRelayed === true);
}

function writeChanges(writer: ByteWriter, changes: readonly Bundle[]): void {
  let lastTable = "";
  for (const { table, key, value, siblings = [] } of changes) {
    const start = writer.open(REGISTRY.changes);
    if (table !== lastTable) writer.presentText(CHANGE.table, table);
    lastTable = table;
    writer.text(CHANGE.key, key);
    if (value !== undefined) writer.bytes(CHANGE.value, Buffer.from(value, "latin1"));
    for (const sibling of siblings) writeSibling(writer, sibling);
    writer.close(start);
  }
}

function writeSibling(writer: ByteWriter, { number, value }: Sibling): void {
  const start = writer.open(CHANGE.siblings);
  writer.number(SIBLING.number, number);
  if (value !== undefined) writer.bytes(SIBLING.value, Buffer.from(value, "latin1"));
  writer.close(start);
}

/** Reads a frame that ends at `end`. Throws if it is malformed. */
function readRegistryFrame(
  reader: ByteReader,
  end: number,
  limits: RecordLimits,
  rejections: RejectionCounter,
): RegistryFrame | undefined {
  const fields = new NativeFields(reader, end);
  const heads = readHeads(fields).filter(({ owner }) => {
    const reason = addressRejection(owner, limits);
    if (reason !== undefined) rejections.add(reason, owner);
    return reason === undefined;
  });
  const changes = readChanges(fields);
  const type = KINDS[fields.number(REGISTRY.kind)];
  const round = fields.safeInteger(REGISTRY.round);
  const offset = fields.uint32(REGISTRY.offset);
  if (type === "registry-heads") return { type, heads };
  if (type === "registry-acks") return { type, asker: fields.text(REGISTRY.asker), round, heads };
  const [head] = heads;
  if (type === undefined || head === undefined) {
    rejections.add("frame-unknown", "a message of the registry");
    return undefined;
  }
  if (type === "registry-fetch") return { type, head, offset };
  const isRelayed = fields.flag(REGISTRY.isRelayed);
  if (type === "registry-confirm") return { type, head, round, isRelayed };
  const hasMore = fields.flag(REGISTRY.hasMore);
  if (type === "registry-ahead") return { type, head, round, changes, hasMore };
  const from = fields.safeInteger(REGISTRY.from);
  return { type, head, from, offset, changes, hasMore, ...(isRelayed && { isRelayed }) };
}

function readHeads(fields: NativeFields): Head[] {
  const heads: Head[] = [];
  fields.each(REGISTRY.heads, (reader, end) => {
    if (heads.length === MAX_HEADS) throw new Error("A message has too many heads.");
    const head = new NativeFields(reader, end);
    const [generation, seq] = [head.safeInteger(HEAD.generation), head.safeInteger(HEAD.seq)];
    heads.push({ owner: head.text(HEAD.owner), generation, seq });
    return true;
  });
  return heads;
}

function readChanges(fields: NativeFields): Bundle[] {
  const changes: Bundle[] = [];
  let bytes = 0;
  fields.each(REGISTRY.changes, (reader, end) => {
    const change = readChange(reader, new NativeFields(reader, end), changes.at(-1)?.table ?? "");
    if (bytes >= PAGE_BYTES) throw new Error("A page of the registry is too large.");
    bytes += sizeOfBundle(change);
    changes.push(change);
    return true;
  });
  return changes;
}

function readChange(reader: ByteReader, fields: NativeFields, lastTable: string): Bundle {
  const table = fields.begin(CHANGE.table) === undefined ? lastTable : fields.text(CHANGE.table);
  const key = fields.text(CHANGE.key);
  const change = { table, key, value: readValue(reader, fields.begin(CHANGE.value)) };
  const siblings: Sibling[] = [];
  let bytes = sizeOf(change);
  fields.each(CHANGE.siblings, (_, end) => {
    const sibling = readSibling(reader, new NativeFields(reader, end));
    siblings.push(sibling);
    bytes += sizeOfSibling(change, sibling);
    return bytes <= MAX_ENTRY_BYTES;
  });
  if (bytes > MAX_ENTRY_BYTES) throw new Error("An entry of the registry is too large.");
  return siblings.length === 0 ? change : { ...change, siblings };
}

function readSibling(reader: ByteReader, fields: NativeFields): Sibling {
  const number = fields.uint32(SIBLING.number);
  return { number, value: readValue(reader, fields.begin(SIBLING.value)) };
}

function readValue(reader: ByteReader, end: number | undefined): string | undefined {
  if (end === undefined) return undefined;
  const { buffer, byteOffset } = reader.bytes;
  const bytes = Buffer.from(buffer, byteOffset + reader.position, end - reader.position);
  return bytes.toString("latin1");
}
