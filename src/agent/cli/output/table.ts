// Formats tables for the terminal. This is a separate file so that a running agent does not load the table library.

import Table from "cli-table3";

const BORDERS = [
  "top",
  "top-mid",
  "top-left",
  "top-right",
  "bottom",
  "bottom-mid",
  "bottom-left",
  "bottom-right",
  "left",
  "left-mid",
  "mid",
  "mid-mid",
  "right",
  "right-mid",
  "middle",
] as const;

/** A table without borders, with an optional header. Every cell must already be printable. */
export function plainTable(
  head: readonly string[],
  rows: readonly (readonly string[])[],
  { header = true }: { readonly header?: boolean } = {},
): string {
  const none = Object.fromEntries(BORDERS.map((name) => [name, ""]));
  const table = new Table({
    head: header ? [...head] : [],
    style: { head: [], border: [], "padding-left": 0, "padding-right": 2 },
    chars: none,
  });
  for (const row of rows) table.push([...row]);
  return table
    .toString()
    .split("\n")
    .map((line) => line.trimEnd())
    .join("\n");
}
