import { expect, test } from "vitest";
import { type ListQuery, WHOLE_LIST } from "./member-list.js";
import { readQuery, writeQuery } from "./query-text.js";

const ALL_OF_IT: ListQuery = {
  search: "web oslo",
  filters: new Map([
    ["status", ["live", "failed"]],
    ["meta.a=b&c", ["", "d,e", "ü"]],
  ] as const),
  sortField: "meta.zone",
  isDescending: true,
  group: "meta.__proto__",
  columns: ["status", "meta.status", "roundTrip"],
};

test.each([
  ["the default settings", WHOLE_LIST],
  ["a search, filters, a sort order, a grouping and columns", ALL_OF_IT],
  ["no columns", { ...WHOLE_LIST, columns: [] }],
])("a member list query with %s survives encoding into a URL and decoding", (_, query) => {
  expect(readQuery(writeQuery(query))).toEqual(query);
});

test("the default member list query is encoded as a non-empty URL query", () => {
  expect(writeQuery(WHOLE_LIST)).toBe("sort=name");
});

test("decoding a member list query from a URL ignores unknown fields and values", () => {
  const text =
    "sort=size&status=asleep&phase=ready&phase=odd&colour=red&column=size&column=status&group=";
  expect(readQuery(text)).toEqual({
    ...WHOLE_LIST,
    filters: new Map([["phase", ["ready"]]]),
    columns: ["status"],
  });
});
