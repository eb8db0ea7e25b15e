// These texts are format 1, which every later release must read. Never change them.

import { expect, test } from "vitest";
import { SortedSet } from "./core/sorted-set.js";
import { bytesOf, decodeContent, encodeContent, keyIn, storedKey } from "./stored-format.js";

test.each([
  [0, bytesOf("user:zoë"), "user:zoë"],
  [0, "", "␛-"],
  [0, "a\xff", "a␛ff"],
  [0, bytesOf("␛#1:a"), "␛e2␛90␛9b#1:a"],
  [15, "a", "␛#15:a"],
])("in database %i, the key %j is stored as %j", (database, key, stored) => {
  expect(storedKey(database, key)).toBe(stored);
  expect(keyIn(stored, database)).toBe(key);
});

test("a key beyond the store's limit is cut, and ends in its hash", () => {
  expect(storedKey(0, "k".repeat(1_024))).toBe("k".repeat(1_024));
  expect(storedKey(0, "k".repeat(1_025))).toBe(
    `${"k".repeat(300)}␛~ARzI3K3iT0PS1_lWBdhIHaHQuGR13vSb4Cv8IM7obmU`,
  );
});

test.each([
  [{ value: "-12" }, "\x02-12"],
  [{ value: "012" }, '\x02"012"'],
  [{ value: "9007199254740993" }, '\x02"9007199254740993"'],
  [{ value: bytesOf('"ü"') }, bytesOf('\x02"\\"ü\\""')],
  [{ value: "\xff" }, "\x01\xff"],
  [
    { value: "a", expiresAt: "4000000000000", key: "whole" },
    '\x02{"redis":1,"type":"string","items":["a"],"expiresAt":"4000000000000","key":"whole"}',
  ],
  [
    { value: { type: "hash", items: new Map([["f", bytesOf("ü")]]) } },
    bytesOf('\x02{"redis":1,"type":"hash","items":["f","ü"]}'),
  ],
  [
    { value: { type: "set", items: new Set(["\xff"]) } },
    bytesOf('\x02{"redis":1,"type":"set","items":["ÿ"],"isBinary":true}'),
  ],
  [
    { value: { type: "list", items: ["a", "a"] } },
    '\x02{"redis":1,"type":"list","items":["a","a"]}',
  ],
  [
    {
      value: {
        type: "zset",
        items: new SortedSet(new Map(Object.entries({ a: 0.5, b: -Infinity }))),
      },
    },
    '\x02{"redis":1,"type":"zset","items":["a",0.5,"b","-Infinity"]}',
  ],
])("the content %j is stored as %j", (content, text) => {
  expect(encodeContent(content)).toBe(text);
  expect(decodeContent(text)).toEqual(content);
  expect(encodeContent(decodeContent(text))).toBe(text);
});

test("another program's JSON reads as its text, and a later format is refused", () => {
  expect(decodeContent('\x02{"a":[1]}')).toEqual({ value: '{"a":[1]}' });
  expect(() => decodeContent('\x02{"redis":2,"type":"set","items":[]}')).toThrow("unknown format");
});
