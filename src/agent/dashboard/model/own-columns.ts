// The columns that a person chose here, kept for the next visit. Those of a view that somebody else sent
// are not: they come and go with its address.

import type { ColumnField } from "./fields.js";
import { type ListQuery, WHOLE_LIST } from "./member-list.js";
import { readQuery, writeQuery } from "./query-text.js";
import { storedText, storeText } from "./storage.js";

const KEY = "gossip-columns";

/** All members, with the columns that were chosen last. */
export function ownList(): ListQuery {
  return { ...WHOLE_LIST, columns: readQuery(storedText(KEY) ?? "").columns };
}

/** Keeps the choice; undefined for the usual columns. */
export function rememberColumns(columns: readonly ColumnField[] | undefined): void {
  storeText(KEY, writeQuery({ ...WHOLE_LIST, columns }));
}
