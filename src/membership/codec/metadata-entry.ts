// Encodes and decodes one entry of a record's metadata.

import type { MetadataValue } from "../../base/core/members/record.js";
import type { ByteReader } from "../../base/protobuf/byte-reader.js";
import type { ByteWriter } from "../../base/protobuf/byte-writer.js";
import type { MetadataEntry } from "../core/table/member-record.js";

// The tags of MetadataEntry. A tag is the field number times 8, plus the wire type.
const KEY = 0x0a;
const TEXT = 0x12;
const DATA = 0x1a;
const DELETED = 0x20;
const VERSION = 0x28;

/** Writes one metadata key, its value and its version as a protobuf field with the given tag. */
export function writeEntry(
  writer: ByteWriter,
  tag: number,
  key: string,
  { value, version }: MetadataEntry,
): void {
  const start = writer.open(tag);
  writer.text(KEY, key);
  if (typeof value === "string") writer.presentText(TEXT, value);
  else writer.bytes(DATA, value);
  writer.number(VERSION, version);
  writer.close(start);
}

/** Writes the deletion of one metadata key as a protobuf field with the given tag. */
export function writeDeleted(writer: ByteWriter, tag: number, key: string): void {
  const start = writer.open(tag);
  writer.text(KEY, key);
  writer.flag(DELETED, true);
  writer.close(start);
}

/** A decoded MetadataEntry. */
export interface ReadEntry {
  /** The metadata key. If its bytes are not valid UTF-8, this is the empty string, which is an invalid key. */
  key: string;
  keyBytes: number;
  value: MetadataValue | undefined;
  valueBytes: number;
  isDeleted: boolean;
  version: number;
}

/** Decodes one metadata entry, from the reader's position to the offset `end`. */
export function readEntry(reader: ByteReader, end: number): ReadEntry {
  const entry: ReadEntry = {
    key: "",
    keyBytes: 0,
    value: undefined,
    valueBytes: 0,
    isDeleted: false,
    version: 0,
  };
  while (reader.position < end) readField(reader, entry);
  reader.expectEnd(end);
  return entry;
}

function readField(reader: ByteReader, entry: ReadEntry): void {
  const tag = reader.number();
  switch (tag) {
    case KEY:
      entry.keyBytes = reader.size();
      entry.key = readKey(reader, entry.keyBytes);
      break;
    case TEXT:
      entry.valueBytes = reader.size();
      entry.value = reader.text(entry.valueBytes);
      entry.isDeleted = false;
      break;
    case DATA:
      entry.valueBytes = reader.size();
      entry.value = reader.copy(entry.valueBytes);
      entry.isDeleted = false;
      break;
    case DELETED:
      entry.isDeleted = reader.number() !== 0;
      entry.value = undefined;
      break;
    case VERSION:
      entry.version = reader.number();
      break;
    default:
      reader.skip(tag);
  }
}

/** Reads a metadata key of `size` bytes. Returns an empty string if the key is not valid UTF-8. */
function readKey(reader: ByteReader, size: number): string {
  try {
    return reader.text(size);
  } catch {
    return "";
  }
}
