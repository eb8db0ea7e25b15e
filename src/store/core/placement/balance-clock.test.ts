import { expect, test } from "vitest";
import { BalanceClock } from "./balance-clock.js";

test("a store's rebalancing is postponed by at most five minutes, even if the set of holders keeps changing", () => {
  const clock = new BalanceClock();
  const dueAfterChangeAt = (seconds) => {
    clock.onSites([{ address: `member ${seconds}`, unreachable: [] }], 1_000 * seconds);
    let due = seconds;
    while (clock.scopeAt(1_000 * due, false) !== "copies") due += 1;
    return due;
  };
  expect([0, 50, 280, 310].map(dueAfterChangeAt)).toEqual([60, 110, 300, 310]);
  clock.onBalanced();
  expect(dueAfterChangeAt(320)).toBe(380);
});

test.each([
  ["is immediate with three members", 3, [], 0],
  ["waits 5 s after a silent member answers again", 3, [1], 5_000],
  ["waits 10 s with ten members", 10, [], 10_000],
])("rebalancing a small store %s", (_, length, unreachable, dueMs) => {
  const clock = new BalanceClock();
  const sites = Array.from({ length }, (_, address) => ({ address, unreachable: [] }));
  clock.onSites(sites.with(0, { address: 0, unreachable }), 0);
  clock.onSites(sites, 0);
  expect([dueMs - 1, dueMs].map((now) => clock.scopeAt(now, true))).toEqual(["nothing", "copies"]);
});

test("a store's rebalancing is not postponed by a reordered list of the same holders, or by a holder that stays unresponsive", () => {
  const clock = new BalanceClock();
  const sites = Array.from({ length: 9 }, (_, address) => ({ address, unreachable: [0] }));
  clock.onSites(sites, 0);
  clock.onSites(sites.toReversed(), 1_000);
  expect(clock.scopeAt(1_000, false)).toBe("holders");
  expect([-1, 0, 60_000].map((now) => clock.nextChangeAfter(now))).toEqual([0, 60_000, Infinity]);
  clock.onSites([{ address: 0, unreachable: [] }], 299_000);
  expect([299_999, 300_000].map((now) => clock.scopeAt(now, true))).toEqual(["nothing", "copies"]);
});

test("a large store postpones rebalancing its shard copies while a deploy may be about to kill the older members", () => {
  const clock = new BalanceClock();
  clock.onSites([{ address: 0, unreachable: [], isOutgoing: true }], 0);
  expect([false, true].map((isEager) => clock.scopeAt(60_000, isEager))).toEqual([
    "holders",
    "copies",
  ]);
});

test.each([
  ["has gone", []],
  ["is leaving", [{ address: 1, status: "leaving", unreachable: [] }]],
  ["is cordoned", [{ address: 1, status: "idle", unreachable: [] }]],
])("even a small store is not rebalanced for a minute after a holder %s", (_, changed) => {
  const clock = new BalanceClock();
  const sites = [0, 1].map((address) => ({ address, status: "working", unreachable: [] }));
  clock.onSites(sites, 0);
  clock.onSites([sites[0], ...changed], 1_000);
  clock.onSites(sites, 2_000);
  expect([60_999, 61_000].map((now) => clock.scopeAt(now, true))).toEqual(["nothing", "copies"]);
});

test("a store is rebalanced between two close deploys, in which every holder is new", () => {
  const clock = new BalanceClock();
  const sites = [0, 1].map((address) => ({ address, isNew: true, unreachable: [] }));
  clock.onSites(sites, 0);
  clock.onSites(sites.slice(1), 0);
  expect([19_999, 20_000].map((now) => clock.scopeAt(now, true))).toEqual(["nothing", "copies"]);
});

test("a store whose memory is tight spreads its shards during a deploy too", () => {
  const clock = new BalanceClock();
  clock.onSites([{ address: 0, status: "leaving", unreachable: [] }], 0, true);
  expect(clock.scopeAt(0, false)).toBe("holders");
});
