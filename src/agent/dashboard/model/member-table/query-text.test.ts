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
  ["the whole list", WHOLE_LIST],
  ["all that can be asked for", ALL_OF_IT],
  ["no column at all", { ...WHOLE_LIST, columns: [] }],
])("a query for %s survives encoding and decoding", (_, query) => {
  expect(readQuery(writeQuery(query))).toEqual(query);
});

test("encodes the default query as non-empty text", () => {
  expect(writeQuery(WHOLE_LIST)).toBe("sort=name");
});

test("ignores unknown fields and values when decoding", () => {
  const text =
    "sort=size&status=asleep&phase=ready&phase=odd&colour=red&column=size&column=status&group=";
  expect(readQuery(text)).toEqual({
    ...WHOLE_LIST,
    filters: new Map([["phase", ["ready"]]]),
    columns: ["status"],
  });
});
