// Malformed protobuf is rejected.

import { expect, test } from "vitest";
import { ByteReader } from "./byte-reader.js";

test("a number takes ten bytes at most", () => {
  const padded = (length: number): ByteReader =>
    new ByteReader(new Uint8Array(length).fill(0x80, 0, -1));
  expect(padded(10).number()).toBe(0);
  expect(() => padded(11).number()).toThrow("too long");
});

test("a number too large for 32 bits is refused as such", () => {
  expect(() => new ByteReader(Uint8Array.of(0x80, 0x80, 0x80, 0x80, 0x10)).uint32()).toThrow(
    "32 bits",
  );
});

test.each([0, 2 ** 32 + 16])("a field with the tag %d is refused", (tag) => {
  expect(() => new ByteReader(Uint8Array.of(0)).skip(tag)).toThrow("out of range");
});
