// Tests the validation of a peer's info (name and metadata): which values are accepted, copied and rejected.

import { describe, expect, test } from "vitest";
import { DEFAULT_LIMITS, type Limits } from "../../base/core/limits.js";
import type { PeerInfo } from "../../base/core/members/record.js";
import { changedInfo, checkInfo, type InfoChange } from "./info-validation.js";

const HALF_A_PAIR = "\ud800";

function check(info: unknown, limits: Partial<Limits> = {}): PeerInfo {
  return checkInfo(info as PeerInfo, { ...DEFAULT_LIMITS, ...limits });
}

function expectRefused(info: unknown, message: string, limits: Partial<Limits> = {}): void {
  expect(() => check(info, limits)).toThrow(
    expect.objectContaining({
      code: "INVALID_INFO",
      message: expect.stringContaining(message),
    }),
  );
}

test("validating a peer's info returns a copy without unknown fields", () => {
  expect(check({ name: "mine", password: "secret" })).toEqual({ name: "mine" });
  expect(check({ name: "mine", metadata: undefined })).toEqual({ name: "mine" });
});

test.each([undefined, null, {}, { name: 5 }, { metadata: {} }])(
  "validation rejects the peer info %j, which has no string name",
  (info) => {
    expectRefused(info, "info.name");
  },
);

test("an update of a peer's info with an unknown field is rejected, with advice to move the field into the metadata", () => {
  const change = { zone: "a" } as InfoChange;
  expect(() => changedInfo({ name: "mine" }, change)).toThrow('{ metadata: { "zone": "..." } }');
});

test("the length limit of a peer's name counts UTF-8 bytes", () => {
  const limits = { maxNameBytes: 4 };
  expect(check({ name: "é".repeat(2) }, limits)).toEqual({ name: "éé" });
  expectRefused({ name: "é".repeat(3) }, "6 bytes", limits);
});

test("a peer name with a lone surrogate is refused", () => {
  expectRefused({ name: HALF_A_PAIR }, "info.name");
});

describe("a peer's metadata", () => {
  test("a peer's metadata accepts strings and byte arrays as values", () => {
    const metadata = { role: "db", zone: "", "key with spaces": "é😀", id: Uint8Array.of(0, 255) };
    expect(check({ name: "", metadata })).toEqual({ name: "", metadata });
  });

  test("a peer's metadata may be empty", () => {
    expect(check({ name: "", metadata: {} })).toEqual({ name: "", metadata: {} });
  });

  test("validation copies a peer's metadata, including byte arrays, so that later changes by the caller do not affect it", () => {
    const bytes = Uint8Array.of(1, 2, 3);
    const metadata: Record<string, string | Uint8Array> = { role: "db", bytes };
    const { metadata: copied } = check({ name: "", metadata });
    bytes[0] = 9;
    metadata["role"] = "web";
    metadata["more"] = "more";
    expect(copied).toEqual({ role: "db", bytes: Uint8Array.of(1, 2, 3) });
  });

  test("a metadata value that is a subarray is copied without the rest of its underlying buffer", () => {
    const part = Buffer.from("0123456789").subarray(2, 5);
    const { metadata } = check({ name: "", metadata: { part } });
    expect(metadata?.["part"]).toEqual(Uint8Array.from(Buffer.from("234")));
  });

  test.each([null, 5, "text", ["a"]])(
    "a peer's metadata cannot be %j, because it must be an object",
    (metadata) => {
      expectRefused({ name: "", metadata }, "info.metadata must be an object");
    },
  );

  test.each([5, null, undefined, true, {}, [1]])(
    "a metadata key cannot have the value %j",
    (value) => {
      expectRefused({ name: "", metadata: { key: value } }, "info.metadata.key");
    },
  );

  test("a metadata key or value cannot contain a lone surrogate", () => {
    expectRefused({ name: "", metadata: { key: HALF_A_PAIR } }, "info.metadata.key");
    expectRefused({ name: "", metadata: { [HALF_A_PAIR]: "" } }, "keys are well-formed");
  });

  test("metadata keys that are empty or longer than maxMetadataKeyBytes are rejected", () => {
    const limits = { maxMetadataKeyBytes: 4 };
    expect(check({ name: "", metadata: { éé: "" } }, limits).metadata).toEqual({ éé: "" });
    expectRefused({ name: "", metadata: { ééé: "" } }, "1 to 4 bytes", limits);
    expectRefused({ name: "", metadata: { "": "" } }, "1 to 4 bytes", limits);
  });

  test("metadata with more keys than maxMetadataKeys is rejected", () => {
    const limits = { maxMetadataKeys: 2 };
    expect(check({ name: "", metadata: { a: "", b: "" } }, limits).metadata).toEqual({
      a: "",
      b: "",
    });
    expectRefused({ name: "", metadata: { a: "", b: "", c: "" } }, "3 keys", limits);
  });

  test("metadata whose keys and values together exceed maxMetadataBytes is rejected", () => {
    const limits = { maxMetadataBytes: 10 };
    const metadata = { ab: "éé", cd: Uint8Array.of(1, 2) };
    expect(check({ name: "", metadata }, limits).metadata).toEqual(metadata);
    expectRefused({ name: "", metadata: { ...metadata, e: "" } }, "takes 11 bytes", limits);
  });
});
