// Decodes the two frames that hold records: Records and Rumors.

import type { RejectionCounter } from "../../base/core/rejection.js";
import type { Inflation } from "../../base/core/throttling/caller-accounts.js";
import { ByteReader } from "../../base/protobuf/byte-reader.js";
import type { Rumors } from "../core/links/frames.js";
import type { Records } from "../core/replication/exchange-frames.js";
import { inflated } from "./native-deflate.js";
import { readDurations } from "./native-durations.js";
import type { NativeLimits } from "./native-limits.js";
import { type NativeRecordCache, noRecords, type ReadRecords } from "./native-record-cache.js";
import { RECORDS, RUMORS, SEQ } from "./native-tags.js";

/** The fields of a Records frame, before its compressed part is read. */
interface RecordsFields {
  seq: number;
  last: boolean;
  /**
   * The offset of the frame's compressed records. If the frame has several compressed fields, only the last is read,
   * because each may be expensive to decompress.
   */
  deflatedStart: number;
  deflatedEnd: number;
}

/** Decodes Records and Rumors frames, and enforces the given limits. */
export class NativeRecordsReader {
  readonly #limits: NativeLimits;
  readonly #codec: NativeRecordCache;

  constructor(limits: NativeLimits, codec: NativeRecordCache) {
    this.#limits = limits;
    this.#codec = codec;
  }

  /**
   * Reads a Records frame up to `end`. Returns undefined, and adds a rejection, if it decompresses to more than
   * `maxMessageBytes` or the sender has used up its decompression budget.
   */
  readRecords(
    reader: ByteReader,
    end: number,
    rejections: RejectionCounter,
    inflation: Inflation,
  ): Records | undefined {
    const fields = { seq: 0, last: false, deflatedStart: 0, deflatedEnd: 0 };
    const read = noRecords();
    while (reader.position < end) this.#readField(reader, fields, read, rejections);
    reader.expectEnd(end);
    const { deflatedStart, deflatedEnd } = fields;
    if (deflatedEnd > deflatedStart) {
      const part = reader.bytes.subarray(deflatedStart, deflatedEnd);
      const bytes = inflated(part, this.#limits.maxMessageBytes, rejections, inflation);
      if (bytes === undefined) return undefined;
      this.#readInflated(bytes, read, rejections);
    }
    const records = read.records.filter((record) => {
      if (record.sinceVersion === 0) return true;
      rejections.add("record-partial", record.address);
      return false;
    });
    return { type: "records", seq: fields.seq, records, last: fields.last };
  }

  /** Reads a Rumors frame that ends at offset `end`. */
  readRumors(reader: ByteReader, end: number, rejections: RejectionCounter): Rumors {
    const read = noRecords();
    let first = false;
    let unconfirmed = false;
    let agesMs: (number | undefined)[] = [];
    while (reader.position < end) {
      const tag = reader.number();
      if (tag === RUMORS.records) this.#codec.read(reader, reader.size(), read, rejections);
      else if (tag === RUMORS.first) first = reader.number() !== 0;
      else if (tag === RUMORS.unconfirmed) unconfirmed = reader.number() !== 0;
      else if (tag === RUMORS.agesUs) agesMs = readDurations(reader);
      else reader.skip(tag);
    }
    reader.expectEnd(end);
    const { records } = read;
    // The frame carries the age of each rumor, matched to the records by position. Drop the ages if their number
    // differs from the number of records, as it does when a record was rejected.
    const isAgeOfEach = agesMs.length > 0 && agesMs.length === records.length;
    return isAgeOfEach
      ? { type: "rumors", records, first, unconfirmed, agesMs }
      : { type: "rumors", records, first, unconfirmed };
  }

  #readField(
    reader: ByteReader,
    fields: RecordsFields,
    read: ReadRecords,
    rejections: RejectionCounter,
  ): void {
    const tag = reader.number();
    switch (tag) {
      case SEQ:
        fields.seq = reader.uint32();
        break;
      case RECORDS.records:
        this.#codec.read(reader, reader.size(), read, rejections);
        break;
      case RECORDS.deflated: {
        const size = reader.size();
        fields.deflatedStart = reader.position;
        reader.position += size;
        fields.deflatedEnd = reader.position;
        break;
      }
      case RECORDS.last:
        fields.last = reader.number() !== 0;
        break;
      default:
        reader.skip(tag);
    }
  }

  /** Reads the records in the decompressed bytes. Nested compression is ignored. */
  #readInflated(bytes: Uint8Array, read: ReadRecords, rejections: RejectionCounter): void {
    const reader = new ByteReader(bytes);
    while (reader.position < bytes.length) {
      const tag = reader.number();
      if (tag === RECORDS.records) this.#codec.read(reader, reader.size(), read, rejections);
      else reader.skip(tag);
    }
  }
}
