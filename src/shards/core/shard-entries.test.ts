import { expect, it } from "vitest";
import { decodeClaim, encodeClaim } from "./shard-entries.js";

it("a shard claim with a non-ASCII error message is unchanged after encoding and decoding", () => {
  const claim = { state: "failed", id: 7, fault: "größer als 限度 🚫" };
  expect(decodeClaim(encodeClaim(claim))).toEqual(claim);
});

it("decodeClaim returns undefined for a large malformed shard claim", () => {
  expect(decodeClaim(new Uint8Array(250_000).fill(200))).toBeUndefined();
});
