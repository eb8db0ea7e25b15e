// Finds shapes on a canvas by their colour, because a canvas has no DOM elements that a test could query.

import type { Page } from "playwright-core";

/** The bounding box of a connected area of one colour, in CSS pixels from the top left corner of the canvas. */
export interface Mark {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
  /** The fraction of the bounding box that has the colour: 1 for a square, 0.5 for a diamond. */
  readonly fill: number;
}

/**
 * Finds the areas of one colour on the first canvas that matches `selector`. The colour is the background colour of the
 * element that matches `like`.
 */
export function marksLike(page: Page, selector: string, like: string): Promise<Mark[]> {
  return page.evaluate(findMarks, { selector, like });
}

/**
 * The browser side of `marksLike`: finds the connected areas of one colour on a canvas. It runs in the page, so it must
 * not refer to anything outside its own body.
 */
function findMarks({ selector, like }: { readonly selector: string; readonly like: string }) {
  const canvas = document.querySelector<HTMLCanvasElement>(selector);
  const context = canvas?.getContext("2d");
  const model = document.querySelector(like);
  if (!canvas || !context || !model) return [];
  const { width, height } = canvas;
  const { data } = context.getImageData(0, 0, width, height);
  const color = (getComputedStyle(model).backgroundColor.match(/\d+/g) ?? []).map(Number);
  const near = 12;
  const isLeft = new Uint8Array(width * height);
  for (let at = 0; at < isLeft.length; at++) {
    const differs = [0, 1, 2].some((part) => {
      return Math.abs((data[4 * at + part] ?? 0) - (color[part] ?? 0)) > near;
    });
    isLeft[at] = differs || (data[4 * at + 3] ?? 0) < 250 ? 0 : 1;
  }
  const perPx = width / canvas.clientWidth;
  const marks: Mark[] = [];
  for (let start = 0; start < isLeft.length; start++) {
    if (isLeft[start] === 0) continue;
    let [left, right, top, bottom, area] = [width, 0, height, 0, 0];
    const waiting = [start];
    isLeft[start] = 0;
    for (let at = waiting.pop(); at !== undefined; at = waiting.pop()) {
      const [x, y] = [at % width, Math.floor(at / width)];
      [left, right, top, bottom] = [
        Math.min(left, x),
        Math.max(right, x),
        Math.min(top, y),
        Math.max(bottom, y),
      ];
      area++;
      for (const next of [at - 1, at + 1, at - width, at + width]) {
        if (isLeft[next] !== 1) continue;
        isLeft[next] = 0;
        waiting.push(next);
      }
    }
    const [wide, high] = [right - left + 1, bottom - top + 1];
    marks.push({
      x: left / perPx,
      y: top / perPx,
      width: wide / perPx,
      height: high / perPx,
      fill: area / (wide * high),
    });
  }
  return marks;
}
