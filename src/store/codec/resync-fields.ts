// Encodes, decodes and validates the two fields that occur only when a holder resynchronises a backup with its copy of
// a shard. One field carries values packed as raw bytes. The other carries hashes in place of records that the backup
// should already have.

import type { ByteReader } from "../../base/protobuf/byte-reader.js";
import type { ByteWriter } from "../../base/protobuf/byte-writer.js";
import type { NativeFields } from "../../base/protobuf/native-fields.js";
import { checkPacked } from "../core/memory/packed-values.js";
import type { PackedValues, Page, RecordName, Summary } from "../core/model/store-frames.js";
import { MAX_NAMES } from "../core/model/store-frames.js";

const TAGS = { packed: 0x82, names: 0x8a } as const;

type ResyncFields = Pick<Page, "packed" | "names">;

export function writeResyncFields(writer: ByteWriter, { packed, names }: ResyncFields): void {
  if (packed !== undefined) writer.bytes(TAGS.packed, packed.bytes);
  if (names === undefined) return;
  const start = writer.open(TAGS.names);
  for (const { keyHash, digest, expiresAtMs } of names) {
    writer.fixed32(keyHash);
    writer.fixed32(digest);
    writer.varint(expiresAtMs);
  }
  writer.close(start);
}

export function readResyncFields(fields: NativeFields, { highestStamp }: Summary): ResyncFields {
  const readPacked = (reader: ByteReader, end: number): PackedValues =>
    checkPacked(reader.view(end - reader.position), highestStamp);
  return {
    packed: readFirst(fields, TAGS.packed, readPacked),
    names: readFirst(fields, TAGS.names, readNames),
  };
}

/**
 * Scans for the first field with this tag. A scan is needed because `NativeFields` indexes only field numbers up to 15.
 */
function readFirst<Part>(
  fields: NativeFields,
  tag: number,
  read: (reader: ByteReader, end: number) => Part,
): Part | undefined {
  let part: Part | undefined;
  fields.each(tag, (reader, end) => {
    part = read(reader, end);
    return false;
  });
  return part;
}

function readNames(reader: ByteReader, end: number): RecordName[] {
  const names: RecordName[] = [];
  while (reader.position < end) {
    const name = {
      keyHash: reader.fixed32(),
      digest: reader.fixed32(),
      expiresAtMs: reader.number(),
    };
    if (!Number.isSafeInteger(name.expiresAtMs) || names.push(name) > MAX_NAMES)
      throw new Error("A page of a store has an invalid name, or too many.");
  }
  reader.expectEnd(end);
  return names;
}
