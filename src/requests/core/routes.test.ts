import { expect, test } from "vitest";
import { overlayOf, ringPositions } from "../../membership/core/table/rings.js";
import { shortestRoutes } from "../../mesh/core/ways.js";
import type { Hop } from "./message.js";
import { treesBelow, treesOf } from "./routes.js";

const ALL = Array.from({ length: 1_000 }, (_, index) => `10.0.${index >> 8}.${index & 255}:7946`);
const [OWN = "", ...OTHERS] = ALL;
const OVERLAY = overlayOf(ALL.map((address) => ({ address, positions: ringPositions(address) })));

/** Returns, for each member of a routing tree, the number of links between it and the requester. */
function depthsOf(tree: readonly Hop[], depth = 1): number[] {
  return [depth, ...treesBelow(tree).flatMap((below) => depthsOf(below, depth + 1))];
}

test("the routing trees of a request in a 1,000-member cluster reach each other member exactly once, in at most five hops", () => {
  const linked = OVERLAY.get(OWN) ?? [];
  const ways = shortestRoutes(linked, OVERLAY, (address) => address !== OWN);
  const trees = treesOf(new Set(OTHERS), ways);
  expect(trees.map(([first]) => first?.address).sort()).toEqual([...linked].sort());
  const reached = trees.flat().map(({ address }) => address);
  expect(reached.toSorted()).toEqual(OTHERS.toSorted());
  expect(ways.size).toBe(OTHERS.length);
  expect(Math.max(...trees.flatMap((tree) => depthsOf(tree)))).toBeLessThanOrEqual(5);
});

test("the routes of a relayed request neither lead to nor pass through a member that is excluded", () => {
  const overlay = new Map([
    ["a", ["b", "c"]],
    ["b", ["d"]],
    ["c", ["d"]],
    ["d", []],
  ]);
  const targets = new Set(["b", "d"]);
  const ways = shortestRoutes(["a"], overlay, (address) => address !== "b");
  const trees = treesOf(targets, ways);
  expect([ways.get("b"), ways.get("d")]).toEqual([undefined, ["a", "c"]]);
  expect(trees.flat().map(({ address, relaysOnly }) => [address, relaysOnly])).toEqual([
    ["a", true],
    ["c", true],
    ["d", false],
  ]);
});

test("treesBelow tolerates a malformed route whose entries claim more descendants than the route contains", () => {
  const hop = (address: string, below: number) => ({
    address,
    below,
    relaysOnly: false,
    generation: 0,
  });
  const route = [hop("a", 9), hop("b", 9), hop("c", 0)];
  expect(treesBelow(route)).toEqual([route.slice(1)]);
});
