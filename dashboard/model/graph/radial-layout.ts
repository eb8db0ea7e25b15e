// Lays out the graph. A small cluster is one circle; a large one has the agent in the middle and a ring for
// each hop. The layout is computed directly, so that a thousand members need no force simulation.

import { type Adjacency, hopsFrom } from "./adjacency.js";

/** A position in the graph. */
export interface Place {
  readonly x: number;
  readonly y: number;
}

/** `ROOM` is the space that each member takes on its circle, and `GAP` is the minimum distance between two rings. */
const ROOM = 26;
const GAP = 70;
/**
 * The maximum number of members drawn on one circle. A ring with more members is split into several concentric circles
 * that lie close together.
 */
const ON_ONE_CIRCLE = 60;

/**
 * Clusters of up to this many members are drawn as one circle in address order, so that positions stay stable when
 * links change.
 */
const SMALL = 24;
const SMALL_RADIUS = 150;

/**
 * Returns the positions of all `addresses`: one circle for a small cluster, or one ring per hop for a large cluster.
 */
export function layOut(
  center: string,
  addresses: readonly string[],
  adjacency: Adjacency,
): Map<string, Place> {
  return addresses.length > SMALL
    ? radialLayout(center, addresses, adjacency)
    : circleLayout(addresses);
}

/** Puts all members on one circle, so that no link passes behind an unrelated member. */
function circleLayout(addresses: readonly string[]): Map<string, Place> {
  const places = [...addresses].sort().map((address, index) => {
    const angle = (2 * Math.PI * index) / addresses.length - Math.PI / 2;
    return [
      address,
      { x: SMALL_RADIUS * Math.cos(angle), y: SMALL_RADIUS * Math.sin(angle) },
    ] as const;
  });
  return new Map(places);
}

/**
 * Places `center` in the middle, and the other members on one ring per hop. Unreachable members go on the outermost
 * ring.
 */
export function radialLayout(
  center: string,
  addresses: readonly string[],
  adjacency: Adjacency,
): Map<string, Place> {
  const places = new Map<string, Place>([[center, { x: 0, y: 0 }]]);
  const angles = new Map<string, number>([[center, 0]]);
  let radius = 0;
  for (const layer of layersOf(center, addresses, adjacency)) {
    const ordered = orderByParents(layer, adjacency, angles);
    const circles = Math.ceil(Math.sqrt(ordered.length / ON_ONE_CIRCLE));
    radius = Math.max(radius + GAP, (ordered.length * ROOM) / circles / (2 * Math.PI));
    ordered.forEach((address, index) => {
      const angle = (2 * Math.PI * (index + 0.5)) / ordered.length - Math.PI / 2;
      const own = radius + (index % circles) * ROOM;
      angles.set(address, angle);
      places.set(address, { x: own * Math.cos(angle), y: own * Math.sin(angle) });
    });
    radius += (circles - 1) * ROOM;
  }
  return places;
}

/** Groups members by hop count from the centre. The unreachable members form the last group. */
function layersOf(center: string, addresses: readonly string[], adjacency: Adjacency): string[][] {
  const known = new Set(addresses);
  const layers: string[][] = [];
  for (const { to, depth } of hopsFrom(center, adjacency)) {
    if (!known.delete(to)) continue;
    const layer = layers[depth - 1];
    if (layer === undefined) layers[depth - 1] = [to];
    else layer.push(to);
  }
  known.delete(center);
  return [...layers.filter((layer) => layer !== undefined), [...known]].filter(
    (layer) => layer.length > 0,
  );
}

/**
 * Orders the members of one ring by the direction of their neighbours on the inner rings, so that the drawn links stay
 * short.
 */
function orderByParents(
  layer: readonly string[],
  adjacency: Adjacency,
  angles: ReadonlyMap<string, number>,
): string[] {
  const wanted = new Map<string, number>();
  for (const address of layer) {
    let [x, y] = [0, 0];
    for (const parent of adjacency.get(address) ?? []) {
      const angle = angles.get(parent);
      if (angle === undefined) continue;
      x += Math.cos(angle);
      y += Math.sin(angle);
    }
    const turn = x === 0 && y === 0 ? Number.POSITIVE_INFINITY : Math.atan2(y, x) + Math.PI / 2;
    wanted.set(address, turn < 0 ? turn + 2 * Math.PI : turn);
  }
  const turnOf = (address: string): number => wanted.get(address) ?? 0;
  return [...layer].sort((a, b) => compare(turnOf(a), turnOf(b)) || (a < b ? -1 : 1));
}

function compare(a: number, b: number): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}
