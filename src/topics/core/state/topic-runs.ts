// Builds the parts of frames that describe a log to a neighbour: runs of messages, and heads.

import { batchFrom, type Entries } from "../model/message-batch.js";
import type { LogBase, SentBatch, TopicHead, TopicRun } from "../model/topic-frames.js";
import type { HeldLog } from "./log-table.js";
import type { TopicLog } from "./topic-log.js";

/**
 * The approximate wire overhead of a run (`RUN_HEAD_BYTES`), and of each batch or unpacked message in it
 * (`PART_HEAD_BYTES`).
 */
export const RUN_HEAD_BYTES = 80;
const PART_HEAD_BYTES = 24;
const FROM_THE_FIRST: LogBase = { base: 1, lostAgeMs: 0, bornAgeMs: 0 };

/**
 * Builds a run from sequence number `first` on, with as many batches as fit in `room` bytes. The first batch is
 * included even if it is larger, provided that it is still in memory.
 */
export function runOf(
  { log, id }: HeldLog,
  { first, base, isSpare, isPacked }: Pick<TopicRun, "first" | "base" | "isSpare" | "isPacked">,
  room: number,
  now: number,
): TopicRun {
  const batches: SentBatch[] = [];
  for (let [next, left] = [first, room]; next <= log.head; ) {
    const whole = log.batchAt(next);
    if (whole === undefined) break;
    const entries = batchFrom(whole, next);
    left -= sentBytesOf(entries, isPacked);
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
    isPacked,
  };
}

/** The approximate bytes of a run on the wire. */
export function bytesOf({ batches, isPacked }: TopicRun): number {
  let bytes = RUN_HEAD_BYTES;
  for (const { entries } of batches) bytes += sentBytesOf(entries, isPacked);
  return bytes;
}

/** The sequence number of a run's last message. */
export function lastIn({ first, batches }: TopicRun): number {
  let last = first - 1;
  for (const { entries } of batches) last += entries.count;
  return last;
}

/** Describes our position in a log, for an announcement or a check. */
export function headOf({ log, id }: HeldLog, now: number): TopicHead {
  const { topic, origin, generation } = id;
  const { base, lostAgeMs, bornAgeMs } = baseOf(log, log.first, now);
  return { topic, origin, generation, base, lostAgeMs, bornAgeMs, head: log.head };
}

/** Describes the part of a log below `base`. */
export function baseOf(log: TopicLog, base: number, now: number): LogBase {
  if (base === 1) return FROM_THE_FIRST;
  return { base, lostAgeMs: ageOf(log.lostBefore(base), now), bornAgeMs: ageOf(log.bornAtMs, now) };
}

function sentBytesOf({ bytes, count }: Entries, isPacked: boolean): number {
  return bytes.length + PART_HEAD_BYTES * (isPacked ? 1 : count);
}

function ageOf(atMs: number | undefined, now: number): number {
  return atMs === undefined ? 0 : Math.max(0, now - atMs);
}
