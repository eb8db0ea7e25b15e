// A batch packs consecutive messages of one log into one byte array. It is stored and relayed as it arrived, and a
// message is decoded only when a subscriber reads it. proto/gossip/v1/gossip.proto describes the format of the entries.

import { MAX_PAYLOAD_BYTES } from "../../../base/core/limits.js";
import type { Encoding } from "../../../base/core/payload.js";

/** The content of a message, as the publisher supplies it. */
export interface MessageContent {
  readonly encoding: Encoding;
  readonly payload: Uint8Array;
  readonly headers?: Uint8Array | undefined;
}

/** A sequence of encoded messages, with their totals. */
export interface Entries {
  readonly bytes: Uint8Array;
  readonly count: number;
  /**
   * The hybrid logical clock time on which the batch is based. Each message stores its own timestamp as an offset from
   * this time.
   */
  readonly clock: number;
  readonly latestClock: number;
  readonly payloadBytes: number;
}

/** Encoded messages with their position in a log: `first` is the sequence number of the first message. */
export interface MessageBatch extends Entries {
  readonly first: number;
  /**
   * When the messages were published, on this peer's monotonic clock. The estimate may be too late, but never too
   * early.
   */
  readonly publishedAtMs: number;
  readonly arrivedAtMs: number;
}

/** A batch is full when it reaches `FULL_BYTES` bytes or `FULL_COUNT` messages. */
const FULL_BYTES = 60_000;
const FULL_COUNT = 1_024;
/** The approximate memory overhead of a batch of messages, in addition to its encoded bytes. */
const BATCH_OVERHEAD_BYTES = 320;
const MIN_BUFFER_SHARE = 0.98;
/** An upper bound on the bytes that precede each message in a batch. This prefix consists of up to three varints. */
const MAX_ENTRY_HEAD_BYTES = 16;
const MAX_CLOCK_OFFSET = 2 ** 28 - 1;
const HAS_HEADERS = 4;
const ENCODINGS: readonly Encoding[] = ["none", "bytes", "json", "bytes"];
const NOTHING = new Uint8Array(0);

/** Returns the approximate number of bytes of memory that a batch occupies. */
export function heldBytesOf({ bytes }: Pick<Entries, "bytes">): number {
  return BATCH_OVERHEAD_BYTES + bytes.length;
}

/**
 * Builds a batch from entries and their position in a log. The fields are listed one by one because object spread is
 * slow in V8.
 */
export function batchOf(
  { bytes, count, clock, latestClock, payloadBytes }: Entries,
  first: number,
  publishedAtMs: number,
  arrivedAtMs: number,
): MessageBatch {
  return {
    bytes,
    count,
    clock,
    latestClock,
    payloadBytes,
    first,
    publishedAtMs,
    arrivedAtMs,
  };
}

/** Returns the part of a batch from sequence number `first` on, without copying its bytes. */
export function batchFrom(batch: MessageBatch, first: number): MessageBatch {
  if (first <= batch.first) return batch;
  const reader = new BatchReader(batch);
  let { payloadBytes } = batch;
  while (reader.sequence + 1 < first && reader.advance()) payloadBytes -= reader.payloadLength;
  const count = batch.first + batch.count - first;
  return { ...batch, bytes: batch.bytes.subarray(reader.end), count, payloadBytes, first };
}

/**
 * Prepares a batch for long-term storage. Its bytes are copied if they are a view that would keep a larger frame or
 * batch from being garbage collected.
 */
export function compacted(batch: MessageBatch): MessageBatch {
  const { bytes } = batch;
  if (bytes.length >= MIN_BUFFER_SHARE * bytes.buffer.byteLength) return batch;
  const entries = { ...batch, bytes: new Uint8Array(bytes) };
  return batchOf(entries, batch.first, batch.publishedAtMs, batch.arrivedAtMs);
}

/**
 * Validates the encoded messages of a batch that arrived from the network, and computes their totals. Throws if they
 * are malformed.
 */
export function checkedEntries(bytes: Uint8Array, clock: number): Entries {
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
  return { bytes, count: reader.sequence, clock, latestClock, payloadBytes };
}

/**
 * Iterates over the messages of a batch. Its properties describe the current message, which {@link advance} selects.
 */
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

  constructor({ bytes, clock, first }: Pick<MessageBatch, "bytes" | "clock" | "first">) {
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

  /** The current message's payload, as a view of the batch's bytes. */
  get payload(): Uint8Array {
    return this.#bytes.subarray(this.#payloadStart, this.end);
  }

  /** The current message's headers, as a view of the batch's bytes. Undefined if it has no headers. */
  get headers(): Uint8Array | undefined {
    if ((this.#flags & HAS_HEADERS) === 0) return undefined;
    return this.#bytes.subarray(this.#headersStart, this.#payloadStart);
  }

  copyPayload(): Uint8Array {
    return this.#bytes.slice(this.#payloadStart, this.end);
  }

  /**
   * Returns the payload as a view of this reader's private copy of the batch. The batch is copied once, because
   * allocating an ArrayBuffer per message would cost more than delivering the message.
   */
  viewOfCopy(): Uint8Array {
    this.#copy ??= new Uint8Array(this.#bytes).buffer;
    return new Uint8Array(this.#copy, this.#payloadStart, this.end - this.#payloadStart);
  }

  /** Moves to the next message. Returns false if there is none. */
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

/** Encodes messages into the entries of a batch. */
export class BatchWriter {
  count = 0;
  #bytes = NOTHING;
  #length = 0;
  #clock = 0;
  #latestClock = 0;
  #payloadBytes = 0;

  /** Whether the message can be added to this batch. An empty batch accepts any message. */
  fits({ payload }: MessageContent, clock: number): boolean {
    if (this.count === 0) return true;
    if (clock < this.#clock || clock - this.#clock > MAX_CLOCK_OFFSET) return false;
    return this.count < FULL_COUNT && this.#length + payload.length <= FULL_BYTES;
  }

  /** Appends a copy of the message. Returns the number of bytes by which the batch's memory has grown. */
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

  /** Returns a copy of the entries written so far, and resets the writer for a new batch. */
  take(): Entries {
    const entries = {
      bytes: this.#bytes.slice(0, this.#length),
      count: this.count,
      clock: this.#clock,
      latestClock: this.#latestClock,
      payloadBytes: this.#payloadBytes,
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
