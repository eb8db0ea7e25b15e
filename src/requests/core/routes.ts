// Routes a question to many members: a tree along the overlay's links, without the branches that have no
// recipient.

import type { Overlay } from "../../mesh/core/member-lookup.js";
import { shortestWays } from "../../mesh/core/ways.js";
import type { Hop } from "./message.js";

/** The input of a route search. */
export interface RouteSearch {
  readonly targets: ReadonlySet<string>;
  /** The members that we are linked to. Every route starts with one of them. */
  readonly linked: Iterable<string>;
  readonly overlay: Overlay;
  /** Members that no route may reach or pass through. */
  readonly avoided: ReadonlySet<string>;
}

/** Routes over the overlay. */
export interface Routes {
  /** The tree to send to each first hop, rooted at that hop. */
  readonly trees: readonly (readonly Hop[])[];
  /** The relays on the way to each target. Unreachable targets are absent. */
  readonly ways: ReadonlyMap<string, readonly string[]>;
}

/** The shortest routes to the targets, so that each depends on as few relays as possible. */
export function routesTo({ targets, linked, overlay, avoided }: RouteSearch): Routes {
  const ways = shortestWays(linked, overlay, (address) => !avoided.has(address));
  return { trees: treesOf(targets, ways), ways: waysTo(targets, ways) };
}

/** Builds the trees from the farthest hop to the nearest, each hop followed by its subtree. */
function treesOf(
  targets: ReadonlySet<string>,
  ways: ReadonlyMap<string, readonly string[]>,
): Hop[][] {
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

function waysTo(targets: ReadonlySet<string>, ways: ReadonlyMap<string, readonly string[]>) {
  return new Map([...ways].filter(([address]) => targets.has(address)));
}

/** The subtrees directly below the root of a route. */
export function treesBelow(route: readonly Hop[]): (readonly Hop[])[] {
  const trees: (readonly Hop[])[] = [];
  for (let index = 1; index < route.length; ) {
    const end = index + 1 + (route[index]?.below ?? 0);
    trees.push(route.slice(index, end));
    index = end;
  }
  return trees;
}
