// Tests how the next exchange partner is chosen: by the probe slots ("turns") that neighbours assign, or else by the
// least recent contact.

import { expect, test } from "vitest";
import { loneParts } from "../../../../test/support/lone-parts.js";
import { addressOf, nativeRecord } from "../../../../test/support/native-records.js";
import { DEFAULT_LIMITS } from "../../../base/core/limits.js";
import { PendingProbes } from "../detection/pending-probes.js";
import { MembershipTable } from "../table/membership-table.js";
import { ExchangePartner } from "./exchange-partner.js";

const ME = "10.0.0.1:7946";
const OTHERS = ["10.0.0.2:7946", "10.0.0.3:7946", "10.0.0.4:7946", "10.0.0.5:7946"] as const;
const [FIRST] = OTHERS;
const PERIOD_MS = 1_000;
const TURN_MS = 1.9 * PERIOD_MS;
const START_MS = 123_456;

/** Builds the `ExchangePartner` of a peer whose neighbours all answered at `START_MS`. */
function contacts(): ExchangePartner {
  const table = new MembershipTable({
    own: nativeRecord(ME),
    limits: DEFAULT_LIMITS,
    onChange: () => {},
  });
  for (const address of OTHERS) table.merge(nativeRecord(address));
  const made = new ExchangePartner(table, new PendingProbes(), { awaitsDial: () => false });
  for (const address of OTHERS) made.touch(address, START_MS);
  return made;
}

test("a peer assigns evenly spaced probe time slots to its watchers, and no slot to a peer that is not a watcher", () => {
  const made = contacts();
  const turns = OTHERS.map((address) => made.turnInMs(address, PERIOD_MS, START_MS) ?? 0);
  const [first = 0, ...rest] = turns.toSorted((one, other) => one - other);
  expect(first).toBeLessThanOrEqual(TURN_MS);
  expect(rest.map((ms) => ms - first)).toEqual([TURN_MS, 2 * TURN_MS, 3 * TURN_MS]);
  expect(made.turnInMs("10.0.9.9:7946", PERIOD_MS, START_MS)).toBeUndefined();
});

test.each([
  ["the delay that it requested in its ack", 5_000, 5_000],
  [
    "one ping period times the number of neighbours, if it requested no particular delay",
    undefined,
    OTHERS.length * PERIOD_MS,
  ],
  ["the minimum of one ping period, if it requested a shorter delay", 1, PERIOD_MS],
  [
    "the maximum of eight probe intervals, if it requested a longer delay",
    2 ** 32 - 1,
    8 * TURN_MS,
  ],
])(
  "after an anti-entropy exchange, a peer probes the neighbour again after %s",
  (_, turnInMs, afterMs) => {
    const made = contacts();
    made.onExchanged(FIRST, turnInMs, PERIOD_MS, START_MS);
    expect(made.takeTurns(START_MS + afterMs - 1)).toEqual([]);
    expect(made.takeTurns(START_MS + afterMs)).toEqual([FIRST]);
  },
);

test("a peer may choose a neighbour for its periodic anti-entropy exchange after that neighbour has left a scheduled probe unanswered", () => {
  const made = contacts();
  for (const address of OTHERS)
    made.onExchanged(address, address === FIRST ? 1_000 : 5_000, PERIOD_MS, START_MS);
  expect(made.leastRecentNeighbour("without-turn", START_MS)).toBeUndefined();
  made.takeTurns(START_MS + 1_000);
  expect(made.leastRecentNeighbour("without-turn", START_MS + 2_000)).toBe(FIRST);
});

test("a peer picks a random, never-contacted member when it needs a non-neighbour for an anti-entropy exchange", () => {
  const { table, prober, massJoin } = loneParts();
  const exchangePartner = new ExchangePartner(table, prober.pending, massJoin);
  for (let index = 2; index < 60; index += 1) table.merge(nativeRecord(addressOf(index)));
  const chosen = [0, 0.25, 0.5].map((chance) =>
    exchangePartner.leastRecentNonNeighbour(() => chance),
  );
  expect(new Set(chosen).size).toBe(3);
});
