// Finds routes (the `Way` type) to a member through other members, along the links of the overlay.

import { randomIndex } from "../../base/core/random.js";
import type { ReadyLink } from "../../membership/core/links/link-details.js";
import type { Overlay } from "./member-lookup.js";
import type { ServiceContext } from "./service.js";

/** A route: the members that relay a frame, starting with a member that we are linked to. */
export type Way = readonly string[];

export const WAYS_TRIED_AT_ONCE = 3;

/** The shortest route to each member that is reachable from the `linked` members, nearest first. */
export function shortestRoutes(
  linked: Iterable<string>,
  overlay: Overlay,
  isUsable: (address: string) => boolean,
): Map<string, Way> {
  const ways = new Map<string, Way>();
  for (const address of linked)
    if (overlay.has(address) && isUsable(address)) ways.set(address, []);
  // Breadth-first: the loop also visits the entries added during it.
  for (const [address, before] of ways) {
    const way = [...before, address];
    for (const next of overlay.get(address) ?? []) {
      if (!ways.has(next) && isUsable(next)) ways.set(next, way);
    }
  }
  return ways;
}

/**
 * Yields a few routes to a member, each starting on a different random link.
 */
export function* routesToTry(
  { membership, links, random }: ServiceContext,
  address: string,
): Generator<[ReadyLink, Way]> {
  const overlay = membership.overlay();
  const canRelay = (each: string): boolean =>
    each !== membership.address && membership.statusOf(each) === "live";
  const linked = links.addressesWhere((link) => link.address !== address && canRelay(link.address));
  for (let tried = 0; tried < WAYS_TRIED_AT_ONCE && linked.length > 0; tried++) {
    const first = linked.splice(randomIndex(linked.length, random), 1);
    const way = shortestRoutes(first, overlay, (each) => each === address || canRelay(each)).get(
      address,
    );
    const link = links.directTo(way?.[0] ?? "");
    if (way !== undefined && link !== undefined) yield [link, way];
  }
}
