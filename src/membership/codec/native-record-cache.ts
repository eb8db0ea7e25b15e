// Encodes and decodes the member records in frames. Both results are cached, because a record is sent to many peers,
// and the same rumor arrives from many peers. Equal bytes decode to the same object, so other caches that are keyed by
// that object, such as the cache of record hashes, get hits too.

import type { RejectionCounter } from "../../base/core/rejection.js";
import { thrownText } from "../../base/core/thrown.js";
import type { ByteReader } from "../../base/protobuf/byte-reader.js";
import { ByteWriter } from "../../base/protobuf/byte-writer.js";
import { type CacheEntry, DecodeCache } from "../../base/protobuf/decode-cache.js";
import type { MemberRecord, SentRecord } from "../core/table/member-record.js";
import type { NativeLimits } from "./native-limits.js";
import { readRecord, writeSent, writeWhole } from "./native-record-codec.js";

/**
 * The size limits of the decode cache. A record without metadata takes about fifty bytes, so `maxBytes` is large enough
 * for such records to fill every slot of the cache.
 */
const MEMORY_BOUNDS = { maxBytesEach: 4_096, maxBytes: 2 ** 24 };

/** The records that are read from one frame. */
export interface ReadRecords {
  readonly records: SentRecord[];
  /** The number of records encountered, including malformed ones. */
  count: number;
  /** The previous record's cache entry, which the cache uses to predict the next record. */
  previous: CacheEntry<SentRecord> | undefined;
}

/** The initial state for reading a frame's records. */
export function noRecords(): ReadRecords {
  return { records: [], count: 0, previous: undefined };
}

/** Encodes and decodes member records with a cache, and enforces the given limits. */
export class NativeRecordCache {
  readonly #limits: NativeLimits;
  readonly #decoded = new DecodeCache<SentRecord>(MEMORY_BOUNDS);
  readonly #encoded = new WeakMap<MemberRecord, Uint8Array>();
  readonly #writer = new ByteWriter();

  constructor(limits: NativeLimits) {
    this.#limits = limits;
  }

  /** Writes a complete record as a field with the given tag. */
  write(writer: ByteWriter, tag: number, record: MemberRecord): void {
    if (record.metadata.size <= 1) {
      // Skip the cache: with so little metadata, encoding is as fast as a lookup.
      const start = writer.open(tag);
      writeWhole(writer, record);
      return writer.close(start);
    }
    let bytes = this.#encoded.get(record);
    if (bytes === undefined) {
      this.#writer.reset();
      writeWhole(this.#writer, record);
      bytes = this.#writer.kept();
      // Do not cache a long record. It would double the record's memory, and encoding it again is fast.
      if (bytes.length <= MEMORY_BOUNDS.maxBytesEach) this.#encoded.set(record, bytes);
    }
    writer.bytes(tag, bytes);
  }

  /** Writes a whole record or a delta as a field with `tag`. */
  writeSent(writer: ByteWriter, tag: number, record: SentRecord): void {
    if (record.sinceVersion === 0) {
      this.write(writer, tag, record);
      return;
    }
    const start = writer.open(tag);
    writeSent(writer, record);
    writer.close(start);
  }

  /**
   * Reads one member record of `size` bytes, and appends it to `into`. A record that is malformed or exceeds the
   * frame's record limit is skipped and counted in `rejections`.
   */
  read(reader: ByteReader, size: number, into: ReadRecords, rejections: RejectionCounter): void {
    const start = reader.position;
    const end = start + size;
    into.count += 1;
    if (into.count > this.#limits.maxRecordsPerFrame) {
      rejections.add("too-many-records", "");
    } else {
      const remembered = this.#decoded.recall(reader.bytes, start, end, into.previous);
      if (remembered === undefined) this.#readNew(reader, end, into, rejections);
      else this.#add(remembered, into);
    }
    reader.position = end;
  }

  #add(remembered: CacheEntry<SentRecord>, into: ReadRecords): void {
    into.records.push(remembered.value);
    into.previous = remembered;
  }

  #readNew(reader: ByteReader, end: number, into: ReadRecords, rejections: RejectionCounter): void {
    const start = reader.position;
    const record = this.#readOne(reader, end, rejections);
    if (record === undefined) return;
    into.records.push(record);
    into.previous = this.#decoded.remember(reader.bytes, start, end, record, into.previous);
  }

  #readOne(reader: ByteReader, end: number, rejections: RejectionCounter): SentRecord | undefined {
    try {
      return readRecord(reader, end, this.#limits, rejections);
    } catch (error) {
      rejections.add("undecodable", thrownText(error));
      return undefined;
    }
  }
}
