import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { decodeMessages, encodeMessage, keyOf, patternOf, textsOf } from "./channel-messages.js";

test("decodeMessages decodes a batch of pub/sub messages, and stops at the first truncated message", () => {
  const given = [
    ["é", "ü"],
    [Buffer.from("b"), Uint8Array.of(65)],
    [1, 0],
    ["", null],
  ];
  const texts = [
    ["é", "ü"],
    ["b", "A"],
    ["1", "0"],
    ["", ""],
  ];
  const parcel = Buffer.concat(given.map((each) => encodeMessage(...each).bytes));
  const textsWithout = (bytes) =>
    decodeMessages(parcel.subarray(0, parcel.length - bytes)).map(textsOf);
  expect([0, 1, 9].map(textsWithout)).toEqual([texts, texts.slice(0, 3), texts.slice(0, 2)]);
});

test("keyOf returns a channel name of up to 100 bytes unchanged, and hashes a longer name", () => {
  const hash = createHash("sha256").update(Buffer.alloc(101, 255)).digest("base64");
  expect(keyOf("ÿ".repeat(100))).toBe("ÿ".repeat(100));
  expect(keyOf("ÿ".repeat(101))).toBe(`…${hash}`);
});

test("pub/sub rejects a pattern above 4,096 bytes and a message above 32 MiB", () => {
  expect(patternOf("é".repeat(2_048))).toHaveLength(4_096);
  expect(() => patternOf("x".repeat(4_097))).toThrow(
    expect.objectContaining({
      code: "INVALID_VALUE",
      message: expect.stringContaining("pattern has 4097"),
    }),
  );
  expect(() => encodeMessage("", Buffer.allocUnsafe(2 ** 25 + 1))).toThrow("the message has");
});
