// The graph's data: members, the links between them, and their positions.

import type { MembershipTable } from "../members/member-snapshot.js";
import { type Pair, pairs, type ReachMap } from "../members/reach.js";
import { isPresent } from "../members/status.js";
import { type Adjacency, adjacencyOf } from "./adjacency.js";
import { layOut, type Place } from "./radial-layout.js";

/** The graph, ready to be drawn. */
export interface GraphModel {
  readonly links: readonly Pair[];
  readonly adjacency: Adjacency;
  readonly places: ReadonlyMap<string, Place>;
}

/** Builds the graph from the members and from their reports of which other members they can reach. */
export function graphModel(members: MembershipTable, center: string, reach: ReachMap): GraphModel {
  const isThere = (address: string): boolean => {
    const status = members.get(address)?.status;
    return status !== undefined && isPresent(status);
  };
  const links = pairs(reach).filter(({ from, to }) => isThere(from) && isThere(to));
  const adjacency = adjacencyOf(links.filter(isUsed).map(({ from, to }) => [from, to] as const));
  const addresses = [...members.keys()].sort();
  return { links, adjacency, places: layOut(center, addresses, adjacency) };
}

/** Whether the link works in at least one direction. */
function isUsed({ there, back }: Pair): boolean {
  return there === "ok" || back === "ok";
}

/** Whether the link between two members works in only one direction. */
export function isOneWay({ there, back }: Pair): boolean {
  return there === "one-way" || back === "one-way";
}
