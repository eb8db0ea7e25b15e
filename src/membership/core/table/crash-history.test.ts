import { expect, test } from "vitest";
import { CrashHistory } from "./crash-history.js";
import { firstRecord } from "./own-member.js";

const MINUTE_MS = 60_000;

/**
 * Replays the steps, and returns the crash loops at `endMinute`. Each step holds a minute, an address, and either a
 * status or "start" for a new process.
 */
function loopsAfter(steps, endMinute = steps.at(-1)[0]) {
  const [history, records] = [new CrashHistory(), new Map()];
  for (const [minute, address, status] of steps) {
    const [now, before] = [minute * MINUTE_MS, records.get(address)];
    const after =
      status === "start" ? firstRecord(address, { name: address }, now, 1) : { ...before, status };
    records.set(address, after);
    history.onChange({ address, before, after }, now, now);
  }
  return history
    .loops(endMinute * MINUTE_MS)
    .map(({ address, crashes }) => `${address} ${crashes}`);
}

/**
 * Builds the test steps for three successive processes. Each process starts, and a minute later its record takes each
 * status in `statuses`.
 */
function lives(addressOf, statuses, periodMinutes = 2) {
  return [0, 1, 2].flatMap((index) => [
    [index * periodMinutes, addressOf(index), "start"],
    ...statuses.map((status) => [index * periodMinutes + 1, addressOf(index), status]),
  ]);
}

const same = () => "a:1";
const fresh = (index) => `a:${index + 1}`;

test.each([
  ["that restarts at the same address", lives(same, ["failed"]), "a:1 3"],
  ["that restarts with a new address and name each time", lives(fresh, ["failed"]), "a:3 3"],
  ["that crashes every 14 minutes", lives(same, ["failed"], 14), "a:1 3"],
  [
    "that restarts before its failure is detected",
    [...lives(same, []), [6, "a:1", "start"]],
    "a:1 3",
  ],
])("a peer detects the crash loop of a member %s", (_, steps, loop) => {
  expect(loopsAfter(steps)).toEqual([loop]);
});

test.each([
  ["deploys", lives(same, ["left"])],
  ["members that are declared failed before their leave arrives", lives(fresh, ["failed", "left"])],
  ["members that are declared failed but turn out to be live", lives(fresh, ["failed", "live"])],
  ["crashes that are 16 minutes apart", lives(same, ["failed"], 16)],
  [
    "replicas that crash together just after their start",
    [
      ...[0, 1, 2].map((index) => [index / 100, fresh(index), "start"]),
      ...[0, 1, 2].map((index) => [0.05 + index / 1_000, fresh(index), "failed"]),
    ],
  ],
  [
    "replicas that are killed one by one",
    [...lives(fresh, []), ...[0, 1, 2].map((index) => [9 + index, fresh(index), "failed"])],
  ],
])("a peer does not report a crash loop for %s", (_, steps) => {
  expect(loopsAfter(steps)).toEqual([]);
});

test("a crash at a new address is not counted towards the crash loop of a member that has already restarted at its old address", () => {
  const other = [
    [6, "a:1", "start"],
    [7, "b:1", "start"],
    [8, "b:1", "failed"],
  ];
  expect(loopsAfter([...lives(same, ["failed"]), ...other])).toEqual(["a:1 3"]);
});

test("a crash loop stops being reported 15 minutes after its last crash", () => {
  expect(loopsAfter(lives(same, ["failed"]), 19)).toHaveLength(1);
  expect(loopsAfter(lives(same, ["failed"]), 20)).toEqual([]);
});
