// How the matrix of a large cluster is drawn on its canvas.

import type { MemberView } from "../../model/members/member-view.js";
import { type ReachMap, type ReachState, reachState } from "../../model/members/reach.js";
import type { Palette } from "../../parts/palette.js";

/** Cells of at least this size are drawn with a gap between them. */
const PARTED_PX = 16;
/**
 * The minimum size of a cell, so that it stays visible among the empty cells. Failed probes have a larger minimum, so
 * that they stand out.
 */
const LEAST_PX = 2.5;
const LEAST_WRONG_PX = 6;

/** What to draw, and how large. */
export interface Matrix {
  readonly members: readonly MemberView[];
  readonly map: ReachMap;
  readonly colors: Palette;
  readonly sidePx: number;
}

/** Draws only the reported pairs: most pairs of a large cluster never probe each other. */
export function drawMatrix(context: CanvasRenderingContext2D, matrix: Matrix): void {
  const { members, map, colors, sidePx } = matrix;
  const columns = new Map(members.map(({ address }, index) => [address, index]));
  const cellPx = sidePx / members.length;
  const filledPx = cellPx >= PARTED_PX ? cellPx - 2 : Math.max(cellPx, LEAST_PX);
  const square = (row: number, column: number, state: ReachState): void => {
    const isWrong = state === "cut" || state === "one-way";
    const px = isWrong ? Math.max(filledPx, LEAST_WRONG_PX) : filledPx;
    const startPx = (cellPx - px) / 2;
    context.fillStyle = colorOf(state, colors);
    context.fillRect(column * cellPx + startPx, row * cellPx + startPx, px, px);
  };
  context.clearRect(0, 0, sidePx, sidePx);
  members.forEach(({ address }, row) => {
    const told = map.get(address);
    if (told?.hasAnswered === false) {
      members.forEach((_, column) => {
        square(row, column, "silent");
      });
    }
    for (const to of told?.reached.keys() ?? []) {
      const column = columns.get(to);
      if (column !== undefined) square(row, column, reachState(map, address, to));
    }
  });
}

/** Returns a cell's colour. The style sheet defines the same colours for the legend. */
function colorOf(state: ReachState, colors: Palette): string {
  switch (state) {
    case "ok":
      return colors.live;
    case "one-way":
      return colors.suspected;
    case "cut":
      return colors.failed;
    case "silent":
      return colors.lineStrong;
    case "none":
      return colors.surface;
    default:
      state satisfies never;
      return colors.surface;
  }
}
