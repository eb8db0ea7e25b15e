import { expect, test } from "vitest";
import { prefixPattern, shownBytes, typedBytes } from "./redis-text.js";

const utf8 = (text: string) => new TextEncoder().encode(text);

test.each([
  [utf8("user:Åsa 😀 a\\b"), "user:Åsa 😀 a\\b"],
  [Uint8Array.of(0x61, 0xff, 0, 0xc3), "a\\xff\\x00\\xc3"],
  [Uint8Array.of(0xed, 0xa0, 0x80), "\\xed\\xa0\\x80"],
  [utf8("a\n\u202e"), "a\\x0a\\xe2\\x80\\xae"],
  [utf8("\\xff"), "\\x5cxff"],
])(
  "a Redis key's bytes survive the round trip through shownBytes and typedBytes (%#)",
  (bytes, text) => {
    expect(shownBytes(bytes)).toBe(text);
    expect(typedBytes(text)).toEqual(bytes);
  },
);

test("the pattern for a prefix of Redis keys escapes the prefix's wildcards", () => {
  expect(prefixPattern(utf8("a[1]*:"))).toBe("a\\[1]\\*:*");
});
