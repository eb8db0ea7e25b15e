// Tests that no caller is throttled while a resource is plentiful, and that the caller that uses the most is evicted
// when it runs out.

import { expect, test } from "vitest";
import { CallerShares, type Holder } from "./caller-shares.js";

function sharesOf(limit: number) {
  const released: string[] = [];
  const heldBack: string[] = [];
  const shares = new CallerShares(limit, (caller) => heldBack.push(caller));
  const holder = (name: string, isSpare = false): Holder => {
    return { isSpare, letGo: () => void released.push(name) };
  };
  return { shares, holder, released, heldBack };
}

test("one remote caller may hold all of a shared resource while no other caller needs it", () => {
  const { shares, holder, released } = sharesOf(10);
  shares.hold(holder("a"), "one", 10);
  expect(released).toEqual([]);
  expect(shares.total).toBe(10);
});

test("when a shared resource exceeds its limit, it evicts the largest allocation of its heaviest user", () => {
  const { shares, holder, released, heldBack } = sharesOf(10);
  shares.hold(holder("small"), "greedy", 3);
  shares.hold(holder("large"), "greedy", 4);
  shares.hold(holder("other"), "modest", 3);
  shares.hold(holder("newcomer"), "new", 1);
  expect(released).toEqual(["large"]);
  expect(heldBack).toEqual(["greedy"]);
  expect(shares.total).toBe(7);
});

test("one caller can use the capacity of a shared resource that another caller has released", () => {
  const { shares, holder, released } = sharesOf(10);
  const a = holder("a");
  shares.hold(a, "one", 8);
  shares.hold(a, "one", 2);
  shares.hold(holder("b"), "two", 8);
  expect(released).toEqual([]);
  shares.hold(a, "one", 0);
  expect(shares.total).toBe(8);
});

test("an exhausted shared resource admits a new caller by evicting an idle allocation of the heaviest user", () => {
  const { shares, holder, released } = sharesOf(4);
  expect(shares.makeRoomFor("new")).toBe("free");
  shares.hold(holder("spare of one", true), "one", 1);
  shares.hold(holder("busy"), "many", 1);
  shares.hold(holder("first", true), "many", 1);
  shares.hold(holder("second", true), "many", 1);
  expect(shares.makeRoomFor("new")).toBe("made");
  expect(released).toEqual(["first"]);
});

test("a caller can evict a busy allocation from a full shared resource only if its owner holds at least two more allocations than the caller", () => {
  const { shares, holder, released, heldBack } = sharesOf(3);
  for (const name of ["first", "second", "third"]) shares.hold(holder(name), "many", 1);
  expect(shares.makeRoomFor("many")).toBe("none");
  expect(shares.makeRoomFor("new")).toBe("made");
  shares.hold(holder("newcomer"), "new", 1);
  expect(released).toEqual(["third"]);
  expect(heldBack).toEqual(["many"]);
  // The caller "many" holds 2 allocations and "new" holds 1. Another eviction would only reverse the imbalance, so it
  // is refused.
  expect(shares.makeRoomFor("new")).toBe("none");
});
