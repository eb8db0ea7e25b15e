import { expect, test } from "vitest";
import { MoveQueue } from "./move-queue.js";

/** Queues 100 moves to two members, and runs them. `durationOf` returns the time that a batch of some size takes. */
function batchesOf(durationOf, dueAtMs = Infinity) {
  const queue = new MoveQueue();
  const begun = [];
  queue.onCall(0);
  for (let index = 0; index < 100; index += 1) {
    const move = { to: `member ${index % 2}`, onTurn: () => begun.push(move) };
    queue.add(move, 0);
  }
  queue.beginAllBy(dueAtMs);
  const batches = [];
  for (let now = 0; ;) {
    queue.update(now);
    const moves = begun.splice(0);
    batches.push({ atMs: now, size: moves.length, receivers: new Set(moves.map(({ to }) => to)) });
    if (queue.nextAtMs === Infinity) return batches;
    const endsAtMs = now + durationOf(moves.length);
    now = Math.min(endsAtMs, queue.nextAtMs);
    if (now === endsAtMs) for (const move of moves) queue.delete(move);
  }
}

test.each([
  [5, [3, 5, 5]],
  [1, [3, 25, 25]],
  [0, [3, 32, 32]],
])("moves of %i ms each go in batches of %j", (moveMs, sizes) => {
  const batches = batchesOf((size) => size * moveMs);
  expect(batches.slice(0, 3).map(({ size }) => size)).toEqual(sizes);
  expect(batches[1].receivers.size).toBe(1);
});

test("slow batches grow evenly to meet a deadline", () => {
  const batches = batchesOf(() => 100, 1_000);
  expect(batches.at(-1).atMs).toBeLessThan(1_000);
  expect(Math.max(...batches.map(({ size }) => size))).toBe(11);
});

test("moves that never end do not hold up the others", () => {
  expect(batchesOf(() => Infinity).map(({ atMs }) => atMs)).toEqual([0, 500, 1_000, 1_500, 2_000]);
});

/** Returns a queue whose first batch has begun, and a function that adds moves. */
function queueWith(count) {
  const queue = new MoveQueue();
  const begun = [];
  const add = (added, now) => {
    for (let index = 0; index < added; index += 1) {
      const move = { to: "member", onTurn: () => begun.push(move) };
      queue.add(move, now);
    }
    queue.update(now);
  };
  const endBatch = (now) => {
    for (const move of begun.splice(0)) queue.delete(move);
    queue.update(now);
  };
  queue.onCall(0);
  add(count, 0);
  return { queue, begun, add, endBatch };
}

test("the next batch begins as soon as all moves of a batch have ended", () => {
  const { begun, endBatch } = queueWith(6);
  endBatch(25);
  expect(begun).toHaveLength(3);
});

test("a queue without waiting moves needs no timer", () => {
  expect(queueWith(3).queue.nextAtMs).toBe(Infinity);
});

test("a quick batch of few moves does not shrink the next batch", () => {
  const { begun, add, endBatch } = queueWith(4);
  endBatch(1);
  endBatch(11);
  add(100, 20);
  expect(begun).toHaveLength(32);
});
