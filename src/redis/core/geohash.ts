// Positions on the earth as the scores of a sorted set, and the ranges of scores that cover an area.
//
// A grid of some level has 2 ^ level columns of longitude, and as many rows of latitude. A cell's hash interleaves the
// bits of its column and its row. A position's score is the hash of its cell at level 26.

export type Position = readonly [longitude: number, latitude: number];

export interface Bounds {
  readonly west: number;
  readonly south: number;
  readonly east: number;
  readonly north: number;
}

/** The limits of the Web Mercator projection. */
export const MAX_LONGITUDE = 180;
export const MAX_LATITUDE = 85.05112878;
export const EARTH_RADIUS_METERS = 6_372_797.560856;
const HALF_EQUATOR_METERS = 20_037_726.37;
const FINEST_LEVEL = 26;
export const DEGREE = Math.PI / 180;
const BASE32 = "0123456789bcdefghjkmnpqrstuvwxyz";
/** A cell and its neighbours, as steps to the east and north. Their order is that of an unsorted search's results. */
const NEIGHBOURS = [
  [0, 0],
  [0, 1],
  [0, -1],
  [1, 0],
  [-1, 0],
  [1, 1],
  [-1, 1],
  [1, -1],
  [-1, -1],
] as const;

export function geoScoreOf([longitude, latitude]: Position, maxLatitude = MAX_LATITUDE): number {
  return hashOf(
    indexAt(longitude, MAX_LONGITUDE, FINEST_LEVEL),
    indexAt(latitude, maxLatitude, FINEST_LEVEL),
  );
}

/** Returns the middle of a score's cell. */
export function positionOf(score: number): Position {
  const whole = Math.trunc(score);
  const [high, low] = [Math.floor(whole / 2 ** 32) >>> 0, whole >>> 0];
  const middleOf = (shift: number, limit: number): number => {
    const index = evenBitsOf(high >>> shift) * 2 ** 16 + evenBitsOf(low >>> shift);
    const [from, to] = [edgeOf(index, limit, FINEST_LEVEL), edgeOf(index + 1, limit, FINEST_LEVEL)];
    return Math.min(limit, (from + to) / 2);
  };
  return [middleOf(1, MAX_LONGITUDE), middleOf(0, MAX_LATITUDE)];
}

/** Returns the standard geohash, whose latitudes reach the poles. A score has no bits for its eleventh character. */
export function geohashOf(position: Position): string {
  const hash = geoScoreOf(position, 90);
  let text = "";
  for (let shift = 47; shift > 0; shift -= 5) text += BASE32[Math.floor(hash / 2 ** shift) % 32];
  return `${text}0`;
}

/** The haversine formula. */
export function metersBetween(from: Position, to: Position): number {
  const across = Math.sin((to[0] * DEGREE - from[0] * DEGREE) / 2);
  const [start, end] = [from[1] * DEGREE, to[1] * DEGREE];
  if (Math.abs(across) <= 1e-15) return EARTH_RADIUS_METERS * Math.abs(end - start);
  const along = Math.sin((end - start) / 2);
  const square = along * along + Math.cos(start) * Math.cos(end) * across * across;
  return 2 * EARTH_RADIUS_METERS * Math.asin(Math.sqrt(square));
}

/**
 * Returns up to nine ranges of scores that cover `bounds`. Each excludes its end. `meters` is the greatest distance of
 * the area from its center.
 */
export function rangesOf(center: Position, meters: number, bounds: Bounds): [number, number][] {
  let grid = gridAround(center, levelOf(meters, center[1]));
  const isCovered =
    grid.boundsAt(0, 1).north >= bounds.north &&
    grid.boundsAt(0, -1).south <= bounds.south &&
    grid.boundsAt(1, 0).east >= bounds.east &&
    grid.boundsAt(-1, 0).west <= bounds.west;
  if (!isCovered && grid.level > 1) grid = gridAround(center, grid.level - 1);
  const own = grid.boundsAt(0, 0);
  const isNeedless = ([east, north]: readonly [number, number]): boolean =>
    (north < 0 && own.south < bounds.south) ||
    (north > 0 && own.north > bounds.north) ||
    (east < 0 && own.west < bounds.west) ||
    (east > 0 && own.east > bounds.east);
  const needed = NEIGHBOURS.filter((step) => grid.level < 2 || !isNeedless(step));
  const size = 4 ** (FINEST_LEVEL - grid.level);
  const hashes = new Set(needed.map(([east, north]) => grid.hashAt(east, north)));
  return Array.from(hashes, (hash) => [hash * size, (hash + 1) * size]);
}

/** The cells around a position, by their steps from its own cell. The grid wraps around at its edges. */
interface Grid {
  readonly level: number;
  hashAt(east: number, north: number): number;
  boundsAt(east: number, north: number): Bounds;
}

function gridAround([longitude, latitude]: Position, level: number): Grid {
  const moved = (index: number, step: number): number =>
    step === 0 ? index : (index + step) & (2 ** level - 1);
  const column = indexAt(longitude, MAX_LONGITUDE, level);
  const row = indexAt(latitude, MAX_LATITUDE, level);
  return {
    level,
    hashAt: (east, north) => hashOf(moved(column, east), moved(row, north)),
    boundsAt: (east, north) => ({
      west: edgeOf(moved(column, east), MAX_LONGITUDE, level),
      east: edgeOf(moved(column, east) + 1, MAX_LONGITUDE, level),
      south: edgeOf(moved(row, north), MAX_LATITUDE, level),
      north: edgeOf(moved(row, north) + 1, MAX_LATITUDE, level),
    }),
  };
}

/** Returns a level whose cells are larger than the distance. Cells are narrower towards the poles. */
function levelOf(meters: number, latitude: number): number {
  if (meters === 0) return FINEST_LEVEL;
  let level = -1 - Number(Math.abs(latitude) > 66) - Number(Math.abs(latitude) > 80);
  for (let span = meters; span < HALF_EQUATOR_METERS; span *= 2) level += 1;
  return Math.max(1, Math.min(FINEST_LEVEL, level));
}

function indexAt(degrees: number, limit: number, level: number): number {
  return Math.floor(((degrees + limit) / (2 * limit)) * 2 ** level);
}

function edgeOf(index: number, limit: number, level: number): number {
  return -limit + (index / 2 ** level) * (2 * limit);
}

function hashOf(column: number, row: number): number {
  const halfOf = (shift: number): number =>
    2 * spread((column >>> shift) & 0xffff) + spread((row >>> shift) & 0xffff);
  return halfOf(16) * 2 ** 32 + halfOf(0);
}

/** Moves 16 bits to the even positions. */
function spread(half: number): number {
  let bits = (half | (half << 8)) & 0x00ff_00ff;
  bits = (bits | (bits << 4)) & 0x0f0f_0f0f;
  bits = (bits | (bits << 2)) & 0x3333_3333;
  return (bits | (bits << 1)) & 0x5555_5555;
}

/** The inverse of {@link spread}. */
function evenBitsOf(word: number): number {
  let bits = word & 0x5555_5555;
  bits = (bits | (bits >> 1)) & 0x3333_3333;
  bits = (bits | (bits >> 2)) & 0x0f0f_0f0f;
  bits = (bits | (bits >> 4)) & 0x00ff_00ff;
  return (bits | (bits >> 8)) & 0xffff;
}
