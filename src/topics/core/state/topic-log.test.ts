import * as fc from "fast-check";
import { expect, test } from "vitest";
import { BatchReader, BatchWriter, batchOf, type MessageBatch } from "../model/message-batch.js";
import { REPAIR_MS } from "../model/topic-timing.js";
import { lastOf, TopicLog } from "./topic-log.js";

/**
 * Builds a batch of `count` messages, numbered from `first`. Each payload is ten bytes, all equal to the message's
 * sequence number.
 */
function batch(first: number, count: number, arrivedAtMs = 0): MessageBatch {
  const writer = new BatchWriter();
  for (let sequence = first; sequence < first + count; sequence += 1) {
    writer.add({ encoding: "bytes", payload: new Uint8Array(10).fill(sequence) }, sequence);
  }
  return batchOf(writer.take(), first, 0, arrivedAtMs);
}

function numbersIn(batches: Iterable<MessageBatch>): (number | undefined)[] {
  const numbers: (number | undefined)[] = [];
  for (const each of batches) {
    for (const reader = new BatchReader(each); reader.advance();) numbers.push(reader.payload[0]);
  }
  return numbers;
}

test("a topic log keeps a delayed message for REPAIR_MS after its arrival, even with a retention of zero", () => {
  const log = new TopicLog();
  log.retention = { messages: 0, bytes: 0, forMs: 0 };
  const arrivedAtMs = 2 * REPAIR_MS;
  log.add(batch(1, 1, arrivedAtMs));
  log.trim(arrivedAtMs + REPAIR_MS - 1);
  expect(numbersIn(log.from(1))).toEqual([1]);
  log.trim(arrivedAtMs + REPAIR_MS);
  expect([numbersIn(log.from(1)), log.byteLength]).toEqual([[], 0]);
});

test.each([
  [{ messages: 3, bytes: 1_000 }, [8, 9, 10]],
  [{ messages: 100, bytes: 69 }, [5, 6, 7, 8, 9, 10]],
])(
  "a topic log keeps exactly the messages that the retention limit %o allows, even if the limit falls inside a batch",
  (retention, expected) => {
    const log = new TopicLog();
    log.retention = { ...retention, forMs: 60_000 };
    log.add(batch(1, 5));
    log.add(batch(6, 5));
    expect(numbersIn(log.from(log.retainedFirst(0)))).toEqual(expected);
    log.trim(REPAIR_MS);
    expect(numbersIn(log.from(1))).toEqual(expected);
  },
);

test("a topic log that receives overlapping batches in any order yields each message once, in sequence order", async () => {
  const ranges = fc.array(
    fc.tuple(fc.integer({ min: 1, max: 20 }), fc.integer({ min: 1, max: 11 })),
  );
  await fc.assert(
    fc.property(ranges, (some) => {
      const log = new TopicLog();
      const batches = [...some.map(([first, count]) => batch(first, count)), batch(1, 30)];
      const added = batches.flatMap((each) => (lastOf(each) > log.head ? log.add(each) : []));
      expect(numbersIn(added)).toEqual(Array.from({ length: 30 }, (_, index) => index + 1));
      while (log.dropOldest());
      expect(log.byteLength).toBe(0);
    }),
  );
});

test("a topic log reports lost messages with the publish time of its first message", () => {
  const log = new TopicLog();
  log.add({ ...batch(1, 1), publishedAtMs: 100 });
  log.add({ ...batch(2, 1), publishedAtMs: 200 });
  expect(log.loseBefore(5, 300)).toEqual([
    { first: 3, count: 2, publishedAtMs: 300, bornAtMs: 100 },
  ]);
});
