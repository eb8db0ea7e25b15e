// The file format of a store's journal. Every later version of the library must be able to read it: see
// test/released/store-journal-1.bin.
//
// A segment (one file of the journal) consists of "GOSSIPJOURNAL", a four-byte version, and blocks. A block consists of
// its length, the same length XOR a constant, the CRC-32 of its content, and the content. Four-byte numbers are
// little-endian. The content is a protobuf message whose fields are the entries, in order. A block is applied
// atomically.

import { crc32 } from "node:zlib";
import { ByteReader } from "../../base/protobuf/byte-reader.js";
import { ByteWriter } from "../../base/protobuf/byte-writer.js";
import { NativeFields } from "../../base/protobuf/native-fields.js";
import { readAll, readItem } from "../codec/item-fields.js";
import { summaryOf, writeAll, writeSummary } from "../codec/store-codec.js";
import * as items from "../codec/store-items.js";
import type { CopyChange } from "../core/model/change-log.js";
import type { MissingHolder } from "../core/model/store-frames.js";

const MAGIC = "GOSSIPJOURNAL";
const VERSION = 1;
export const SEGMENT_HEADER = Buffer.concat([Buffer.from(MAGIC), Uint8Array.of(VERSION, 0, 0, 0)]);
const BLOCK_HEAD_BYTES = 12;
const LENGTH_MASK = 0x9e37_79b9;

/**
 * The list of other members that a journal records. `ids` identifies the other members' journals that this member must
 * wait for after a restart. `missing` lists the holders that had already failed.
 */
export interface Roster {
  /** The id by which other members know this journal. It is 0 if that id is the same as the data directory's id. */
  readonly ownId: number;
  readonly ids: readonly number[];
  readonly missing: readonly MissingHolder[];
}

export type JournalEntry =
  | CopyChange
  /**
   * Records that the member has dropped a copy from memory, but that the next start should still load the copy from the
   * journal, marked as outdated. The entry is encoded as a `release` with an extra field.
   */
  | { readonly type: "keep"; readonly shard: number }
  /**
   * The first entry of each block: the current time, both on the monotonic clock that expiry times use, and in
   * milliseconds since 1970.
   */
  | { readonly type: "clock"; readonly clockMs: number; readonly wallMs: number }
  /**
   * Follows the `clock` entry at the start of each segment (journal file). It holds the id of the data directory, and
   * the length of the previous segment up to its last complete block.
   */
  | { readonly type: "start"; readonly id: number; readonly previousBytes: number }
  /** Marks the end of a compaction: this segment now contains all copies, and earlier segments are not needed. */
  | { readonly type: "complete" }
  | ({ readonly type: "roster" } & Roster);

type FieldType = Exclude<JournalEntry["type"], "keep">;

/**
 * The types of journal entry, in order of their protobuf field number, starting at 1. Stored records are encoded as
 * `Store.Record`, and stored write results (receipts) as `Store.Receipt`.
 */
const TYPES: readonly FieldType[] = [
  "commit",
  "receipt",
  "clock",
  "put",
  "remove",
  "forget",
  "summary",
  "release",
  "roster",
  "start",
  "complete",
];
/** The protobuf field tags of all journal entries except records and stored write results. */
const FIELD = { first: 0x08, second: 0x10, summary: 0x1a, ids: 0x22, missing: 0x2a } as const;

/** Collects entries, and encodes them as one block. */
export class BlockWriter {
  readonly #writer = new ByteWriter(1_048_576);

  get bytes(): number {
    return this.#writer.length;
  }

  add(entry: JournalEntry): void {
    const writer = this.#writer;
    while (writer.length < BLOCK_HEAD_BYTES) writer.fixed32(0);
    const type = entry.type === "keep" ? "release" : entry.type;
    const start = writer.open(8 * (TYPES.indexOf(type) + 1) + 2);
    writeEntry(writer, entry);
    writer.close(start);
  }

  /** Finishes and returns the block. The bytes are valid only until the next entry is added. */
  take(): Uint8Array {
    const block = this.#writer.since(0);
    const content = block.subarray(BLOCK_HEAD_BYTES);
    const head = new DataView(block.buffer, block.byteOffset);
    head.setUint32(0, content.length, true);
    head.setUint32(4, content.length ^ LENGTH_MASK, true);
    head.setUint32(8, crc32(content), true);
    this.#writer.reset();
    return block;
  }
}

function writeEntry(writer: ByteWriter, entry: JournalEntry): void {
  switch (entry.type) {
    case "receipt":
      return items.writeReceipt(writer, entry.receipt);
    case "clock":
      writer.number(FIELD.first, entry.clockMs);
      return writer.number(FIELD.second, entry.wallMs);
    case "start":
      writer.number(FIELD.first, entry.id);
      return writer.number(FIELD.second, entry.previousBytes);
    case "summary":
      writer.number(FIELD.first, entry.shard);
      return writeAll(writer, FIELD.summary, [entry.summary], writeSummary);
    case "release":
    case "keep":
      writer.number(FIELD.first, entry.shard);
      return writer.flag(FIELD.second, entry.type === "keep");
    case "roster":
      writer.number(FIELD.first, entry.ownId);
      writeAll(writer, FIELD.ids, entry.ids, (_, id) => writer.varint(id));
      return writeAll(writer, FIELD.missing, entry.missing, items.writeMissing);
    case "complete":
      return;
    default:
      return items.writeRecord(writer, entry.record);
  }
}

/** Decodes the entries of a block. Throws if the content is malformed. */
export function entriesIn(content: Uint8Array): JournalEntry[] {
  const reader = new ByteReader(content);
  const entries: JournalEntry[] = [];
  while (reader.position < content.length) {
    const type = TYPES[(reader.number() - 2) / 8 - 1];
    if (type === undefined) throw new Error("has an unknown entry");
    const end = reader.size() + reader.position;
    entries.push(readEntry(type, reader, end));
    reader.position = end;
  }
  return entries;
}

function readEntry(type: FieldType, reader: ByteReader, end: number): JournalEntry {
  if (type === "receipt") return { type, receipt: items.receiptOf(readItem(reader, end)) };
  if (type === "commit" || type === "put" || type === "remove" || type === "forget")
    return { type, record: items.recordOf(readItem(reader, end)) };
  const fields = new NativeFields(reader, end);
  const [first, second] = [fields.safeInteger(FIELD.first), fields.safeInteger(FIELD.second)];
  if (type === "clock") return { type, clockMs: first, wallMs: second };
  if (type === "start") return { type, id: first, previousBytes: second };
  if (type === "release") return { type: second === 0 ? type : "keep", shard: first };
  if (type === "complete") return { type };
  if (type === "summary") {
    const summaryEnd = fields.begin(FIELD.summary) ?? end;
    return { type, shard: first, summary: summaryOf(new NativeFields(reader, summaryEnd)) };
  }
  const ids: number[] = [];
  fields.each(FIELD.ids, () => ids.push(reader.number()) > 0);
  return { type, ownId: first, ids, missing: readAll(fields, FIELD.missing, items.missingOf) };
}

/**
 * Parses the blocks of one segment from a stream of chunks. Anything after the last complete block is treated as a torn
 * write.
 */
export class SegmentReader {
  /** The length in bytes of the journal file (segment) up to the end of the last complete block that was read. */
  wholeBytes = 0;
  #chunks: Uint8Array[] = [];
  #bytes = 0;
  #neededBytes = SEGMENT_HEADER.length;
  /**
   * True after a corrupt block. From then on the reader only checks whether a valid block follows. If one does, the
   * file is damaged in the middle, and does not merely end in a torn write.
   */
  #isTorn = false;

  /**
   * Adds a chunk of the file, and yields the content of each block that is now complete. Throws if the segment is
   * damaged. The error message is a predicate, such as "is not a journal", which the caller appends to the file's name.
   */
  *add(chunk: Uint8Array): Generator<Uint8Array> {
    this.#chunks.push(chunk);
    this.#bytes += chunk.length;
    if (this.#bytes < this.#neededBytes) return;
    const bytes = Buffer.concat(this.#chunks);
    let at = this.wholeBytes === 0 ? this.#skipHeader(bytes) : 0;
    for (;;) {
      const length = lengthAt(bytes, at);
      this.#neededBytes = BLOCK_HEAD_BYTES + (length ?? 0);
      if (at + this.#neededBytes > bytes.length) break;
      const content = length && bytes.subarray(at + BLOCK_HEAD_BYTES, at + this.#neededBytes);
      if (content && crc32(content) === bytes.readUInt32LE(at + 8)) {
        if (this.#isTorn) throw new Error(`is damaged after byte ${this.wholeBytes}`);
        yield content;
        this.wholeBytes += this.#neededBytes;
      } else this.#isTorn = true;
      at += content ? this.#neededBytes : 1;
    }
    this.#chunks = [bytes.subarray(at)];
    this.#bytes = bytes.length - at;
  }

  #skipHeader(bytes: Buffer): number {
    // After a power cut, a new file may have the right length but contain only zeros.
    this.#isTorn ||= bytes.subarray(0, SEGMENT_HEADER.length).every((byte) => byte === 0);
    if (this.#isTorn) return 0;
    if (bytes.toString("latin1", 0, MAGIC.length) !== MAGIC) throw new Error("is not a journal");
    const found = bytes.readUInt32LE(MAGIC.length);
    if (found !== VERSION)
      throw new Error(`has format ${found}, and this release reads ${VERSION}`);
    this.wholeBytes = SEGMENT_HEADER.length;
    return SEGMENT_HEADER.length;
  }
}

/** Returns the block's length if a valid block header is at `at`, and otherwise undefined. */
function lengthAt(bytes: Buffer, at: number): number | undefined {
  if (at + BLOCK_HEAD_BYTES > bytes.length) return undefined;
  const length = bytes.readUInt32LE(at);
  return (length ^ LENGTH_MASK) >>> 0 === bytes.readUInt32LE(at + 4) ? length : undefined;
}
