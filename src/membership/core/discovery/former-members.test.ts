import { expect, test } from "vitest";
import { DEFAULT_LIMITS } from "../../../base/core/limits.js";
import { FormerMembers } from "./former-members.js";

const NOW = 1_000;

function formerMembers(count: number, maxFormerMembers = 1_024): FormerMembers {
  const members = Array.from({ length: count }, (_, index) => {
    return { address: `10.0.0.${index}:1`, remainingMs: 500 + index };
  });
  return new FormerMembers(members, { ...DEFAULT_LIMITS, maxFormerMembers }, NOW);
}

test("a restarted peer dials up to 16 of its former members at once while it is alone, and one at a time otherwise", () => {
  expect(new Set(formerMembers(16).take(true, Math.random, NOW)).size).toBe(16);
  expect(new Set(formerMembers(17).take(true, Math.random, NOW)).size).toBe(16);
  expect(formerMembers(17).take(false, Math.random, NOW)).toHaveLength(1);
  expect(formerMembers(0).take(true, Math.random, NOW)).toEqual([]);
});

test("a restarted peer chooses at random which previously known member to dial next, and can choose any of them", () => {
  const former = formerMembers(20);
  const taken = new Set<string>();
  for (let turn = 0; turn < 20; turn += 1) {
    const random = () => turn / 20;
    for (const address of former.take(false, random, NOW)) taken.add(address);
  }
  expect(taken.size).toBe(20);
});

test("a restarted peer stops dialling a previously known member once FormerMembers.delete is called for it", () => {
  const former = formerMembers(2);
  former.delete("10.0.0.1:1");
  expect(former.take(true, Math.random, NOW)).toEqual(["10.0.0.0:1"]);
  expect(former.has("10.0.0.1:1")).toBe(false);
});

test("a restarted peer forgets a former member when that member's retention time expires", () => {
  const former = formerMembers(2);
  expect(former.take(true, Math.random, NOW + 499)).toHaveLength(2);
  expect(former.take(true, Math.random, NOW + 500)).toEqual(["10.0.0.1:1"]);
  expect(former.size).toBe(1);
});

test("FormerMembers.kept lists each previously known member with its remaining retention time, to be saved for the next restart", () => {
  const kept = [...formerMembers(2).kept(NOW + 100)];
  expect(kept).toEqual([
    { address: "10.0.0.0:1", remainingMs: 400 },
    { address: "10.0.0.1:1", remainingMs: 401 },
  ]);
});
