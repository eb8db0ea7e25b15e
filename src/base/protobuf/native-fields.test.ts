// The fields of a small message: which are skipped, and which are refused.

import { expect, test } from "vitest";
import { ByteReader } from "./byte-reader.js";
import { NativeFields } from "./native-fields.js";

function fieldsOf(...bytes: readonly number[]): NativeFields {
  return new NativeFields(new ByteReader(Uint8Array.from(bytes)), bytes.length);
}

test("a field too large for 32 bits is refused as such", () => {
  expect(() => fieldsOf(0x08, 0x80, 0x80, 0x80, 0x80, 0x10).uint32(0x08)).toThrow("32 bits");
});

test("a fixed-width field is skipped", () => {
  expect(fieldsOf(0x15, 9, 9, 9, 9, 0x08, 7).number(0x08)).toBe(7);
});
