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
  for (let now = 0; ; ) {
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
