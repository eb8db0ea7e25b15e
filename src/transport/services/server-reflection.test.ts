// Checks the responses of server reflection, decoded field by field.

import { expect, test } from "vitest";
import { ByteReader } from "../../base/protobuf/byte-reader.js";
import { NativeFields } from "../../base/protobuf/native-fields.js";
import { ServerReflection } from "./server-reflection.js";

/**
 * Sends the raw bytes `request` to a reflection service, and returns one text field of the response. That field has the
 * protobuf tag `inner`, and is nested in the response's field with the tag `outer`.
 */
function answered(request: readonly number[], outer: number, inner: number): string {
  const file = {
    name: "f",
    imports: [],
    services: [],
    symbols: ["S"],
    descriptor: btoa("described"),
  };
  const bytes = new ServerReflection([file]).answer(Uint8Array.from(request)) ?? new Uint8Array();
  const reader = new ByteReader(bytes);
  const end = new NativeFields(reader, bytes.length).begin(outer);
  return end === undefined ? "" : new NativeFields(reader, end).text(inner);
}

test("gRPC server reflection finds a proto file by its name, and by a symbol that the file defines", () => {
  expect(answered([0x1a, 1, "f".charCodeAt(0)], 0x22, 0x0a)).toBe("described");
  expect(answered([0x22, 1, "S".charCodeAt(0)], 0x22, 0x0a)).toBe("described");
});

test("gRPC server reflection answers a request for an extension with an error saying that the message type has no extensions", () => {
  expect(answered([0x2a, 3, 0x0a, 1, "S".charCodeAt(0)], 0x3a, 0x12)).toBe("S has no extensions");
});
