// The rows of an experiment as a table on the terminal.

import Table from "cli-table3";
import type { Row } from "./experiment.js";
import { formatRow } from "./format.js";

const HEAD = ["measured", "anchor", "ours", "ratio", "goal", "met", "note"];
/** The column widths. Null fits a column to its widest cell. */
const WIDTHS = [44, 14, null, null, null, null, 52];

/**
 * Formats an experiment's results as a table. Each result is shown next to the reference value (anchor) that it is
 * compared with.
 */
export function rowTable(rows: readonly Row[]): string {
  const table = new Table({
    head: HEAD,
    colWidths: WIDTHS,
    wordWrap: true,
    style: { head: [], border: [] },
  });
  for (const row of rows) {
    const { what, anchor, ours, ratio, goal, isMet, note } = formatRow(row);
    table.push([what, anchor, ours, ratio, goal, isMet, note]);
  }
  return table.toString();
}
