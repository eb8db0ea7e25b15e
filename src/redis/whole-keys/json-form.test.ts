import { expect, test } from "vitest";
import { parseId } from "../core/data/stream-id.js";
import { pack } from "../core/packing.js";
import { contentOfJson, jsonOf, placeOf, shownKey } from "./json-form.js";

const utf8 = (text) => Buffer.from(text).toString("latin1");

test.each([
  ["user:é😀", 0, utf8("user:é😀")],
  ["␛#15:a:b", 15, "a:b"],
  ["␛-", 0, ""],
  ["␛#3:␛-", 3, ""],
  ["a␛ff␛80", 0, "a\xff\x80"],
  ["␛c3␛a9␛ff", 0, `${utf8("é")}\xff`],
  ["␛e2␛90␛9b-", 0, utf8("␛-")],
  ["␛e2␛90␛9b#1:a", 0, utf8("␛#1:a")],
])(
  "the shown key %s names one key of database %i, and is that key's name",
  (shown, database, key) => {
    expect(shownKey({ database, key })).toBe(shown);
    expect(placeOf(shown)).toEqual({ database, key });
  },
);

test("a shown key of a database beyond 15 is refused", () => {
  expect(() => placeOf("␛#16:a")).toThrow("use 0 to 15");
});

test.each([
  ["0", 0],
  ["-99999999999999", -99_999_999_999_999],
  ["9007199254740993", "9007199254740993"],
  ["007", "007"],
  ["-0", "-0"],
  ["1.0", "1.0"],
  ["", ""],
  [utf8("é"), "é"],
  ["\xff\0", Buffer.of(255, 0)],
])("the string %j is exported as %j, and imported unchanged", (text, json) => {
  const content = { type: "string", items: [text], state: "" };
  expect(jsonOf(content)).toEqual(json);
  expect(contentOfJson(json)).toEqual(content);
});

test.each([
  ["a hash", { type: "hash", items: ["name", utf8("Zoë")] }, { items: ["name", "Zoë"] }],
  ["a list of digits", { type: "list", items: ["1", "2"] }, { items: ["1", "2"] }],
  [
    "a set with a binary member",
    { type: "set", items: [utf8("é"), "\xff"] },
    { items: ["\xc3\xa9", "\xff"], isBinary: true },
  ],
  [
    "a sorted set with an infinite score",
    { type: "zset", items: ["1", "1.5", "b", "Infinity"] },
    { items: ["1", 1.5, "b", "Infinity"] },
  ],
  [
    "a string with a distant expiry",
    { type: "string", items: ["a"], expiresAt: "9223372036854775807" },
    { items: ["a"], expiresAt: "9223372036854775807" },
  ],
  [
    "a stream with groups",
    { type: "stream", items: [parseId("5-1") + pack(["f", utf8("é")])], state: "\xff\0" },
    { redis: 2, items: [["5-1", "f", "é"]], state: "/wA=" },
  ],
])("%s is exported as JSON, and imported unchanged", (_, given, fields) => {
  const content = { state: "", ...given };
  const json = JSON.parse(JSON.stringify(jsonOf(content)));
  expect(json).toEqual({ redis: 1, type: given.type, ...fields });
  expect(contentOfJson(json)).toEqual(content);
});

test.each([[{ a: 1 }], [[1]], [null], [true]])(
  "the JSON value %j is imported as its text",
  (value) => {
    expect(contentOfJson(value)).toEqual({
      type: "string",
      items: [JSON.stringify(value)],
      state: "",
    });
  },
);

test("the whole key in an envelope of version 1 is imported as bytes", () => {
  expect(contentOfJson({ redis: 1, type: "string", items: ["a"], key: "é" }).key).toBe(utf8("é"));
});

test.each([
  ["a later version", { redis: 4, type: "list", items: ["a"] }],
  ["an unknown type", { type: "graph", items: ["a"] }],
  ["no items", { type: "list" }],
  ["an object as an item", { type: "list", items: [{}] }],
  ["a field without a value", { type: "hash", items: ["a"] }],
  ["a member without a score", { type: "zset", items: ["a"] }],
  ["a word as a score", { type: "zset", items: ["a", "high"] }],
  ["an empty score", { type: "zset", items: ["a", ""] }],
  ["null as a score", { type: "zset", items: ["a", null] }],
  ["an entry without an id", { type: "stream", items: [["first", "f", "v"]] }],
  ["an entry's field without a value", { type: "stream", items: [["1-0", "f"]] }],
  ["a date as its expiry", { type: "list", items: ["a"], expiresAt: "2030-01-01" }],
])("an envelope with %s is refused", (_, fields) => {
  expect(() => contentOfJson({ redis: 1, ...fields })).toThrow(
    expect.objectContaining({ code: "INVALID_VALUE" }),
  );
});
