import { expect, test, vi } from "vitest";
import { RecentBlocks } from "./recent-blocks.js";

test('a rate limiter caches that a client is blocked, but not beyond the end of the block, and caches neither failed reads nor "not blocked" results', async () => {
  const clock = { ms: 0, now: () => clock.ms };
  const read = vi
    .fn(async () => ({ current: 1, ttl: 100 }))
    .mockRejectedValueOnce(new Error("lost"))
    .mockResolvedValueOnce({ current: 0, ttl: 0 });
  const blocks = new RecentBlocks(clock, read);
  await expect(blocks.read("ada")).rejects.toThrow("lost");
  const left = [];
  for (const atMs of [0, 0, 60, 100]) {
    clock.ms = atMs;
    left.push((await blocks.read("ada")).ttl);
  }
  expect(left).toEqual([0, 100, 40, 100]);
});
