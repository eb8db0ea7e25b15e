// The user's chosen columns, saved for the next visit. The columns of a shared link are not saved:
// they exist only in its URL.

import { storedText, storeText } from "../common/storage.js";
import type { ColumnField } from "./fields.js";
import { type ListQuery, WHOLE_LIST } from "./member-list.js";
import { readQuery, writeQuery } from "./query-text.js";

const KEY = "gossip-columns";

/** Returns the member table's default query, with the columns that the user saved on an earlier visit. */
export function ownList(): ListQuery {
  return { ...WHOLE_LIST, columns: readQuery(storedText(KEY) ?? "").columns };
}

/** Saves the user's choice of columns for the next visit. Undefined means the default columns. */
export function rememberColumns(columns: readonly ColumnField[] | undefined): void {
  storeText(KEY, writeQuery({ ...WHOLE_LIST, columns }));
}
