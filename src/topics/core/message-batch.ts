// Consecutive messages of one log in one array of bytes. A batch is stored and relayed as it arrived, and a message
// is decoded only when a subscriber reads it. proto/gossip/v1/gossip.proto describes the entries.

import { MAX_PAYLOAD_BYTES } from "../../base/core/limits.js";
import type { Encoding } from "../../base/core/payload.js";

/** A message as its publisher hands it over. */
export interface MessageContent {
  readonly encoding: Encoding;
  readonly payload: Uint8Array;
  readonly headers?: Uint8Array | undefined;
}

/** Encoded messages, and what they add up to. */
export interface Entries {
  readonly bytes: Uint8Array;
  readonly count: number;
  /** The hybrid clock to which each entry adds its offset. */
  readonly clock: number;
  readonly latestClock: number;
  readonly payloadBytes: number;
  /** The messages passed a peer of release 070bc21, which drops headers. */
  readonly isStripped: boolean;
}

/** Entries at their place in a log. */
export interface Batch extends Entries {
  readonly first: number;
  /** When they were published, on this peer's monotonic clock; never too early. */
  readonly publishedAtMs: number;
  readonly arrivedAtMs: number;
}

/** A batch is closed at either of these sizes. */
const FULL_BYTES = 60_000;
const FULL_COUNT = 1_024;
/** The approximate memory of a batch beside its bytes. */
const BATCH_OVERHEAD_BYTES = 320;
const MIN_BUFFER_SHARE = 0.98;
/** Three varints. */
const MAX_ENTRY_HEAD_BYTES = 16;
const MAX_CLOCK_OFFSET = 2 ** 28 - 1;
const HAS_HEADERS = 4;
const ENCODINGS: readonly Encoding[] = ["none", "bytes", "json", "bytes"];
const NOTHING = new Uint8Array(0);

/** The approximate memory of a batch. */
export function heldBytesOf({ bytes }: Pick<Entries, "bytes">): number {
  return BATCH_OVERHEAD_BYTES + bytes.length;
}

/** Places entries in a log. The fields are written out because V8 spreads objects slowly. */
export function batchOf(
  { bytes, count, clock, latestClock, payloadBytes, isStripped }: Entries,
  first: number,
  publishedAtMs: number,
  arrivedAtMs: number,
): Batch {
  return {
    bytes,
    count,
    clock,
    latestClock,
    payloadBytes,
    isStripped,
    first,
    publishedAtMs,
    arrivedAtMs,
  };
}

/** The messages from that sequence number on, as a view of the same bytes. */
export function batchFrom(batch: Batch, first: number): Batch {
  if (first <= batch.first) return batch;
  const reader = new BatchReader(batch);
  let { payloadBytes } = batch;
  while (reader.sequence + 1 < first && reader.advance()) payloadBytes -= reader.payloadLength;
  const count = batch.first + batch.count - first;
  return { ...batch, bytes: batch.bytes.subarray(reader.end), count, payloadBytes, first };
}

/** A batch that may be kept. Its bytes are copied if they would keep much more of a frame or batch alive. */
export function compacted(batch: Batch): Batch {
  const { bytes } = batch;
  if (bytes.length >= MIN_BUFFER_SHARE * bytes.buffer.byteLength) return batch;
  const entries = { ...batch, bytes: new Uint8Array(bytes) };
  return batchOf(entries, batch.first, batch.publishedAtMs, batch.arrivedAtMs);
}

/** Validates entries from the network. Throws if they are malformed. */
export function checkedEntries(bytes: Uint8Array, clock: number, isStripped: boolean): Entries {
  const reader = new BatchReader({ bytes, clock, first: 1 });
  let latestClock = clock;
  let payloadBytes = 0;
  while (reader.advance()) {
    if (reader.end > bytes.length) throw new Error("A message of a batch is cut off.");
    if (reader.payloadLength > MAX_PAYLOAD_BYTES) throw new Error("A message is too long.");
    payloadBytes += reader.payloadLength;
    latestClock = Math.max(latestClock, reader.clock);
  }
  if (reader.sequence === 0) throw new Error("A batch is empty.");
  return { bytes, count: reader.sequence, clock, latestClock, payloadBytes, isStripped };
}

/** Steps through a batch. Its fields describe the message that {@link advance} reached last. */
export class BatchReader {
  sequence: number;
  end = 0;
  readonly #bytes: Uint8Array;
  #copy: ArrayBufferLike | undefined;
  readonly #baseClock: number;
  #clockOffset = 0;
  #flags = 0;
  #headersStart = 0;
  #payloadStart = 0;

  constructor({ bytes, clock, first }: Pick<Batch, "bytes" | "clock" | "first">) {
    this.#bytes = bytes;
    this.#baseClock = clock;
    this.sequence = first - 1;
  }

  get clock(): number {
    return this.#baseClock + this.#clockOffset;
  }

  get encoding(): Encoding {
    return ENCODINGS[this.#flags & 3] ?? "bytes";
  }

  get payloadLength(): number {
    return this.end - this.#payloadStart;
  }

  /** A view of the batch. */
  get payload(): Uint8Array {
    return this.#bytes.subarray(this.#payloadStart, this.end);
  }

  /** A view of the batch; undefined for a message without headers. */
  get headers(): Uint8Array | undefined {
    if ((this.#flags & HAS_HEADERS) === 0) return undefined;
    return this.#bytes.subarray(this.#headersStart, this.#payloadStart);
  }

  copyPayload(): Uint8Array {
    return this.#bytes.slice(this.#payloadStart, this.end);
  }

  /** A view of this reader's own copy of the batch. An ArrayBuffer for each message costs more than its delivery. */
  viewOfCopy(): Uint8Array {
    this.#copy ??= new Uint8Array(this.#bytes).buffer;
    return new Uint8Array(this.#copy, this.#payloadStart, this.end - this.#payloadStart);
  }

  /** Moves to the next message; false after the last. */
  advance(): boolean {
    if (this.end >= this.#bytes.length) return false;
    const head = this.#varint();
    this.#flags = head & 7;
    this.#clockOffset = this.#varint();
    const headersLength = (head & HAS_HEADERS) === 0 ? 0 : this.#varint();
    this.#headersStart = this.end;
    this.#payloadStart = this.end + headersLength;
    this.end = this.#payloadStart + (head >>> 3);
    this.sequence += 1;
    return true;
  }

  #varint(): number {
    let value = 0;
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = this.#bytes[this.end++] ?? 0;
      value |= (byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    throw new Error("A number in a batch is above 28 bits.");
  }
}

/** Collects messages into entries. */
export class BatchWriter {
  count = 0;
  #bytes = NOTHING;
  #length = 0;
  #clock = 0;
  #latestClock = 0;
  #payloadBytes = 0;

  /** Whether a message belongs in this batch. An empty batch takes any. */
  fits({ payload }: MessageContent, clock: number): boolean {
    if (this.count === 0) return true;
    if (clock < this.#clock || clock - this.#clock > MAX_CLOCK_OFFSET) return false;
    return this.count < FULL_COUNT && this.#length + payload.length <= FULL_BYTES;
  }

  /** Copies a message in, and returns by how much the batch's memory has grown. */
  add({ encoding, payload, headers }: MessageContent, clock: number): number {
    const before = this.count === 0 ? -BATCH_OVERHEAD_BYTES : this.#length;
    if (this.count === 0) this.#clock = clock;
    this.#reserve(MAX_ENTRY_HEAD_BYTES + payload.length + (headers?.length ?? 0));
    const kind = ENCODINGS.indexOf(encoding);
    this.#varint((payload.length << 3) | (headers === undefined ? 0 : HAS_HEADERS) | kind);
    this.#varint(clock - this.#clock);
    if (headers !== undefined) {
      this.#varint(headers.length);
      this.#append(headers);
    }
    this.#append(payload);
    this.count += 1;
    this.#payloadBytes += payload.length;
    if (clock > this.#latestClock) this.#latestClock = clock;
    return this.#length - before;
  }

  /** Returns the entries in bytes of their own, and begins a new batch. */
  take(): Entries {
    const entries = {
      bytes: this.#bytes.slice(0, this.#length),
      count: this.count,
      clock: this.#clock,
      latestClock: this.#latestClock,
      payloadBytes: this.#payloadBytes,
      isStripped: false,
    };
    this.count = 0;
    this.#length = 0;
    this.#latestClock = 0;
    this.#payloadBytes = 0;
    return entries;
  }

  #reserve(bytes: number): void {
    const needed = this.#length + bytes;
    if (needed <= this.#bytes.length) return;
    const larger = new Uint8Array(Math.max(needed, 4 * this.#length));
    larger.set(this.#bytes);
    this.#bytes = larger;
  }

  #append(bytes: Uint8Array): void {
    this.#bytes.set(bytes, this.#length);
    this.#length += bytes.length;
  }

  #varint(value: number): void {
    let rest = value | 0;
    while (rest > 0x7f) {
      this.#bytes[this.#length++] = (rest & 0x7f) | 0x80;
      rest >>>= 7;
    }
    this.#bytes[this.#length++] = rest;
  }
}
