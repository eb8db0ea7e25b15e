// Builds the parts of frames that describe a log to a neighbour: ranges of consecutive messages (runs), and
// announcements of the log's highest sequence number (heads).

import { batchFrom, type Entries } from "../model/message-batch.js";
import type { LogBase, SentBatch, TopicHead, TopicRun } from "../model/topic-frames.js";
import type { HeldLog } from "./log-table.js";
import type { TopicLog } from "./topic-log.js";

/**
 * The approximate wire overhead in bytes. `RUN_HEAD_BYTES` applies to each range of consecutive messages in a frame.
 * `PART_HEAD_BYTES` applies to each batch in such a range, or to each message if the range is not packed into batches.
 */
export const RUN_HEAD_BYTES = 80;
const PART_HEAD_BYTES = 24;
const FROM_THE_FIRST: LogBase = { base: 1, lostAgeMs: 0, bornAgeMs: 0 };

/**
 * Collects a log's consecutive messages for one frame, starting at sequence number `first`. The result contains as many
 * batches as fit in `room` bytes. The first batch is included even if it is larger than `room`. The result is empty if
 * the log does not have that batch in memory.
 */
export function runOf(
  { log, id }: HeldLog,
  { first, base, isSpare }: Pick<TopicRun, "first" | "base" | "isSpare">,
  room: number,
  now: number,
): TopicRun {
  const batches: SentBatch[] = [];
  for (let [next, left] = [first, room]; next <= log.head;) {
    const whole = log.batchAt(next);
    if (whole === undefined) break;
    const entries = batchFrom(whole, next);
    left -= sentBytesOf(entries);
    if (left < 0 && batches.length > 0) break;
    batches.push({ entries, ageMs: Math.max(0, now - whole.publishedAtMs) });
    next += entries.count;
  }
  // The fields are listed one by one, here and below, because V8 is slow to spread several objects into one.
  const { topic, origin, generation } = id;
  const { lostAgeMs, bornAgeMs } = baseOf(log, base, now);
  const { retention } = log;
  return {
    topic,
    origin,
    generation,
    base,
    lostAgeMs,
    bornAgeMs,
    retention,
    first,
    batches,
    isSpare,
  };
}

/** Returns the approximate wire size, in bytes, of a range of messages. */
export function bytesOf({ batches }: TopicRun): number {
  let bytes = RUN_HEAD_BYTES;
  for (const { entries } of batches) bytes += sentBytesOf(entries);
  return bytes;
}

/** Returns the sequence number of the last message in a range of consecutive messages. */
export function lastIn({ first, batches }: TopicRun): number {
  let last = first - 1;
  for (const { entries } of batches) last += entries.count;
  return last;
}

/**
 * Describes the range of sequence numbers that this peer has of a publisher's message log. The result is announced to
 * neighbours, or used to check delivery.
 */
export function headOf({ log, id }: HeldLog, now: number): TopicHead {
  const { topic, origin, generation } = id;
  const { base, lostAgeMs, bornAgeMs } = baseOf(log, log.first, now);
  return { topic, origin, generation, base, lostAgeMs, bornAgeMs, head: log.head };
}

/**
 * Describes the messages below sequence number `base`, which the receiver will not get from us. The result gives the
 * ages of the newest and the oldest of them.
 */
export function baseOf(log: TopicLog, base: number, now: number): LogBase {
  if (base === 1) return FROM_THE_FIRST;
  return { base, lostAgeMs: ageOf(log.lostBefore(base), now), bornAgeMs: ageOf(log.bornAtMs, now) };
}

function sentBytesOf({ bytes }: Entries): number {
  return bytes.length + PART_HEAD_BYTES;
}

function ageOf(atMs: number | undefined, now: number): number {
  return atMs === undefined ? 0 : Math.max(0, now - atMs);
}
