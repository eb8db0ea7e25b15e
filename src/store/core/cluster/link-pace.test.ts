import { expect, test } from "vitest";
import { LinkPace } from "./link-pace.js";

const PAGE_BYTES = 60_000;

/** Sends pairs of pages, and returns how many pages may then be under way. */
function pagesAfter(pace: LinkPace, delayMs: number, spacingMs: number, fromMs = 0): number {
  for (let atMs = fromMs; atMs < fromMs + 10_000; atMs += 1_000)
    for (const page of [1, 2]) pace.onAck(PAGE_BYTES, atMs, atMs + delayMs + page * spacingMs);
  return Math.ceil(pace.windowBytes / PAGE_BYTES);
}

test("a link has two pages under way while it is slow, but more if it only answers late", () => {
  const pace = new LinkPace();
  expect(pagesAfter(pace, 1, 1)).toBeGreaterThan(8);
  expect(pagesAfter(pace, 1, 120, 10_000)).toBe(2);
  expect(pagesAfter(pace, 500, 1, 20_000)).toBeGreaterThan(8);
});

test("a distant link is kept full", () => {
  expect(pagesAfter(new LinkPace(), 300, 50)).toBe(8);
});
