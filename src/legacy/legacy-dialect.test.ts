// Tests round trips of legacy records, and malformed input: each bad record is dropped with a rejection reason, and
// nothing throws.

import { create, toBinary } from "@bufbuild/protobuf";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { GossipService, type PeerData, PeerDataSchema } from "../../test/gen/gossip_pb.js";
import { DEFAULT_LIMITS } from "../base/core/limits.js";
import { parseAddress } from "../base/core/members/address.js";
import type { PeerRecord } from "../base/core/members/record.js";
import { type Rejection, RejectionCounter, type RejectionReason } from "../base/core/rejection.js";
import { utf8Length } from "../base/protobuf/utf8.js";
import {
  decodeRecord,
  EMPTY_MESSAGE,
  encodeRecord,
  PING_METHOD,
  SHARE_DATA_METHOD,
} from "./legacy-dialect.js";

const ADDRESS = "10.0.0.1:7946";
const MAX_INT32 = 2 ** 31 - 1;
const { maxNameBytes, maxAddressLength } = DEFAULT_LIMITS;

function decode(message: Uint8Array): {
  record: PeerRecord | undefined;
  rejections: readonly Rejection[];
} {
  const rejections = new RejectionCounter();
  const record = decodeRecord(message, DEFAULT_LIMITS, rejections);
  return { record, rejections: rejections.take() };
}

/** Encodes valid protobuf with arbitrary field values. */
function message(fields: Partial<Omit<PeerData, "$typeName" | "$unknown">>): Uint8Array {
  return toBinary(PeerDataSchema, create(PeerDataSchema, { addr: ADDRESS, ...fields }));
}

function hex(text: string): Uint8Array {
  return Uint8Array.from(Buffer.from(text.replaceAll(" ", ""), "hex"));
}

/** The protobuf encoding, in hexadecimal, of a record for {@link ADDRESS} with version 7 and the name "me". */
const WHOLE = "0a0d 31302e302e302e313a37393436 1007 2202 6d65";

const hosts = fc.oneof(
  fc.ipV4(),
  fc.ipV6().map((ip) => `[${ip}]`),
  fc.domain().filter((name) => parseAddress(`${name}:1`) !== undefined),
);
const records: fc.Arbitrary<PeerRecord> = fc.record({
  address: fc
    .tuple(hosts, fc.integer({ min: 1, max: 65_535 }))
    .map(([host, port]) => `${host}:${port}`),
  version: fc.oneof(fc.constantFrom(0, 1, MAX_INT32), fc.nat(MAX_INT32)),
  deleted: fc.boolean(),
  name: fc.oneof(
    fc.string({ unit: "grapheme", maxLength: 20 }),
    fc.string({ unit: "binary", maxLength: 20 }),
    fc.constantFrom("", "\0", "a".repeat(maxNameBytes), "é".repeat(maxNameBytes / 2)),
  ),
});

test("the legacy protocol's gRPC method paths match the service in gossip.proto, and its ping message is empty", () => {
  const paths = GossipService.methods.map(({ name }) => `/${GossipService.typeName}/${name}`);
  expect([PING_METHOD, SHARE_DATA_METHOD]).toEqual(paths);
  expect(EMPTY_MESSAGE.length).toBe(0);
});

describe("every record survives a round trip", () => {
  test("a legacy record survives a round trip when it is decoded from the middle of a larger buffer", async () => {
    await fc.assert(
      fc.property(records, fc.uint8Array(), fc.uint8Array(), (record, before, after) => {
        const bytes = encodeRecord(record);
        const buffer = Buffer.concat([before, bytes, after]);
        const part = buffer.subarray(before.length, before.length + bytes.length);
        expect(decode(part)).toEqual({ record, rejections: [] });
      }),
    );
  });

  test("the legacy record decoder accepts reordered and repeated fields, and uses the last occurrence of a field", () => {
    const reversed = hex("2202 6d65 1800 1007 0a0d 31302e302e302e313a37393436");
    const twice = hex(`2201 78 1003 1801 ${WHOLE} 1800`);
    const record = { address: ADDRESS, version: 7, deleted: false, name: "me" };
    expect(decode(hex(WHOLE))).toEqual({ record, rejections: [] });
    expect(decode(reversed)).toEqual({ record, rejections: [] });
    expect(decode(twice)).toEqual({ record, rejections: [] });
  });
});

describe("an unknown field is passed on unchanged", () => {
  test.each([
    [
      "an unknown string field in a legacy record is preserved when the record is re-encoded",
      "2a03 616263",
    ],
    [
      "an unknown varint field in a legacy record is preserved when the record is re-encoded",
      "2801",
    ],
    [
      "an unknown fixed 32-bit field in a legacy record is preserved when the record is re-encoded",
      "2d 01020304",
    ],
    [
      "an unknown fixed 64-bit field in a legacy record is preserved when the record is re-encoded",
      "29 0102030405060708",
    ],
    [
      "an unknown group field in a legacy record is preserved when the record is re-encoded",
      "2b 0801 2c",
    ],
    [
      "re-encoding a legacy record preserves an unknown field with a very high field number",
      "f2ffffff0f 01 00",
    ],
    [
      "an unknown empty length-delimited field in a legacy record is preserved when the record is re-encoded",
      "2a00",
    ],
    // Protobuf treats a known field number with another wire type as an unknown field.
    [
      "the legacy record decoder preserves an address field that has the wrong wire type (varint) as an unknown field",
      "0801",
    ],
    [
      "the legacy record decoder preserves a version field that has the wrong wire type (string) as an unknown field",
      "1201 09",
    ],
    [
      'the legacy record decoder preserves a "deleted" flag that has the wrong wire type (fixed 32-bit) as an unknown field',
      "1d 01000000",
    ],
    [
      "the legacy record decoder preserves a name field that has the wrong wire type (varint) as an unknown field",
      "2001",
    ],
  ])("%s", (_, unknown) => {
    const { record, rejections } = decode(hex(WHOLE + unknown));
    expect(rejections).toEqual([]);
    expect(record).toMatchObject({ address: ADDRESS, version: 7, deleted: false, name: "me" });
    if (record !== undefined) expect(encodeRecord(record)).toEqual(hex(WHOLE + unknown));
  });

  test("the legacy record decoder drops an oversized unknown field, reports metadata-too-large, and keeps the rest of the record", () => {
    const field = [...hex("2a 8120"), ...new Uint8Array(4_097)];
    const { record, rejections } = decode(Uint8Array.from([...hex(WHOLE), ...field]));
    expect(rejections).toMatchObject([{ reason: "metadata-too-large" }]);
    expect(record).toEqual({ address: ADDRESS, version: 7, deleted: false, name: "me" });
  });
});

describe("an invalid record is dropped, with a rejection reason", () => {
  const long = "a".repeat(maxAddressLength);
  const bad: readonly (readonly [RejectionReason, string, Uint8Array, string])[] = [
    ["address-empty", "no fields", EMPTY_MESSAGE, ""],
    ["address-empty", "no address", message({ addr: "", version: 3, name: "me" }), ""],
    ["address-malformed", "an address without a port", message({ addr: "10.0.0.1" }), "10.0.0.1"],
    ["address-malformed", "port 0", message({ addr: "10.0.0.1:0" }), "10.0.0.1:0"],
    [
      "address-malformed",
      "an address that is not host:port",
      message({ addr: "hello world" }),
      "hello world",
    ],
    ["address-malformed", "HTML in its address", message({ addr: "<b>:1" }), "<b>:1"],
    [
      "address-malformed",
      "a malformed address of the maximum length",
      message({ addr: long }),
      long.slice(0, 80),
    ],
    [
      "address-too-long",
      "an address one character too long",
      message({ addr: `${long}a` }),
      long.slice(0, 80),
    ],
    [
      "address-too-long",
      "an address of 1 MiB",
      message({ addr: "a".repeat(2 ** 20) }),
      "a".repeat(80),
    ],
    ["version-negative", "version -1", message({ version: -1 }), ADDRESS],
    [
      "version-negative",
      "the int32 minimum as its version",
      message({ version: -(2 ** 31) }),
      ADDRESS,
    ],
    // 2^31 does not fit into an int32: its bits are those of a negative number.
    ["version-negative", "version 2^31", hex(`${WHOLE} 10 8080808008`), ADDRESS],
    [
      "name-too-long",
      "a name one byte too long",
      message({ name: "a".repeat(maxNameBytes + 1) }),
      ADDRESS,
    ],
    [
      "name-too-long",
      "a multi-byte name over the byte limit",
      message({ name: "é".repeat(maxNameBytes / 2 + 1) }),
      ADDRESS,
    ],
    ["name-too-long", "a name of 1 MiB", message({ name: "a".repeat(2 ** 20) }), ADDRESS],
  ];

  test.each(bad)(
    "a legacy record is dropped with the rejection reason %s if it has %s",
    (reason, _, bytes, example) => {
      expect(decode(bytes)).toEqual({
        record: undefined,
        rejections: [{ reason, count: 1, example }],
      });
    },
  );

  test("the legacy record decoder accepts the longest valid name, the highest valid version and an address with a 253-character host name", () => {
    const name = "a".repeat(maxNameBytes);
    expect(decode(message({ name })).record?.name).toBe(name);
    expect(decode(message({ version: MAX_INT32 })).record?.version).toBe(MAX_INT32);
    const address = `${`${"a".repeat(63)}.`.repeat(3)}${"b".repeat(61)}:65535`;
    expect(decode(message({ addr: address })).record?.address).toBe(address);
  });
});

describe("invalid protobuf is dropped", () => {
  test.each([
    ["a legacy record is rejected as undecodable if it has an unterminated tag", "ff"],
    ["a legacy record is rejected as undecodable if a tag has field number 0", "00"],
    ["a legacy record is rejected as undecodable if a field has an invalid wire type", "0f"],
    [
      "a legacy record is rejected as undecodable if a field's length exceeds the message",
      "0a ff 61",
    ],
    [
      "a legacy record is rejected as undecodable if a field declares a length of 4 GiB",
      "0a ffffffff0f 61",
    ],
    [
      "a legacy record is rejected as undecodable if it has an unterminated varint",
      "10 ffffffffffffffffffffff",
    ],
    ["a legacy record is rejected as undecodable if a fixed-width number is truncated", "2d 0102"],
    ["a legacy record is rejected as undecodable if it has an unterminated group", "2b 0801"],
    [
      "a legacy record is rejected as undecodable if it has an end-group tag without a start-group tag",
      "2c",
    ],
    [
      "a legacy record is rejected as undecodable if it has protobuf groups nested 10,000 deep",
      "2b".repeat(10_000),
    ],
    ["a legacy record is rejected as undecodable if its address is not valid UTF-8", "0a03 ff3a31"],
    [
      "a legacy record is rejected as undecodable if its name is not valid UTF-8",
      "0a0d 31302e302e302e313a37393436 2202 c328",
    ],
    [
      "a legacy record is rejected as undecodable if its name contains a lone surrogate",
      "0a0d 31302e302e302e313a37393436 2203 eda080",
    ],
    [
      "an HTTP/1.1 request in place of a legacy record is rejected as undecodable",
      "474554202f20485454502f312e310d0a0d0a",
    ],
  ])("%s", (_, bytes) => {
    const { record, rejections } = decode(hex(bytes));
    expect(record).toBeUndefined();
    expect(rejections).toEqual([{ reason: "undecodable", count: 1, example: expect.any(String) }]);
  });

  test("decoding arbitrary bytes as a legacy record never throws, and never yields a record with a field out of range", async () => {
    const almost = fc.tuple(records, fc.nat(), fc.nat({ max: 255 })).map(([record, at, byte]) => {
      const bytes = encodeRecord(record);
      bytes[at % bytes.length] = byte;
      return bytes;
    });
    const cut = fc
      .tuple(records, fc.nat())
      .map(([record, length]) => encodeRecord(record).subarray(0, length % 30));
    await fc.assert(
      fc.property(fc.oneof(fc.uint8Array({ maxLength: 40 }), almost, cut), (bytes) => {
        const { record, rejections } = decode(bytes);
        // Ignore `metadata-too-large` rejections. For those, the decoder drops only the oversized unknown fields, and
        // keeps the record.
        const fatal = rejections.filter(({ reason }) => reason !== "metadata-too-large");
        expect(fatal.length).toBe(record === undefined ? 1 : 0);
        if (record === undefined) return;
        expect(parseAddress(record.address)).toBeDefined();
        expect(record.version).toBeGreaterThanOrEqual(0);
        expect(record.version).toBeLessThanOrEqual(MAX_INT32);
        expect(utf8Length(record.name)).toBeLessThanOrEqual(maxNameBytes);
        expect(record.name.isWellFormed()).toBe(true);
        expect(decode(encodeRecord(record)).record).toEqual(record);
      }),
      { numRuns: 2_000 },
    );
  });
});
