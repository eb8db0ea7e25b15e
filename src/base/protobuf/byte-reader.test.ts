// Malformed protobuf is rejected.

import { expect, test } from "vitest";
import { ByteReader } from "./byte-reader.js";

test("ByteReader accepts a varint of ten bytes, and rejects a varint of eleven", () => {
  const padded = (length: number): ByteReader =>
    new ByteReader(new Uint8Array(length).fill(0x80, 0, -1));
  expect(padded(10).number()).toBe(0);
  expect(() => padded(11).number()).toThrow("too long");
});

test("ByteReader.uint32 rejects a value that does not fit in 32 bits", () => {
  expect(() => new ByteReader(Uint8Array.of(0x80, 0x80, 0x80, 0x80, 0x10)).uint32()).toThrow(
    "32 bits",
  );
});

test.each([0, 2 ** 32 + 16])(
  "ByteReader.skip rejects a protobuf field with the out-of-range tag %d",
  (tag) => {
    expect(() => new ByteReader(Uint8Array.of(0)).skip(tag)).toThrow("out of range");
  },
);
