// Tests when a member's name or metadata counts as disputed, which is when changes to it are repeatedly reverted as if
// another peer were lying about it.

import { expect, test } from "vitest";
import { nativeRecord } from "../../../../test/support/native-records.js";
import { DISPUTE_MS } from "../../../base/core/timing/native-timing.js";
import { DisputedInfo } from "./disputed-info.js";

const MEMBER = "10.0.0.2:7946";
const NOW = 123_456;
const TRUE = { ...nativeRecord(MEMBER), name: "true" };
const FALSE = { ...nativeRecord(MEMBER), name: "false" };

/**
 * Simulates a member's name being changed to a false value `times` times, starting at `NOW`. Each change is reverted
 * after `afterMs`.
 */
function takenBack(times: number, afterMs: number): DisputedInfo {
  const disputed = new DisputedInfo();
  for (let turn = 0; turn < times; turn += 1) {
    const atMs = NOW + turn * 3_000;
    disputed.onChanged(TRUE, FALSE, atMs);
    disputed.onChanged(FALSE, TRUE, atMs + afterMs);
  }
  return disputed;
}

test.each([
  [
    "counts as disputed if a change to it is reverted three times, each within two seconds",
    3,
    1_999,
    true,
  ],
  ["does not count as disputed if a change to it is reverted only twice", 2, 10, false],
  [
    "does not count as disputed if each change to it is reverted only after two seconds",
    3,
    2_000,
    false,
  ],
])("in the detection of forged records, a member's name %s", (_, times, afterMs, isDisputed) => {
  const end = NOW + 3_000 * times;
  expect(takenBack(times, afterMs).has(MEMBER, end)).toBe(isDisputed);
});

test("a member's name is not flagged as possibly forged if it keeps changing but never changes back", () => {
  const disputed = new DisputedInfo();
  let before = TRUE;
  for (let turn = 0; turn < 10; turn += 1) {
    const after = { ...TRUE, name: `name ${turn}` };
    disputed.onChanged(before, after, NOW + turn);
    before = after;
  }
  expect(disputed.has(MEMBER, NOW + 10)).toBe(false);
});

test("a member's name stops being flagged as possibly forged DISPUTE_MS after the first of three reverted changes", () => {
  const disputed = takenBack(3, 10);
  expect(disputed.has(MEMBER, NOW + 10 + DISPUTE_MS - 1)).toBe(true);
  expect(disputed.has(MEMBER, NOW + 10 + DISPUTE_MS)).toBe(false);
});

test("the tracker of possibly forged member names has evicted its oldest entry by the time 300 other members have been flagged", () => {
  const disputed = takenBack(3, 10);
  for (let index = 0; index < 300; index += 1) {
    const other = { ...TRUE, address: `10.1.0.${index}:7946` };
    for (let turn = 0; turn < 3; turn += 1) {
      disputed.onChanged(other, { ...other, name: "false" }, NOW);
      disputed.onChanged({ ...other, name: "false" }, other, NOW);
    }
  }
  expect(disputed.has(MEMBER, NOW + 9_000)).toBe(false);
});

test.each([
  [255, true],
  [256, false],
])(
  "a peer detects that a member's name has changed back only if fewer than 256 others were renamed in between (others: %i, detected: %s)",
  (others, isRemembered) => {
    const disputed = takenBack(2, 10);
    const atMs = NOW + 6_000;
    disputed.onChanged(TRUE, FALSE, atMs);
    for (let index = 0; index < others; index += 1) {
      const address = `10.1.0.${index}:7946`;
      disputed.onChanged({ ...TRUE, address }, { ...FALSE, address }, atMs);
    }
    disputed.onChanged(FALSE, TRUE, atMs);
    expect(disputed.has(MEMBER, atMs)).toBe(isRemembered);
  },
);
