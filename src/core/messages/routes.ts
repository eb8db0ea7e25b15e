// Routes a question to many members: a tree along the overlay's links, without the branches that have no
// recipient.

import type { Hop } from "./message.js";

/** Who is linked to whom, as far as this peer knows. */
export type Overlay = ReadonlyMap<string, Iterable<string>>;

/** What ways are looked for with. */
export interface RouteSearch {
  readonly targets: ReadonlySet<string>;
  /** To whom we have a link: one of them is the first hop of each way. */
  readonly linked: Iterable<string>;
  readonly overlay: Overlay;
  /** No way leads to them, or over them. */
  readonly avoided: ReadonlySet<string>;
}

/** Ways over the overlay. */
export interface Routes {
  /** The trees that the first hops get, each with the first hop itself at its begin. */
  readonly trees: readonly (readonly Hop[])[];
  /** Whom the question goes over, by the target. A target without a way is not there. */
  readonly ways: ReadonlyMap<string, readonly string[]>;
}

const NOBODY: readonly string[] = [];

/** The shortest ways to those targets, so that none waits for more others than it has to. */
export function routesTo({ targets, linked, overlay, avoided }: RouteSearch): Routes {
  const ways = new Map<string, readonly string[]>();
  for (const address of linked) {
    if (overlay.has(address) && !avoided.has(address)) ways.set(address, NOBODY);
  }
  // What is added meanwhile is gone through too: those one hop further.
  for (const [address, before] of ways) {
    const way = [...before, address];
    for (const next of overlay.get(address) ?? NOBODY) {
      if (!ways.has(next) && !avoided.has(next)) ways.set(next, way);
    }
  }
  return { trees: treesOf(targets, ways), ways: waysTo(targets, ways) };
}

/** From the farthest to the nearest: each hop takes those below it along. */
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

/** The trees right below the hop that a route begins with. */
export function treesBelow(route: readonly Hop[]): (readonly Hop[])[] {
  const trees: (readonly Hop[])[] = [];
  for (let index = 1; index < route.length; ) {
    const end = index + 1 + (route[index]?.below ?? 0);
    trees.push(route.slice(index, end));
    index = end;
  }
  return trees;
}
