// The formats of the map file and its journal. Every later release must be able to read them: see
// test/released/maps-1.bin.
//
// The map file has a header and a checksum (see sealed-file.ts). Its magic string is "GOSSIPMAPS", and its content is
// protobuf. Field 1 is the cluster's name. Field 5 is repeated, and holds one batch of a map's entries, as `SharedMap`
// in proto/gossip/v1/gossip.proto.
//
// The journal consists of the magic string "GOSSIPJRNL", the version as four bytes, the SHA-256 checksum of the map
// file that it extends, and a sequence of records. Each record has the format of a map file, and holds the changes
// since the previous record. A record is written in chunks, each with a four-byte length prefix, and ends with an empty
// chunk.

import { thrownText } from "../base/core/thrown.js";
import { ByteReader } from "../base/protobuf/byte-reader.js";
import { ByteWriter } from "../base/protobuf/byte-writer.js";
import type { FileFormat } from "../base/system/sealed-file.js";
import { CHECKSUM_BYTES, sealed, unsealed } from "../base/system/sealed-file.js";
import { type MapDelta, type MapFrame, pagesOf } from "./core/map-frames.js";
import { MAP_TAG, readMapFrame, writeMapFrame } from "./map-codec.js";

const FORMAT: FileFormat = { magic: "GOSSIPMAPS", version: 1, noun: "a map file" };
const JOURNAL_HEADER = Buffer.from("GOSSIPJRNL\x01\0\0\0");
const RECORD_START = Buffer.from("\x0e\0\0\0GOSSIPMAPS");
/**
 * The size of a journal record's trailer: a length-prefixed chunk that holds the checksum, followed by an empty chunk.
 */
const RECORD_END_BYTES = 4 + CHECKSUM_BYTES + 4;
const CLUSTER_TAG = 0x0a;

/**
 * The result of reading a map file: its maps, or the reason why it is unusable. The reason is a phrase to append to the
 * file's name, such as "is not a map file".
 */
export type MapReading =
  | {
      readonly type: "maps";
      readonly maps: readonly MapDelta[];
      readonly checksum: Uint8Array;
      readonly byteLength: number;
    }
  | { readonly type: "unfit"; readonly fault: string; readonly isForeign?: true };

/** The result of reading a journal: the changes in its records, up to the first unusable record. */
export interface JournalReading {
  readonly maps: readonly MapDelta[];
  /** The checksum of the map file that the journal extends. */
  readonly follows?: Buffer;
  /** Describes the damage, if there is any. A last record that a crash has truncated does not count as damage. */
  readonly fault?: string;
}

/** Encodes a map file lazily, chunk by chunk, so that the event loop can run between the writes. */
export function writeMaps(maps: readonly MapDelta[], cluster: string): Generator<Uint8Array> {
  return sealed(FORMAT, chunksOf(maps, cluster));
}

function* chunksOf(maps: readonly MapDelta[], cluster: string): Generator<Uint8Array> {
  const writer = new ByteWriter();
  const take = (): Uint8Array => {
    const bytes = writer.kept();
    writer.rewind(0);
    return bytes;
  };
  writer.text(CLUSTER_TAG, cluster);
  for (const map of maps) {
    for (const page of pagesOf(map)) {
      const start = writer.open(MAP_TAG);
      writeMapFrame(writer, page);
      writer.close(start);
      if (page.hasMore || writer.length > 65_536) yield take();
    }
  }
  yield take();
}

/** Decodes a map file. If any part is damaged, the whole file is reported as unusable. */
export function readMaps(file: Buffer, cluster: string): MapReading {
  const content = unsealed(FORMAT, file);
  if (typeof content === "string") return { type: "unfit", fault: content };
  try {
    const { owner, maps } = readFields(new ByteReader(content));
    if (owner === cluster)
      return {
        type: "maps",
        maps,
        checksum: Uint8Array.from(file.subarray(-CHECKSUM_BYTES)),
        byteLength: file.length,
      };
    return {
      type: "unfit",
      fault: `belongs to the cluster "${owner}", not to "${cluster}"`,
      isForeign: true,
    };
  } catch (error) {
    return { type: "unfit", fault: `is damaged: ${thrownText(error)}` };
  }
}

/**
 * Encodes one journal record. For a journal's first record, pass the map file's checksum as `follows`, so that the
 * journal's header is written too.
 */
export function* writeRecord(
  maps: readonly MapDelta[],
  cluster: string,
  follows: Uint8Array | undefined,
): Generator<Uint8Array> {
  if (follows !== undefined) yield Buffer.concat([JOURNAL_HEADER, follows]);
  for (const chunk of writeMaps(maps, cluster)) {
    const framed = Buffer.concat([new Uint8Array(4), chunk]);
    framed.writeUInt32LE(chunk.length);
    if (chunk.length > 0) yield framed;
  }
  yield new Uint8Array(4);
}

export function readJournal(file: Buffer, cluster: string): JournalReading {
  const maps: MapDelta[] = [];
  const start = JOURNAL_HEADER.length + CHECKSUM_BYTES;
  if (!JOURNAL_HEADER.subarray(0, file.length).equals(file.subarray(0, JOURNAL_HEADER.length))) {
    return { maps, fault: "is not a journal of format 1" };
  }
  if (file.length < start) return { maps };
  const follows = file.subarray(JOURNAL_HEADER.length, start);
  const chunks: Buffer[] = [];
  let readBytes = start;
  for (let at = start; at + 4 <= file.length;) {
    const end = at + 4 + file.readUInt32LE(at);
    if (end > at + 4) chunks.push(file.subarray(at + 4, end));
    else {
      // Stop at the first damaged record. The version vectors in later records would wrongly state that the damaged
      // record's changes are present.
      const record = readMaps(Buffer.concat(chunks.splice(0)), cluster);
      if (record.type === "unfit")
        return { maps, follows, fault: `ends with a record that ${record.fault}` };
      for (const map of record.maps) maps.push(map);
      readBytes = end;
    }
    at = end;
  }
  if (isCutShort(file.subarray(readBytes))) return { maps, follows };
  return { maps, follows, fault: "has a record with a damaged length" };
}

/**
 * Whether the unread rest of a journal is a record that a crash truncated, as opposed to a record with a corrupted
 * length prefix. In both cases the length points beyond the end of the file. Corruption is assumed if the rest contains
 * the start of another record, or ends like a complete record.
 */
function isCutShort(rest: Buffer): boolean {
  if (rest.includes(RECORD_START, 1)) return false;
  const end = rest.subarray(-RECORD_END_BYTES);
  return end.length < RECORD_END_BYTES || end.readUInt32LE() !== CHECKSUM_BYTES;
}

function readFields(reader: ByteReader): { owner: string; maps: MapDelta[] } {
  let owner = "";
  const maps: MapDelta[] = [];
  const pages: MapFrame[] = [];
  while (reader.position < reader.bytes.length) {
    const tag = reader.number();
    if (tag === CLUSTER_TAG) owner = reader.text(reader.size());
    else if (tag !== MAP_TAG) reader.skip(tag);
    else {
      const page = readMapFrame(reader, reader.size() + reader.position);
      pages.push(page);
      if (page.hasMore) continue;
      const all = pages.splice(0);
      const heads = all.flatMap((each) => each.heads);
      maps.push({ id: page.id, heads, entries: all.flatMap((each) => each.entries) });
    }
  }
  return { owner, maps };
}
