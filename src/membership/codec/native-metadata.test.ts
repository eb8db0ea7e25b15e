import { expect, test } from "vitest";
import { DEFAULT_LIMITS } from "../../base/core/limits.js";
import { ByteReader } from "../../base/protobuf/byte-reader.js";
import { ByteWriter } from "../../base/protobuf/byte-writer.js";
import { writeEntry } from "./metadata-entry.js";
import { MetadataReader } from "./native-metadata.js";

function received(values, version = 1) {
  const metadata = new MetadataReader(DEFAULT_LIMITS);
  for (const [key, value] of Object.entries(values)) {
    const writer = new ByteWriter();
    writeEntry(writer, undefined, key, { value, version });
    const reader = new ByteReader(writer.kept());
    metadata.read(reader, reader.size());
  }
  return metadata.entries;
}

test("two consecutively decoded member records share one metadata Map only if their metadata is identical and contains no byte values", () => {
  const values = { a: "1", b: "2" };
  expect(received(values)).toBe(received(values));
  expect(received(values)).not.toBe(received(values, 2));
  for (const other of [{ a: "1" }, { b: "2", a: "1" }, { a: "1", b: "3" }, { ...values, c: "" }])
    expect(received(values)).not.toBe(received(other));
  expect(received({ a: Uint8Array.of(1) })).not.toBe(received({ a: Uint8Array.of(1) }));
});
