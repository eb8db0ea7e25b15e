// Tests a subscriber's queue with delayed messages, wrong clocks and overflow.

import { expect, test } from "vitest";
import { BatchWriter, batchOf, type MessageBatch } from "../model/message-batch.js";
import { type QueuedPosition, SubscriberQueue } from "./subscriber-queue.js";
import { TopicPositions } from "./topic-positions.js";

const LOG = { topic: "t", origin: "10.0.0.1:7946", generation: 1 };
const SUBSCRIBED_MS = 1_000;

function message(sequence: number, publishedAtMs: number): MessageBatch {
  const writer = new BatchWriter();
  writer.add({ encoding: "bytes", payload: new Uint8Array() }, 0);
  return batchOf(writer.take(), sequence, publishedAtMs, publishedAtMs);
}

/**
 * Creates a subscriber's queue that starts at time 0, and that treats publisher generations above `latestGeneration()`
 * as implausible.
 */
function readerUpTo(latestGeneration: () => number): SubscriberQueue {
  const positions = new TopicPositions<QueuedPosition>({ name: "t", isPattern: false });
  const start = { sinceMs: 0, isOfConcern: () => true, positions, latestGeneration };
  return new SubscriberQueue(start, { maxQueuedMessages: 10, maxQueuedBytes: 10_000 }, () => {});
}

test("a subscriber keeps receiving a publisher's messages after a wrong clock briefly gave the publisher a generation far in the future", () => {
  let latest = 1_000;
  const reader = readerUpTo(() => latest);
  reader.onUpdate({ ...LOG, generation: 500 }, message(1, 1), 1);
  reader.onUpdate(LOG, message(1, 2), 2);
  expect([reader.take()?.type, reader.take()?.type]).toEqual(["message", "message"]);
  latest = 100;
  reader.onUpdate(LOG, message(2, 3), 3);
  expect(reader.take()?.type).toBe("message");
});

test("a subscriber accepts a publisher's lower generation after the local clock is set back, if the known generation then lies in the future", () => {
  let latest = 1_000;
  const reader = readerUpTo(() => latest);
  reader.onUpdate({ ...LOG, generation: 500 }, message(1, 1), 1);
  latest = 100;
  reader.onClockBack(2);
  latest = 1_000;
  reader.onUpdate(LOG, message(1, 3), 3);
  expect([reader.take()?.type, reader.take()?.type]).toEqual(["message", "message"]);
});

/**
 * Sends messages with these publish times to a subscriber that subscribed at `SUBSCRIBED_MS`. Returns the sequence
 * numbers of the messages that the subscriber receives.
 */
function givenOf(publishedAtMs: readonly number[]): number[] {
  const start = {
    sinceMs: SUBSCRIBED_MS,
    isOfConcern: () => false,
    positions: new TopicPositions<QueuedPosition>({ name: "t", isPattern: false }),
    latestGeneration: () => 10,
  };
  const reader = new SubscriberQueue(
    start,
    { maxQueuedMessages: 10, maxQueuedBytes: 10_000 },
    () => {},
  );
  for (const [index, atMs] of publishedAtMs.entries()) {
    reader.onUpdate(LOG, message(index + 1, atMs), SUBSCRIBED_MS + 100);
  }
  const given: number[] = [];
  for (let item = reader.take(); item !== undefined; item = reader.take()) {
    if (item.type === "message") given.push(item.message.sequence);
  }
  return given;
}

test("a subscriber skips messages published before it subscribed", () => {
  expect(givenOf([900, 950, 1_050])).toEqual([3]);
});

test("a subscriber that has received one message from a publisher also receives all later messages, even those that appear to predate the subscription", () => {
  expect(givenOf([900, 1_050, 950, 1_060])).toEqual([2, 3, 4]);
});

test("a cursor does not advance past a message or gap that the subscriber has not read", () => {
  const start = {
    sinceMs: 0,
    isOfConcern: () => true,
    positions: new TopicPositions<QueuedPosition>({ name: "t", isPattern: false }),
    latestGeneration: () => 10,
  };
  const reader = new SubscriberQueue(
    start,
    { maxQueuedMessages: 1, maxQueuedBytes: 10_000 },
    () => {},
  );
  const other = { ...LOG, origin: "10.0.0.2:7946" };
  for (const log of [LOG, other]) {
    for (const sequence of [1, 2]) reader.onUpdate(log, message(sequence, 1), 1);
  }
  expect(reader.take()).toMatchObject({ type: "gap", log: LOG, missed: 2 });
  const { positions } = reader.cursor;
  expect([positions.of(LOG)?.next, positions.of(other)?.next]).toEqual([3, undefined]);
  expect(reader.take()).toMatchObject({ type: "gap", log: other, missed: 1 });
  expect(reader.cursor.positions.of(other)?.next).toBe(2);
});
