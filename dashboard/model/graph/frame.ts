// Chooses the graph's centre and zoom so that all members are visible.

import type { Place } from "./radial-layout.js";

/** The centre of the view, and its scale in pixels per layout unit. */
export interface Frame {
  readonly x: number;
  readonly y: number;
  readonly scale: number;
}

/** The margin that leaves space for the members' circles and labels. */
const MARGIN_PX = 56;
/** Limits the automatic zoom: a lone member would otherwise fill the view. */
const MAX_SCALE = 2;
/** The minimum zoom, even for a very small view. */
const MIN_SCALE = 0.05;

/** Returns the centre and zoom at which all positions are visible, or undefined if there are no positions. */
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
