// Tests which peers get a vote when a peer compares its wall clock with the clocks of its linked peers.

import { beforeEach, expect, test } from "vitest";
import { addressOf } from "../../../../test/support/native-records.js";
import { LinkTable } from "../links/link-table.js";
import { WallClock } from "../table/wall-clock.js";
import { ClockComparison } from "./clock-comparison.js";

const DAY_MS = 24 * 3_600_000;
const START = 1_000 * DAY_MS;
const PERIOD_MS = 1_000;

let wallClock: WallClock;
let links: LinkTable;
let care: ClockComparison;
let isAlone: boolean;
let dialled: number;
let doubtsMs: (number | undefined)[];

beforeEach(() => {
  wallClock = new WallClock(START, START, DAY_MS, 0);
  links = new LinkTable("10.0.0.1:7946");
  isAlone = false;
  dialled = 0;
  doubtsMs = [];
  care = newComparison();
});

function newComparison(): ClockComparison {
  return new ClockComparison({
    ownHost: "10.0.0.1",
    wallClock,
    links,
    timing: { pingPeriodMs: PERIOD_MS },
    isAlone: () => isAlone,
    actions: {
      onClockChanged: () => {},
      dialForClocks: (count) => {
        dialled += count;
      },
      onClocksCompared: (leadMs) => void doubtsMs.push(leadMs),
    },
  });
}

/** Simulates another peer that reports its time over an outbound or an inbound link. */
function tells(
  index: number,
  leadMs: number,
  isOutbound: boolean,
  now: number,
  linkId = -index,
): void {
  tellsFrom(`10.0.0.${index}:7946`, leadMs, isOutbound, now, linkId);
}

function tellsFrom(address: string, leadMs: number, isOutbound = true, now = 0, linkId = -1): void {
  const link = isOutbound ? links.addOutbound(address, now) : links.addInbound(linkId, now);
  links.setReady(link, address, 1);
  care.onClockReported(link, START + leadMs + now, now);
}

test("a peer does not adopt the wall-clock time that inbound links report, however many addresses they claim", () => {
  for (let index = 2; index < 40; index += 1) tells(index, 3 * DAY_MS, false, 0);
  isAlone = true;
  tells(50, 3 * DAY_MS, false, 0);
  expect(wallClock.wallMs(0)).toBe(START);
});

test("a peer corrects its own wrong time when an inbound link and the system clock agree on a different time", () => {
  wallClock = new WallClock(START + 3 * DAY_MS, START, DAY_MS, 0);
  care = newComparison();
  tells(2, 0, false, 0);
  expect(wallClock.wallMs(0)).toBe(START);
});

test("if most inbound links report a time that is days off, a peer dials more members to compare clocks, and reports the offset", () => {
  tells(2, 0, false, 0);
  care.onPeriod(0);
  expect([dialled, doubtsMs]).toEqual([0, [undefined]]);
  tells(3, 3 * DAY_MS, false, 0);
  tells(4, 3 * DAY_MS, false, 0);
  care.onPeriod(0);
  expect([dialled, doubtsMs.at(-1)]).toEqual([3, 3 * DAY_MS]);
  tells(5, 3 * DAY_MS, true, 0);
  care.onPeriod(0);
  expect(dialled).toBe(3 + 2);
});

test("when a peer compares clocks, each remote host has one vote, however many members it claims to run", () => {
  for (let port = 1; port <= 30; port += 1) tellsFrom(`10.0.0.66:${port}`, 3 * DAY_MS);
  expect(wallClock.wallMs(0)).toBe(START);
  tells(2, 0, true, 0);
  tells(3, 0, true, 0);
  tellsFrom("10.0.0.66:31", -3 * DAY_MS);
  expect(wallClock.wallMs(0)).toBe(START);
});

test("when a peer compares clocks, host names that resolve to the same IP address share one vote", () => {
  for (let index = 1; index <= 30; index += 1) {
    const link = links.addOutbound(`m${index}.example:7946`, 0);
    links.setRemoteIp(link.id, "::ffff:10.0.0.66");
    links.setReady(link, `m${index}.example:7946`, 1);
    care.onClockReported(link, START + 3 * DAY_MS, 0);
  }
  expect(wallClock.wallMs(0)).toBe(START);
});

test("in a clock comparison, remote hosts outvote any number of members on the peer's own host", () => {
  for (let port = 1; port <= 9; port += 1) tellsFrom(`10.0.0.1:${port}`, 0);
  for (const index of [2, 3]) {
    for (const port of [1, 2]) tellsFrom(`10.0.0.${index}:${port}`, 3 * DAY_MS);
  }
  expect(wallClock.wallMs(0)).toBe(START + 3 * DAY_MS);
});

test("when a peer compares clocks, each member has its own vote if all members run on the peer's own host", () => {
  for (const port of [1, 2, 3]) tellsFrom(`127.0.0.1:${port}`, 3 * DAY_MS);
  expect(wallClock.wallMs(0)).toBe(START + 3 * DAY_MS);
});

test("a peer does not change its wall-clock time for a member whose hello carries no time", () => {
  isAlone = true;
  const link = links.addOutbound("10.0.0.2:7946", 0);
  links.setReady(link, "10.0.0.2:7946", 1);
  care.onClockReported(link, 0, 0);
  expect(wallClock.wallMs(0)).toBe(START);
});

test("after its clock jumps, a peer ignores a link's earlier time report until another frame arrives on that link", () => {
  for (const index of [2, 3, 4]) tells(index, 0, true, 0);
  care.onStep(2 * DAY_MS, 10_000);
  care.onPeriod(12_000);
  expect(wallClock.wallMs(0)).toBe(START + 2 * DAY_MS);
  // The links receive frames again, which shows that the jump was a clock adjustment and not a machine suspend.
  for (const link of links.values()) link.heardAtMs = 12_500;
  care.onPeriod(13_000);
  expect(wallClock.wallMs(0)).toBe(START);
});

test("when a peer compares clocks, links that reported no time have no vote", () => {
  for (const index of [5, 6, 7, 8]) links.addOutbound(addressOf(index), 0);
  for (const index of [2, 3, 4]) tells(index, 3 * DAY_MS, true, 0);
  expect(wallClock.wallMs(0)).toBe(START + 3 * DAY_MS);
});
