// Builds what a neighbour is sent of a log: runs of messages, and the log's position.

import type { HeldLog } from "./log-table.js";
import type { LogBase, SentMessage, TopicHead, TopicRun } from "./topic-frames.js";
import type { TopicLog } from "./topic-log.js";

/** What a run takes beside its messages, about. */
const RUN_HEAD_BYTES = 80;
const FROM_THE_FIRST: LogBase = { base: 1, lostAgeMs: 0, bornAgeMs: 0 };
/** What a message takes beside its payload, at most. */
export const MESSAGE_BYTES = 24;

/** The messages of a log from one on, as many as fit; one at least, if it is still there. */
export function runOf(
  { log, id }: HeldLog,
  {
    first,
    base,
    room,
    isSpare,
  }: Pick<TopicRun, "first" | "base" | "isSpare"> & { readonly room: number },
  now: number,
): TopicRun {
  const messages: SentMessage[] = [];
  let left = room;
  for (let sequence = first; left > 0; sequence += 1) {
    const message = log.get(sequence);
    if (message === undefined) break;
    const { clock, publishedAtMs, encoding, payload } = message;
    left -= MESSAGE_BYTES + payload.length;
    if (left < 0 && messages.length > 0) break;
    messages.push({ clock, ageMs: Math.max(0, now - publishedAtMs), encoding, payload });
  }
  // Written out, here and below: V8 spreads several objects into one slowly, and each link takes one of these.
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
    messages,
    isSpare,
  };
}

/** What a run takes on the wire, about. */
export function bytesOf({ messages }: TopicRun): number {
  let bytes = RUN_HEAD_BYTES;
  for (const { payload } of messages) bytes += MESSAGE_BYTES + payload.length;
  return bytes;
}

/** How far we have a log. */
export function headOf({ log, id }: HeldLog, now: number): TopicHead {
  const { topic, origin, generation } = id;
  const { base, lostAgeMs, bornAgeMs } = baseOf(log, log.first, now);
  return { topic, origin, generation, base, lostAgeMs, bornAgeMs, head: log.head };
}

/** What is told of a log below the first message that we can give, or do. */
export function baseOf(log: TopicLog, base: number, now: number): LogBase {
  if (base === 1) return FROM_THE_FIRST;
  return { base, lostAgeMs: ageOf(log.lostBefore(base), now), bornAgeMs: ageOf(log.bornAtMs, now) };
}

function ageOf(atMs: number | undefined, now: number): number {
  return atMs === undefined ? 0 : Math.max(0, now - atMs);
}
