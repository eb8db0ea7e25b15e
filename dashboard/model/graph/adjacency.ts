// The links between members as an undirected graph. It is used to lay out the graph view, and to animate how a change
// spreads.

/** The neighbours of each member, by address. */
export type Adjacency = ReadonlyMap<string, ReadonlySet<string>>;

/** Builds the graph from pairs of addresses. */
export function adjacencyOf(pairs: Iterable<readonly [string, string]>): Adjacency {
  const neighbours = new Map<string, Set<string>>();
  const add = (from: string, to: string): void => {
    const of = neighbours.get(from);
    if (of === undefined) neighbours.set(from, new Set([to]));
    else of.add(to);
  };
  for (const [a, b] of pairs) {
    add(a, b);
    add(b, a);
  }
  return neighbours;
}

/** One step on a shortest path from the start. */
export interface Hop {
  readonly from: string;
  readonly to: string;
  /** How many steps it is from the start to `to`. */
  readonly depth: number;
}

/** The breadth-first steps to every member that is reachable from `start`, nearest first. */
export function hopsFrom(start: string, adjacency: Adjacency): Hop[] {
  const hops: Hop[] = [];
  const seen = new Set([start]);
  let front = [start];
  for (let depth = 1; front.length > 0; depth++) {
    const next: string[] = [];
    for (const from of front) {
      for (const to of adjacency.get(from) ?? []) {
        if (seen.has(to)) continue;
        seen.add(to);
        next.push(to);
        hops.push({ from, to, depth });
      }
    }
    front = next;
  }
  return hops;
}
