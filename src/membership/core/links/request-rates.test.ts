// Tests the per-link rate limit on requests.

import { expect, test } from "vitest";
import { RequestRates } from "./request-rates.js";

const NOW = 1_000;

function taken(rates: RequestRates, linkId: number, records: number, now: number): number {
  let count = 0;
  while (count < 1_000 && rates.take(linkId, records, now)) count += 1;
  return count;
}

test("each link has its own request rate limit, with a burst of one second's worth of requests", () => {
  const rates = new RequestRates(50);
  expect(taken(rates, 1, 0, NOW)).toBe(50);
  expect(taken(rates, 2, 0, NOW)).toBe(50);
  expect(taken(rates, 1, 0, NOW + 100)).toBe(5);
});

test("a request that scans more member records uses more of its link's rate limit", () => {
  expect(taken(new RequestRates(50), 1, 100, NOW)).toBe(50);
  expect(taken(new RequestRates(50), 1, 1_000, NOW)).toBe(5);
});

test("the request rate limit of a link id is reset when the link is deleted", () => {
  const rates = new RequestRates(50);
  taken(rates, 1, 0, NOW);
  rates.delete(1);
  expect(taken(rates, 1, 0, NOW)).toBe(50);
});
