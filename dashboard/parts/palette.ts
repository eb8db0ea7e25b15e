// The style sheet's colours, for drawing on a canvas.

import { computed } from "@preact/signals";
import { isDark } from "../model/common/theme.js";

/** The colours that canvases use. */
export interface Palette {
  readonly surface: string;
  readonly text: string;
  readonly muted: string;
  readonly line: string;
  readonly lineStrong: string;
  /** The colour of the graph's links. It must have the form #rrggbb, because an alpha value is appended to it. */
  readonly link: string;
  readonly accent: string;
  readonly live: string;
  readonly suspected: string;
  readonly failed: string;
  readonly left: string;
  readonly updated: string;
  readonly series: readonly string[];
}

/** The current colours, which change with the theme. */
export const palette = computed<Palette>(() => {
  // Read `isDark` only so that this computed signal is updated when the theme changes.
  isDark.value;
  const style = getComputedStyle(document.documentElement);
  const color = (name: string): string => style.getPropertyValue(`--${name}`).trim();
  return {
    surface: color("surface"),
    text: color("text"),
    muted: color("muted"),
    line: color("line"),
    lineStrong: color("line-strong"),
    link: color("link-line"),
    accent: color("accent"),
    live: color("node-live"),
    suspected: color("node-suspected"),
    failed: color("node-failed"),
    left: color("node-left"),
    updated: color("updated"),
    series: [1, 2, 3, 4].map((index) => color(`series-${index}`)),
  };
});
