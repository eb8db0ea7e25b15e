import { expect, it } from "vitest";
import { decodeClaim, encodeClaim } from "./shard-entries.js";

it("a claim with a non-ASCII fault text survives a round trip", () => {
  const claim = { state: "failed", id: 7, fault: "größer als 限度 🚫" };
  expect(decodeClaim(encodeClaim(claim))).toEqual(claim);
});

it("a claim made of arbitrary bytes decodes to undefined", () => {
  expect(decodeClaim(new Uint8Array(250_000).fill(200))).toBeUndefined();
});
