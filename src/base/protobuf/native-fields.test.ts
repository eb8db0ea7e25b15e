// Tests which fields of a small message `NativeFields` skips, and which it rejects.

import { expect, test } from "vitest";
import { ByteReader } from "./byte-reader.js";
import { NativeFields } from "./native-fields.js";

function fieldsOf(...bytes: readonly number[]): NativeFields {
  return new NativeFields(new ByteReader(Uint8Array.from(bytes)), bytes.length);
}

test("NativeFields.uint32 rejects a protobuf field whose value does not fit in 32 bits", () => {
  expect(() => fieldsOf(0x08, 0x80, 0x80, 0x80, 0x80, 0x10).uint32(0x08)).toThrow("32 bits");
});

test("NativeFields skips a fixed-width protobuf field, and reads the field after it", () => {
  expect(fieldsOf(0x15, 9, 9, 9, 9, 0x08, 7).number(0x08)).toBe(7);
});
