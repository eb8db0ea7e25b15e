// Choosing the next partner: an exchange that the other side began also counts, but only for a while.

import { expect, test } from "vitest";
import { loneParts } from "../../../test/support/lone-parts.js";
import { addressOf, nativeRecord } from "../../../test/support/native-records.js";
import { DEFAULT_LIMITS } from "../base/limits.js";
import { PendingProbes } from "../detection/pending-probes.js";
import { MembershipTable } from "../membership/membership-table.js";
import { ExchangePartner } from "./exchange-partner.js";

const ME = "10.0.0.1:7946";
const OTHERS = ["10.0.0.2:7946", "10.0.0.3:7946", "10.0.0.4:7946", "10.0.0.5:7946"] as const;
const [FIRST] = OTHERS;
const PERIOD_MS = 1_000;
const ROUND_MS = 1.25 * OTHERS.length * PERIOD_MS;
const START_MS = 123_456;

/** A peer that was answered by all its neighbours at the start. */
function contacts(): ExchangePartner {
  const table = new MembershipTable({
    own: nativeRecord(ME),
    limits: DEFAULT_LIMITS,
    onChange: () => {},
  });
  for (const address of OTHERS) table.merge(nativeRecord(address));
  const made = new ExchangePartner(table, new PendingProbes(), { awaitsDial: () => false });
  for (const address of OTHERS) made.onAnswered(address, START_MS);
  return made;
}

/** A non-neighbour answers, so that only the neighbours' turns matter. */
function due(made: ExchangePartner, afterMs: number): string | undefined {
  made.onAnswered("10.0.9.9:7946", START_MS + afterMs);
  return made.dueNeighbour(PERIOD_MS, START_MS + afterMs);
}

test("no neighbour is due before a round has passed", () => {
  expect(due(contacts(), ROUND_MS - PERIOD_MS)).toBeUndefined();
  expect(due(contacts(), ROUND_MS)).toBe(FIRST);
});

test("a neighbour that began an exchange is due one round later", () => {
  const made = contacts();
  for (const address of OTHERS) made.onBegun(address, START_MS + PERIOD_MS);
  expect(due(made, ROUND_MS)).toBeUndefined();
  expect(due(made, ROUND_MS + PERIOD_MS)).toBe(FIRST);
});

test("a neighbour that never answers becomes due, however often it begins an exchange", () => {
  const made = contacts();
  for (let afterMs = 0; afterMs <= 2 * ROUND_MS; afterMs += PERIOD_MS) {
    for (const address of OTHERS) made.onBegun(address, START_MS + afterMs);
  }
  expect(due(made, 2 * ROUND_MS)).toBeUndefined();
  expect(due(made, 2 * ROUND_MS + 1)).toBe(FIRST);
});

test("while no member answers, a neighbour is due each period", () => {
  const made = contacts();
  const afterMs = 1.5 * PERIOD_MS;
  expect(made.dueNeighbour(PERIOD_MS, START_MS + afterMs)).toBeUndefined();
  expect(made.dueNeighbour(PERIOD_MS, START_MS + afterMs + 1)).toBe(FIRST);
});

test("the first untouched far member is chosen at random", () => {
  const { table, prober, massJoin } = loneParts();
  const exchangePartner = new ExchangePartner(table, prober.pending, massJoin);
  for (let index = 2; index < 60; index += 1) table.merge(nativeRecord(addressOf(index)));
  const chosen = [0, 0.25, 0.5].map((chance) => exchangePartner.untouchedFar(() => chance));
  expect(new Set(chosen).size).toBe(3);
});
