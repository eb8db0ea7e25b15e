// Tests the memory of recently dead process instances, and which records predate their death.

import { describe, expect, test } from "vitest";
import { forged } from "../../../../test/support/lone-node.js";
import { RecentlyDead } from "./recently-dead.js";

const LASTING_MS = 1_000;
const DEAD = forged("10.0.0.1:7946", { generation: 100, incarnation: 2, status: "left" });

function deadAt(nowMs: number, limit = 10): RecentlyDead {
  const boots = new RecentlyDead(LASTING_MS, limit);
  boots.add(DEAD, nowMs);
  return boots;
}

describe("a record, compared with a recently dead process instance", () => {
  test.each([
    ["the same boot", DEAD, true],
    ["an earlier incarnation", { ...DEAD, incarnation: 1 }, true],
    ["a later incarnation", { ...DEAD, incarnation: 3 }, false],
    ["an earlier boot", { ...DEAD, generation: 99, incarnation: 9 }, true],
    ["a later boot", { ...DEAD, generation: 101, incarnation: 0 }, false],
    ["another member", { ...DEAD, address: "10.0.0.2:7946" }, false],
  ])("is classified as from before or after the death: %s", (_, record, isBefore) => {
    expect(deadAt(0).isBeforeEnd(record)).toBe(isBefore);
  });
});

test("a dead process instance is forgotten when its retention time ends", () => {
  const boots = deadAt(0);
  boots.forgetDue(LASTING_MS - 1);
  expect(boots.isBeforeEnd(DEAD)).toBe(true);
  boots.forgetDue(LASTING_MS);
  expect(boots.isBeforeEnd(DEAD)).toBe(false);
});

test("the retention time restarts when the same death is recorded again", () => {
  const boots = deadAt(0);
  boots.add(DEAD, LASTING_MS / 2);
  boots.forgetDue(LASTING_MS);
  expect(boots.isBeforeEnd(DEAD)).toBe(true);
});

test("evicts the oldest dead process instance when the limit is exceeded", () => {
  const boots = deadAt(0, 2);
  for (const address of ["10.0.0.2:7946", "10.0.0.3:7946"]) boots.add({ ...DEAD, address }, 1);
  expect(boots.isBeforeEnd(DEAD)).toBe(false);
  expect(boots.isBeforeEnd({ ...DEAD, address: "10.0.0.2:7946" })).toBe(true);
});
