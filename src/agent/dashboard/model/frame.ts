// Where the graph looks, and how near, so that all members are seen.

import type { Place } from "./radial-layout.js";

/** What is in the middle of the picture, and how many pixels a unit of the layout takes. */
export interface Frame {
  readonly x: number;
  readonly y: number;
  readonly scale: number;
}

/** Room for the members' own size and for their names. */
const MARGIN_PX = 56;
/** How near it comes by itself: a member that is alone would fill the picture. */
const MAX_SCALE = 2;
/** However small the picture is. */
const MIN_SCALE = 0.05;

/** The frame of all these places; undefined where there is none. */
export function frameOf(
  places: Iterable<Place>,
  widthPx: number,
  heightPx: number,
): Frame | undefined {
  let [left, right, top, bottom] = [Infinity, -Infinity, Infinity, -Infinity];
  for (const { x, y } of places) {
    [left, right] = [Math.min(left, x), Math.max(right, x)];
    [top, bottom] = [Math.min(top, y), Math.max(bottom, y)];
  }
  if (left > right) return undefined;
  const scale = Math.min(
    MAX_SCALE,
    (widthPx - 2 * MARGIN_PX) / (right - left),
    (heightPx - 2 * MARGIN_PX) / (bottom - top),
  );
  return {
    x: (left + right) / 2,
    y: (top + bottom) / 2,
    scale: Math.max(MIN_SCALE, scale),
  };
}
