// Converts topic cursors between the library and admin clients. A client's cursor is never empty, and is short enough
// to send back in a request.

import type { AdminLimits } from "../common/limits.js";

/**
 * The cursor that is sent to clients in place of the library's empty cursor. A client could not send an empty cursor
 * back, because an empty `from` field in a request means "now".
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
 * Converts a library cursor to the form that is sent to clients, which is at most half the request size limit. A longer
 * cursor is cut at the front. That drops the publishers that have been silent longest, because a cursor lists
 * publishers in order of their latest message.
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
