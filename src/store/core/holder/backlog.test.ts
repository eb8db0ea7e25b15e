import { expect, test } from "vitest";
import { Backlog } from "./backlog.js";

test.each([
  [false, 128],
  [true, 32],
])(
  "with a short heap %s, a flood is refused after %i MiB, and other links are not",
  (isHeapShort, count) => {
    const backlog = new Backlog({ isHeapShort, onGrown: () => {} });
    const job = { channel: {}, call: { operation: { key: "k", value: "x".repeat(2 ** 20) } } };
    for (let left = count; left > 0; left -= 1) backlog.add(job);
    expect([backlog.hasRoomFor(job.channel), backlog.hasRoomFor({})]).toEqual([false, true]);
    backlog.remove(job);
    expect(backlog.hasRoomFor(job.channel)).toBe(true);
  },
);
