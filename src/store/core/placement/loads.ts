// Counts copies or shards by member, and compares the counts relative to the members' weights.

import type { Site } from "../model/site.js";

/** If two members' weighted copy counts differ by less than this fraction, no copy or shard moves to even them out. */
const TOLERANCE = 0.08;

type Weighted = Pick<Site, "hash" | "weight">;

/** Counts the shards, or the shard copies, that each member has. */
export class Loads {
  readonly #counts = new Map<Weighted, number>();

  of(site: Weighted): number {
    return this.#counts.get(site) ?? 0;
  }

  add(site: Weighted, count: number): void {
    this.#counts.set(site, this.of(site) + count);
  }

  /**
   * Whether moving one copy or shard from `from` to `to` would improve the balance. If this is true, it is false for
   * the reverse move afterwards, so moves cannot oscillate.
   */
  isUneven(from: Weighted, to: Weighted): boolean {
    return (this.of(to) + 1) / to.weight < ((1 - TOLERANCE) * this.of(from)) / from.weight;
  }

  /**
   * Compares two members as candidates for `shard`, by their weighted load. The result is negative if `a` is the better
   * choice.
   */
  compare(a: Weighted, b: Weighted, shard: number): number {
    const order = (this.of(a) + 1) / a.weight - (this.of(b) + 1) / b.weight;
    return order || tieBreakerOf(a, shard) - tieBreakerOf(b, shard);
  }

  fullestOf<Member extends Weighted>(sites: Iterable<Member>): Member | undefined {
    return leastOf(
      sites,
      (a, b) => this.of(b) / b.weight - this.of(a) / a.weight || a.hash - b.hash,
    );
  }
}

/**
 * A pseudo-random tie-breaker that orders members differently for each shard, so that a member shares its shards with
 * many other members.
 */
export function tieBreakerOf({ hash }: Weighted, shard: number): number {
  const mixed = Math.imul(hash ^ Math.imul(shard + 1, 0x9e37_79b9), 0x85eb_ca6b);
  return Math.imul(mixed ^ (mixed >>> 15), 0xc2b2_ae35);
}

export function leastOf<Item>(
  items: Iterable<Item>,
  compare: (a: Item, b: Item) => number,
): Item | undefined {
  let least: Item | undefined;
  for (const item of items) if (least === undefined || compare(item, least) < 0) least = item;
  return least;
}

/** Distributes all shards over the members in proportion to their weights. */
export function deal<Member extends Weighted>(
  sites: readonly Member[],
  shardCount: number,
): (Member | undefined)[] {
  const loads = new Loads();
  return Array.from({ length: shardCount }, (_, shard) => {
    const site = leastOf(sites, (a, b) => loads.compare(a, b, shard));
    if (site !== undefined) loads.add(site, 1);
    return site;
  });
}
