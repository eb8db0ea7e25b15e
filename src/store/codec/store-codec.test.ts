import { expect, test } from "vitest";
import { ByteReader } from "../../base/protobuf/byte-reader.js";
import { readStoreFrame } from "./store-codec.js";

test("a signal without a text is rejected", () => {
  const kindOnly = Uint8Array.of(0x08, 21);
  expect(() => readStoreFrame(new ByteReader(kindOnly), kindOnly.length)).toThrow("has no text");
});
