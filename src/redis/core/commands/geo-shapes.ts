// Parses the positions and shapes of the geo commands.

import {
  type Bounds,
  DEGREE,
  EARTH_RADIUS_METERS,
  MAX_LATITUDE,
  MAX_LONGITUDE,
  metersBetween,
  type Position,
} from "../geohash.js";
import { scoreOf } from "../numbers.js";
import { fail, pairsOf } from "../replies.js";

const UNIT_METERS = new Map([
  ["m", 1],
  ["km", 1_000],
  ["ft", 0.3048],
  ["mi", 1_609.34],
]);

export interface Shape {
  /** The unit in which the search gives its distances. */
  readonly unitMeters: number;
  /** Only a polygon has a center of its own. */
  readonly center?: Position;
  /** The greatest distance of the shape's points from its center, in meters. */
  readonly reach: number;
  boundsAround(center: Position): Bounds;
  contains(center: Position, point: Position): boolean;
}

export function positionIn([x = "", y = ""]: readonly string[]): Position {
  const position = [scoreOf(x), scoreOf(y)] as const;
  if (Math.abs(position[0]) <= MAX_LONGITUDE && Math.abs(position[1]) <= MAX_LATITUDE)
    return position;
  const shown = position.map((degrees) => degrees.toFixed(6).replace("Infinity", "inf"));
  fail(`invalid longitude,latitude pair ${shown.join()}`);
}

export function unitMetersOf(name: string): number {
  return (
    UNIT_METERS.get(name.toLowerCase()) ??
    fail("unsupported unit provided. please use M, KM, FT, MI")
  );
}

export function circleIn([given = "", unit = ""]: readonly string[]): Shape {
  const radius = scoreOf(given, "need numeric radius");
  if (radius < 0) fail("radius cannot be negative");
  const unitMeters = unitMetersOf(unit);
  const reach = radius * unitMeters;
  return {
    unitMeters,
    reach,
    boundsAround: (center) => boundsOf(center, reach, reach),
    contains: (center, point) => metersBetween(center, point) <= reach,
  };
}

export function boxIn([x = "", y = "", unit = ""]: readonly string[]): Shape {
  const [width, height] = [scoreOf(x, "need numeric width"), scoreOf(y, "need numeric height")];
  if (width < 0 || height < 0) fail("height or width cannot be negative");
  const unitMeters = unitMetersOf(unit);
  const [across, along] = [(width * unitMeters) / 2, (height * unitMeters) / 2];
  return {
    unitMeters,
    reach: Math.hypot(across, along),
    boundsAround: (center) => boundsOf(center, across, along),
    contains: (center, point) =>
      metersBetween(point, [point[0], center[1]]) <= along &&
      metersBetween(point, [center[0], point[1]]) <= across,
  };
}

/** The words are the coordinates of the corners. */
export function polygonIn(words: readonly string[]): Shape {
  const corners = pairsOf(words).map(positionIn);
  const extreme = (axis: 0 | 1, pick: (a: number, b: number) => number): number =>
    corners.map((corner) => corner[axis]).reduce((a, b) => pick(a, b));
  const [west, east] = [extreme(0, Math.min), extreme(0, Math.max)];
  const [south, north] = [extreme(1, Math.min), extreme(1, Math.max)];
  const center = centroidOf(corners);
  const distances = [west, east].flatMap((x) =>
    [south, north].map((y) => metersBetween(center, [x, y])),
  );
  return {
    unitMeters: 1,
    center,
    // The centroid of a polygon that spans half of the earth can lie on the other half.
    reach: east - west > MAX_LONGITUDE ? Infinity : Math.max(...distances),
    boundsAround: () => ({ west, south, east, north }),
    contains: (_, point) => isInside(corners, point),
  };
}

/** A shape is widest in degrees at its edge towards the pole. */
function boundsOf([longitude, latitude]: Position, across: number, along: number): Bounds {
  const height = along / EARTH_RADIUS_METERS / DEGREE;
  const polar = latitude < 0 ? latitude - height : latitude + height;
  const width = across / EARTH_RADIUS_METERS / Math.cos(polar * DEGREE) / DEGREE;
  return {
    west: longitude - width,
    east: longitude + width,
    south: latitude - height,
    north: latitude + height,
  };
}

/** The direction of the sum of the corners' unit vectors. */
function centroidOf(corners: readonly Position[]): Position {
  let [x, y, z] = [0, 0, 0];
  for (const [longitude, latitude] of corners) {
    x += Math.cos(latitude * DEGREE) * Math.cos(longitude * DEGREE);
    y += Math.cos(latitude * DEGREE) * Math.sin(longitude * DEGREE);
    z += Math.sin(latitude * DEGREE);
  }
  return [Math.atan2(y, x) / DEGREE, Math.atan2(z, Math.sqrt(x * x + y * y)) / DEGREE];
}

/** A point is inside if a ray from it to the east crosses an odd number of edges. */
function isInside(corners: readonly Position[], [x, y]: Position): boolean {
  let crossings = 0;
  let [lastX, lastY] = corners.at(-1) as Position;
  for (const [nextX, nextY] of corners) {
    const isCrossed = nextY > y !== lastY > y;
    if (isCrossed && x < ((lastX - nextX) * (y - nextY)) / (lastY - nextY) + nextX) crossings += 1;
    [lastX, lastY] = [nextX, nextY];
  }
  return crossings % 2 === 1;
}
