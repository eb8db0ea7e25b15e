// Tests the per-link rate limit on requests.

import { expect, test } from "vitest";
import { RequestRates } from "./request-rates.js";

const NOW = 1_000;

function taken(rates: RequestRates, linkId: number, records: number, now: number): number {
  let count = 0;
  while (count < 1_000 && rates.take(linkId, records, now)) count += 1;
  return count;
}

test("each link has its own rate, with a burst of one second's requests", () => {
  const rates = new RequestRates(50);
  expect(taken(rates, 1, 0, NOW)).toBe(50);
  expect(taken(rates, 2, 0, NOW)).toBe(50);
  expect(taken(rates, 1, 0, NOW + 100)).toBe(5);
});

test("a request costs more when it scans more records", () => {
  expect(taken(new RequestRates(50), 1, 100, NOW)).toBe(50);
  expect(taken(new RequestRates(50), 1, 1_000, NOW)).toBe(5);
});

test("a new link that reuses an id starts with a full budget", () => {
  const rates = new RequestRates(50);
  taken(rates, 1, 0, NOW);
  rates.delete(1);
  expect(taken(rates, 1, 0, NOW)).toBe(50);
});
