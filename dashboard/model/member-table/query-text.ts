// Encodes the settings of the member list as the URL's query, so that a view can be bookmarked or shared.

import {
  type ChoiceField,
  type ColumnField,
  fixedValues,
  isChoiceField,
  isColumnField,
  keyField,
  keyOf,
} from "./fields.js";
import { type Filters, type ListQuery, type SortField, WHOLE_LIST } from "./member-list.js";

/**
 * Encodes the member list's settings as a URL query. The sort order is always included, so that the result is never
 * empty. A URL without a query would show the recipient's saved columns instead of the sender's.
 */
export function writeQuery(query: ListQuery): string {
  const { search, filters, sortField, isDescending, group, columns } = query;
  const text = new URLSearchParams({ sort: `${isDescending ? "-" : ""}${sortField}` });
  if (search !== "") text.set("search", search);
  for (const [field, values] of filters) for (const value of values) text.append(field, value);
  if (group !== undefined) text.set("group", keyOf(group));
  // Encode an empty list of columns as one empty column name, to distinguish it from the default columns.
  for (const column of columns?.length === 0 ? [""] : (columns ?? [])) {
    text.append("column", column);
  }
  return text.toString();
}

/** Decodes a query, ignoring anything that this version does not know. */
export function readQuery(written: string): ListQuery {
  const text = new URLSearchParams(written);
  const group = text.get("group") ?? "";
  return {
    search: text.get("search") ?? "",
    filters: filtersIn(text),
    ...sortIn(text.get("sort") ?? ""),
    group: group === "" ? undefined : keyField(group),
    columns: text.has("column") ? columnsIn(text) : undefined,
  };
}

function columnsIn(text: URLSearchParams): ColumnField[] {
  return [...new Set(text.getAll("column"))].filter(isColumnField);
}

function sortIn(text: string): Pick<ListQuery, "sortField" | "isDescending"> {
  const isDescending = text.startsWith("-");
  const field = isDescending ? text.slice(1) : text;
  return isSortField(field) ? { sortField: field, isDescending } : WHOLE_LIST_ORDER;
}

const WHOLE_LIST_ORDER = {
  sortField: WHOLE_LIST.sortField,
  isDescending: WHOLE_LIST.isDescending,
};

function isSortField(text: string): text is SortField {
  return text === "name" || isColumnField(text);
}

function filtersIn(text: URLSearchParams): Filters {
  const filters = new Map<ChoiceField, string[]>();
  for (const field of new Set(text.keys())) {
    if (!isChoiceField(field)) continue;
    const known = fixedValues(field);
    const values = [...new Set(text.getAll(field))];
    const chosen = known.length === 0 ? values : values.filter((value) => known.includes(value));
    if (chosen.length > 0) filters.set(field, chosen);
  }
  return filters;
}
