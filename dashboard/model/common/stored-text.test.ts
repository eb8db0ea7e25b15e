import { create, fromJson, type JsonValue } from "@bufbuild/protobuf";
import { ValueSchema as JsonSchema } from "@bufbuild/protobuf/wkt";
import { expect, test } from "vitest";
import { ValueSchema } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { VALUE_CHARACTERS } from "./limits.js";
import { escapeInvisible, shownValue } from "./stored-text.js";

const json = (value: JsonValue) =>
  create(ValueSchema, { kind: { case: "json", value: fromJson(JsonSchema, value) } });
const data = (value: Uint8Array<ArrayBuffer>) =>
  create(ValueSchema, { kind: { case: "data", value } });

test("the dashboard escapes control characters and direction marks in a store's keys and values, and keeps other text", () => {
  expect(escapeInvisible("a\n\u001b\u202e\u061c<é😀>")).toBe("a\\u000a\\u001b\\u202e\\u061c<é😀>");
});

test.each([
  [json(7), "JSON", "7"],
  [json(null), "JSON", "null"],
  [json({ a: "\u202e" }), "JSON", '{\n  "a": "\\u202e"\n}'],
  [data(new TextEncoder().encode("é\nb")), "bytes, as UTF-8", "é\nb"],
  [data(Uint8Array.of(255, 65)), "bytes, in hexadecimal", "ff 41"],
  [data(Uint8Array.of(0, 1)), "bytes, in hexadecimal", "00 01"],
])(
  "the dashboard shows a stored value as JSON, UTF-8 text or hexadecimal, depending on its content: case %#",
  (value, format, text) => {
    expect(shownValue(value)).toEqual({ format, text, isCut: false });
  },
);

test("the dashboard truncates a large stored value, and marks it as truncated", () => {
  for (const value of [json("x".repeat(100_000)), data(new Uint8Array(100_000))]) {
    const { text, isCut } = shownValue(value);
    expect([text.length, isCut]).toEqual([VALUE_CHARACTERS, true]);
  }
});
