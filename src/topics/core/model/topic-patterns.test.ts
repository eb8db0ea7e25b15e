import { expect, test } from "vitest";
import { patternFault, SelectorIndex, selectorOf } from "./topic-patterns.js";

const PATTERNS = ["a", "a.*", "a.>", "*.b", "a.*.c", ">"];

test.each([
  ["a", [">", "a"]],
  ["a.b", ["*.b", ">", "a.*", "a.>"]],
  ["a.b.c", [">", "a.*.c", "a.>"]],
  ["a.*", [">", "a.*", "a.>"]],
  ["b.c", [">"]],
])(
  "a lookup of the topic %s finds exactly the subscription patterns %j, and finds none after those patterns are deleted",
  (topic, expected) => {
    const index = new SelectorIndex<string>();
    for (const pattern of PATTERNS) index.add(selectorOf(pattern), pattern);
    expect([...index.match(topic)].sort()).toEqual(expected);
    for (const pattern of expected) expect(index.delete(selectorOf(pattern), pattern)).toBe(true);
    expect(index.match(topic)).toEqual([]);
  },
);

test.each(["a..b", ".a", "a.", "a.>.b", "a*", "a.b>"])(
  "the topic pattern %s is reported as malformed",
  (pattern) => {
    expect(patternFault(pattern)).toBeTypeOf("string");
  },
);
