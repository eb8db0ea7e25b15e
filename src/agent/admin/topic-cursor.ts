// Cursors of topics as clients see them: never empty, and short enough to send back.

import type { AdminLimits } from "./limits.js";

/** Stands for the library's empty cursor, because an empty field means "now". */
const START = "start";

/** Converts a client's `from` to the library's. */
export function libraryFrom(from: string): string {
  if (from === "") return "now";
  return from === START ? "" : from;
}

/**
 * A cursor that fills at most half of a request. A cursor lists publishers in the order in which they were last heard, so
 * cutting its front forgets those that were silent longest.
 */
export function clientCursor(
  cursor: string,
  { maxRequestBytes }: Pick<AdminLimits, "maxRequestBytes">,
): string {
  const excess = cursor.length - Math.floor(maxRequestBytes / 2);
  if (excess <= 0) return cursor === "" ? START : cursor;
  const comma = cursor.indexOf(",", excess - 1);
  return comma === -1 ? START : cursor.slice(comma + 1);
}
