// Draws the reachability matrix of a large cluster on a canvas. Each cell shows whether one member reaches another.

import type { MemberView } from "../../model/members/member-view.js";
import { type ReachMap, type ReachState, reachState } from "../../model/members/reach.js";
import type { Palette } from "../../parts/palette.js";

/** Cells of at least this size are drawn with a gap between them. */
const PARTED_PX = 16;
/**
 * The minimum size of a coloured cell in the reachability matrix, in pixels, so that it stays visible in a large
 * cluster. Cells that show a failed probe use the larger `LEAST_WRONG_PX`, so that they stand out.
 */
const LEAST_PX = 2.5;
const LEAST_WRONG_PX = 6;

/** The input for drawing the reachability matrix: the members, their probe results, the colours and the canvas size. */
export interface Matrix {
  readonly members: readonly MemberView[];
  readonly map: ReachMap;
  readonly colors: Palette;
  readonly sidePx: number;
}

/**
 * Draws the reachability matrix. Only pairs of members with a probe result get a cell, because most pairs in a large
 * cluster never probe each other. A member that did not send its results gets a full row in the "silent" colour.
 */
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
