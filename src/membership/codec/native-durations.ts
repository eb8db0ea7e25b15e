// Durations as 32-bit microsecond counts, where 0 means absent.

import type { ByteReader } from "../../base/protobuf/byte-reader.js";
import type { ByteWriter } from "../../base/protobuf/byte-writer.js";

const MAX_UINT32 = 2 ** 32 - 1;

/**
 * Converts a duration to microseconds for the wire. Undefined becomes 0, and a measured zero becomes 1, so that it is
 * not read as absent.
 */
export function microsecondsOf(durationMs: number | undefined): number {
  if (durationMs === undefined) return 0;
  return Math.min(MAX_UINT32, Math.max(1, Math.round(durationMs * 1_000)));
}

/** Converts a duration from microseconds on the wire to milliseconds. 0 means absent, and becomes undefined. */
export function millisecondsOf(microseconds: number): number | undefined {
  return microseconds === 0 ? undefined : microseconds / 1_000;
}

/** Writes durations as one packed field with the given tag. Writes nothing for an empty list. */
export function writeDurations(
  writer: ByteWriter,
  tag: number,
  durationsMs: readonly (number | undefined)[],
): void {
  if (durationsMs.length === 0) return;
  const start = writer.open(tag);
  for (const durationMs of durationsMs) writer.varint(microsecondsOf(durationMs));
  writer.close(start);
}

/** Reads a field written by {@link writeDurations}. */
export function readDurations(reader: ByteReader): (number | undefined)[] {
  const size = reader.size();
  const end = reader.position + size;
  const durationsMs: (number | undefined)[] = [];
  while (reader.position < end) durationsMs.push(millisecondsOf(reader.uint32()));
  reader.expectEnd(end);
  return durationsMs;
}
