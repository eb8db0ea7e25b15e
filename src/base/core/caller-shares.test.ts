// No caller is throttled while there is plenty. When the resource runs out, the largest holder is evicted.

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

test("one caller may hold the whole resource while no other caller needs it", () => {
  const { shares, holder, released } = sharesOf(10);
  shares.hold(holder("a"), "one", 10);
  expect(released).toEqual([]);
  expect(shares.total).toBe(10);
});

test("over the limit, the largest holder of the largest caller is evicted", () => {
  const { shares, holder, released, heldBack } = sharesOf(10);
  shares.hold(holder("small"), "greedy", 3);
  shares.hold(holder("large"), "greedy", 4);
  shares.hold(holder("other"), "modest", 3);
  shares.hold(holder("newcomer"), "new", 1);
  expect(released).toEqual(["large"]);
  expect(heldBack).toEqual(["greedy"]);
  expect(shares.total).toBe(7);
});

test("a released amount is available to other callers", () => {
  const { shares, holder, released } = sharesOf(10);
  const a = holder("a");
  shares.hold(a, "one", 8);
  shares.hold(a, "one", 2);
  shares.hold(holder("b"), "two", 8);
  expect(released).toEqual([]);
  shares.hold(a, "one", 0);
  expect(shares.total).toBe(8);
});

test("a newcomer evicts a spare holder of the largest caller", () => {
  const { shares, holder, released } = sharesOf(4);
  expect(shares.makeRoomFor("new")).toBe("free");
  shares.hold(holder("spare of one", true), "one", 1);
  shares.hold(holder("busy"), "many", 1);
  shares.hold(holder("first", true), "many", 1);
  shares.hold(holder("second", true), "many", 1);
  expect(shares.makeRoomFor("new")).toBe("made");
  expect(released).toEqual(["first"]);
});

test("if all holders are busy, a newcomer evicts one of a larger caller, or else waits", () => {
  const { shares, holder, released, heldBack } = sharesOf(3);
  for (const name of ["first", "second", "third"]) shares.hold(holder(name), "many", 1);
  expect(shares.makeRoomFor("many")).toBe("none");
  expect(shares.makeRoomFor("new")).toBe("made");
  shares.hold(holder("newcomer"), "new", 1);
  expect(released).toEqual(["third"]);
  expect(heldBack).toEqual(["many"]);
  // With two against one, an eviction would only swap the callers' positions.
  expect(shares.makeRoomFor("new")).toBe("none");
});
