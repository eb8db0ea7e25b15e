// The send queue of one link. Rumors are sent before member lists, because they are urgent. Each kind keeps its order.

import type { Frame, Rumors } from "../core/links/frames.js";
import type { Records } from "../core/replication/exchange-frames.js";
import type { SentRecord } from "../core/table/member-record.js";

/** The estimated memory of a queued frame. `RECORD_BYTES` is added for each record in it. */
const FRAME_BYTES = 200;
const RECORD_BYTES = 8;

/**
 * Queues the frames of member records for one link, and estimates the memory that they use. The estimate ignores the
 * metadata in a member list frame, because the member table holds those records anyway. It includes the metadata of a
 * rumor, because the table may replace that record while the rumor is queued.
 */
export class SendQueue {
  readonly #rumors: Rumors[] = [];
  readonly #records: Records[] = [];
  /** The estimated memory used by the queued frames. */
  byteLength = 0;

  get length(): number {
    return this.#rumors.length + this.#records.length;
  }

  add(frame: Rumors | Records): void {
    this.byteLength += bytesOf(frame);
    if (frame.type === "rumors") this.#rumors.push(frame);
    else this.#records.push(frame);
  }

  /** Removes and returns the next frame to send, or undefined if the queue is empty. */
  take(): Frame | undefined {
    const frame = this.#rumors.shift() ?? this.#records.shift();
    if (frame !== undefined) this.byteLength -= bytesOf(frame);
    return frame;
  }
}

function bytesOf({ type, records }: Rumors | Records): number {
  const bytes = FRAME_BYTES + RECORD_BYTES * records.length;
  if (type === "records") return bytes;
  return records.reduce((sum, record) => sum + metadataBytesOf(record), bytes);
}

function metadataBytesOf({ metadata }: SentRecord): number {
  let bytes = 0;
  for (const { value } of metadata.values()) bytes += value.length;
  return bytes;
}
