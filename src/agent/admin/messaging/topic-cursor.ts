// Converts topic cursors between the library and admin clients. A client's cursor is never empty, and is short enough
// to send back in a request.

import type { AdminLimits } from "../common/limits.js";

/**
 * The cursor that clients get in place of the library's empty cursor, because an empty `from` field in a request means
 * "now".
 */
const START = "start";

/**
 * Converts the `from` field of a client's request, which is empty or a cursor, to the `from` option of the library's
 * `subscribe`.
 */
export function libraryFrom(from: string): string {
  if (from === "") return "now";
  return from === START ? "" : from;
}

/**
 * Converts a cursor for a client, and truncates it to half the request size limit. A cursor lists publishers in order
 * of their latest message, so cutting the front drops the publishers that have been silent longest.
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
