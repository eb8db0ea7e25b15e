import { expect, it } from "vitest";
import { decodeClaim, encodeClaim } from "./shard-entries.js";

it("carries a fault in any script", () => {
  const claim = { state: "failed", id: 7, fault: "größer als 限度 🚫" };
  expect(decodeClaim(encodeClaim(claim))).toEqual(claim);
});

it("ignores an entry of arbitrary bytes", () => {
  expect(decodeClaim(new Uint8Array(250_000).fill(200))).toBeUndefined();
});
