import { expect, test } from "vitest";
import { LinkPace } from "./link-pace.js";

const PAGE_BYTES = 60_000;

/**
 * Acknowledges two 60 kB batches (pages) of a copy transfer each second for ten seconds. Returns how many pages the
 * flow-control window then allows in flight.
 */
function pagesAfter(pace: LinkPace, delayMs: number, spacingMs: number, fromMs = 0): number {
  for (let atMs = fromMs; atMs < fromMs + 10_000; atMs += 1_000)
    for (const page of [1, 2]) pace.onAck(PAGE_BYTES, atMs, atMs + delayMs + page * spacingMs);
  return Math.ceil(pace.windowBytes / PAGE_BYTES);
}

test("a shard transfer keeps only two 60 kB batches in flight on a slow link, but more on a fast link with delayed acknowledgements", () => {
  const pace = new LinkPace();
  expect(pagesAfter(pace, 1, 1)).toBeGreaterThan(8);
  expect(pagesAfter(pace, 1, 120, 10_000)).toBe(2);
  expect(pagesAfter(pace, 500, 1, 20_000)).toBeGreaterThan(8);
});

test("a shard transfer is allowed enough batches in flight to saturate a high-latency link", () => {
  expect(pagesAfter(new LinkPace(), 300, 50)).toBe(8);
});
