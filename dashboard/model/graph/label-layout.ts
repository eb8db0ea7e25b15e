// Places the graph's labels so that none covers another label or a member. All units are pixels.

/** A rectangle. */
export interface Box {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

/** A member's circle, with the labels that could be placed next to it. */
export interface Labelled {
  readonly x: number;
  readonly y: number;
  readonly radius: number;
  /** The candidate labels, in order of preference. */
  readonly texts: readonly string[];
}

/** The height of a label. */
export const LABEL_PX = 14;
const GAP_PX = 3;
const CELL_PX = 64;

/**
 * Places labels in the order of `members`, preferring the side that faces away from `center`. A member with no free
 * space around it gets no label.
 */
export function placeLabels(
  members: readonly Labelled[],
  view: Box,
  center: { readonly x: number; readonly y: number },
  widthOf: (text: string) => number,
): (Box & { readonly text: string })[] {
  const taken = new Map<number, Box[]>();
  const take = (box: Box): void => {
    for (const cell of cellsOf(box)) taken.set(cell, [...(taken.get(cell) ?? []), box]);
  };
  const isFree = (box: Box): boolean =>
    isWithin(box, view) &&
    cellsOf(box).every((cell) => !taken.get(cell)?.some((other) => overlap(box, other)));
  for (const { x, y, radius } of members) {
    take({ x: x - radius, y: y - radius, width: 2 * radius, height: 2 * radius });
  }
  return members.flatMap((member) => {
    for (const text of member.texts) {
      const box = boxesAround(member, center, widthOf(text) + GAP_PX).find(isFree);
      if (box === undefined) continue;
      take(box);
      return [{ ...box, text }];
    }
    return [];
  });
}

function boxesAround(
  { x, y, radius }: Labelled,
  center: Pick<Box, "x" | "y">,
  width: number,
): Box[] {
  const outward = Math.atan2(y - center.y, x - center.x);
  const first = x === center.x && y === center.y ? 2 : Math.round(outward / (Math.PI / 4));
  return [0, 1, -1, 2, -2, 3, -3, 4].map((turn) => {
    const angle = ((first + turn) * Math.PI) / 4;
    const [dx, dy] = [Math.round(Math.cos(angle)), Math.round(Math.sin(angle))];
    return {
      x: x + dx * (radius + GAP_PX) + ((dx - 1) * width) / 2,
      y: y + dy * (dx === 0 ? radius + GAP_PX : 0) + ((dy - 1) * LABEL_PX) / 2,
      width,
      height: LABEL_PX,
    };
  });
}

function cellsOf({ x, y, width, height }: Box): number[] {
  const cells: number[] = [];
  for (let column = Math.floor(x / CELL_PX); column * CELL_PX <= x + width; column += 1) {
    for (let row = Math.floor(y / CELL_PX); row * CELL_PX <= y + height; row += 1) {
      cells.push(column * 65_536 + row);
    }
  }
  return cells;
}

/** Whether two boxes share any area. */
export function overlap(a: Box, b: Box): boolean {
  return a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height;
}

function isWithin({ x, y, width, height }: Box, view: Box): boolean {
  return (
    x >= view.x &&
    y >= view.y &&
    x + width <= view.x + view.width &&
    y + height <= view.y + view.height
  );
}
