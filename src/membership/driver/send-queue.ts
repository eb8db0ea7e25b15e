// The send queue of one link. Rumors go before lists, since they are urgent; each kind keeps its order.

import type { Frame, Rumors } from "../core/links/frames.js";
import type { Records } from "../core/replication/exchange-frames.js";
import type { SentRecord } from "../core/table/member-record.js";

/** What a frame takes while it waits, and each record in it. */
const FRAME_BYTES = 200;
const RECORD_BYTES = 8;

/**
 * Frames of records that wait. Those of lists hold records that are known anyway, and take memory for the frames alone;
 * a rumor may be outdated by the time that it goes, and nobody else hold its record.
 */
export class SendQueue {
  readonly #rumors: Rumors[] = [];
  readonly #records: Records[] = [];
  /** About what they take. */
  byteLength = 0;

  get length(): number {
    return this.#rumors.length + this.#records.length;
  }

  add(frame: Rumors | Records): void {
    this.byteLength += bytesOf(frame);
    if (frame.type === "rumors") this.#rumors.push(frame);
    else this.#records.push(frame);
  }

  /** The next one to send; undefined when none waits. */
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
