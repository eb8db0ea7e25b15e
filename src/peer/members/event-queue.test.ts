// Tests the event queue of one reader: its order, its size limit and how it closes.

import { expect, test } from "vitest";
import { memberDetail } from "../../../test/support/member-detail.js";
import { EventQueue, type TimedEvent } from "./event-queue.js";

const END = { done: true, value: undefined };

function eventNo(index: number): TimedEvent {
  const member = memberDetail({ version: index });
  return { type: "member-updated", member, at: index };
}

function given(index: number) {
  return { done: false, value: eventNo(index) };
}

function dropped(count: number) {
  return { done: false, value: { type: "events-dropped", count } };
}

function newQueue(maxQueued = 3): { queue: EventQueue; closed: EventQueue[] } {
  const closed: EventQueue[] = [];
  const queue = new EventQueue(maxQueued, (which) => closed.push(which));
  return { queue, closed };
}

test("concurrent reads of an empty event queue receive the next events in order", async () => {
  const { queue } = newQueue();
  const reads = Promise.all([queue.next(), queue.next()]);
  queue.push(eventNo(1));
  queue.push(eventNo(2));
  expect(await reads).toEqual([given(1), given(2)]);
});

test("a full event queue drops its oldest events, and reports their count before it yields the remaining events", async () => {
  const { queue } = newQueue(2);
  const counts = [1, 2, 3, 4, 5].map((index) => queue.push(eventNo(index)));
  expect(counts).toEqual([0, 0, 1, 1, 1]);
  expect(await queue.next()).toEqual(dropped(3));
  expect(await queue.next()).toEqual(given(4));
  // After the reader has received one report of dropped events, further drops produce a new report.
  queue.push(eventNo(6));
  queue.push(eventNo(7));
  expect(await queue.next()).toEqual(dropped(1));
  expect(await queue.next()).toEqual(given(6));
  expect(await queue.next()).toEqual(given(7));
});

test("after an event queue is closed, its queued events can still be read, and then every read reports done", async () => {
  const { queue, closed } = newQueue(1);
  queue.push(eventNo(1));
  queue.push(eventNo(2));
  queue.close();
  queue.close();
  expect(closed).toEqual([queue]);
  expect(queue.push(eventNo(3))).toBe(0);
  expect(await queue.next()).toEqual(dropped(1));
  expect(await queue.next()).toEqual(given(2));
  expect(await queue.next()).toEqual(END);
  expect(await queue.next()).toEqual(END);
});

test("closing an event queue ends all pending reads", async () => {
  const { queue } = newQueue();
  const reads = Promise.all([queue.next(), queue.next()]);
  queue.close();
  expect(await reads).toEqual([END, END]);
});

test("breaking out of a for-await loop over an event queue closes the queue and discards its events", async () => {
  const { queue, closed } = newQueue();
  queue.push(eventNo(1));
  queue.push(eventNo(2));
  for await (const event of queue) {
    expect(event).toEqual(eventNo(1));
    break;
  }
  expect(closed).toEqual([queue]);
  expect(await queue.next()).toEqual(END);
});
