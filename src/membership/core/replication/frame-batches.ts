// Splits records into frames that any receiver accepts, by count and by bytes.

import type { EntryKind } from "./entry-kind.js";

/**
 * The bytes of records in one frame, unless a single record is larger. Every receiver accepts more (see
 * `linkMessageBytes`), and small frames let other frames go in between.
 */
export const FRAME_BYTES = 32_768;

/** A stretch of a list that goes in one frame. */
export interface FrameBatch {
  readonly begin: number;
  readonly end: number;
}

/** Cuts a list into frames; an empty list is one empty frame. */
export function* frameBatches<Entry>(
  { mostBytesOf }: EntryKind<Entry>,
  records: readonly Entry[],
  mostRecords: number,
): Generator<FrameBatch> {
  let begin = 0;
  let bytes = 0;
  for (const [index, record] of records.entries()) {
    const recordBytes = mostBytesOf(record);
    const isFull = index - begin >= mostRecords || bytes + recordBytes > FRAME_BYTES;
    if (isFull && index > begin) {
      yield { begin, end: index };
      [begin, bytes] = [index, 0];
    }
    bytes += recordBytes;
  }
  yield { begin, end: records.length };
}
