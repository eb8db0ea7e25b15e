// Builds the routes of a request that is addressed to many members. Each route is a tree along the overlay's links,
// without the branches that have no recipient.

import type { Way } from "../../mesh/core/ways.js";
import type { Hop } from "./message.js";

/**
 * Builds one routing tree for each directly linked member through which recipients are reached. Each tree is a list in
 * pre-order: each member is followed by its subtree. The trees are built from the farthest members inwards.
 */
export function treesOf(targets: ReadonlySet<string>, ways: ReadonlyMap<string, Way>): Hop[][] {
  const trees: Hop[][] = [];
  const hopsBelow = new Map<string, Hop[]>();
  for (const [address, way] of [...ways].reverse()) {
    const below = hopsBelow.get(address) ?? [];
    hopsBelow.delete(address);
    const relaysOnly = !targets.has(address);
    if (relaysOnly && below.length === 0) continue;
    const hops = [{ address, below: below.length, relaysOnly, generation: 0 }, ...below];
    const before = way.at(-1);
    if (before === undefined) trees.push(hops);
    else hopsBelow.set(before, [...(hopsBelow.get(before) ?? []), ...hops]);
  }
  return trees;
}

/** The subtrees directly below the root of a route. */
export function treesBelow(route: readonly Hop[]): (readonly Hop[])[] {
  const trees: (readonly Hop[])[] = [];
  for (let index = 1; index < route.length;) {
    const end = index + 1 + (route[index]?.below ?? 0);
    trees.push(route.slice(index, end));
    index = end;
  }
  return trees;
}
