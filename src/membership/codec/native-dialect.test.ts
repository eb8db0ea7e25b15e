// Tests that malformed frames and records are dropped with a rejection reason, and that nothing throws. Also tests
// compression and the cache of decoded records.

import { deflateRawSync } from "node:zlib";
import { create, fromBinary, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import { describe, expect, test } from "vitest";
import {
  FrameSchema,
  type MemberRecord_Status,
  MemberRecordSchema,
  RecordsSchema,
} from "../../../test/gen/gossip/v1/gossip_pb.js";
import { DEFAULT_LIMITS, type Limits } from "../../base/core/limits.js";
import {
  type Rejection,
  RejectionCounter,
  type RejectionReason,
} from "../../base/core/rejection.js";
import type { Frame } from "../core/links/frames.js";
import type { MemberRecord, SentRecord } from "../core/table/member-record.js";
import { NativeCodec } from "./native-dialect.js";

type TheirRecord = Exclude<MessageInitShape<typeof MemberRecordSchema>, { $typeName: string }>;
type TheirKind = NonNullable<MessageInitShape<typeof FrameSchema>["kind"]>;

/**
 * One test case of invalid input: the expected rejection reason, a description, the input, and the expected `example`
 * text of the rejection.
 */
type BadInput<Input> = readonly [RejectionReason, string, Input, string?];

const ADDRESS = "10.0.3.17:7946";
const { maxMetadataBytes, maxMetadataKeyBytes, maxMetadataKeys, maxVersion } = DEFAULT_LIMITS;

function decodeWith(codec: NativeCodec, message: Uint8Array) {
  const rejections = new RejectionCounter();
  return { frame: codec.decode(message, rejections), rejections: rejections.take() };
}

function decode(message: Uint8Array, limits: Partial<Limits> = {}) {
  return decodeWith(new NativeCodec({ ...DEFAULT_LIMITS, ...limits }), message);
}

/** Encodes valid protobuf with arbitrary field values. */
function message(kind: TheirKind): Uint8Array {
  return toBinary(FrameSchema, create(FrameSchema, { kind }));
}

function rumors(...records: TheirRecord[]): Uint8Array {
  const sent = records.map((record) => create(MemberRecordSchema, { ...GOOD, ...record }));
  return message({ case: "rumors", value: { records: sent } });
}

function hex(text: string): Uint8Array {
  return Uint8Array.from(Buffer.from(text.replaceAll(" ", ""), "hex"));
}

function rejected(reason: RejectionReason, example: unknown = ADDRESS, count = 1): Rejection[] {
  return [{ reason, count, example: example as string }];
}

/** The record of {@link ADDRESS} at version 7. */
const GOOD: TheirRecord = { address: ADDRESS, generation: 5n, version: 7, status: 1, name: "me" };
const RECORD: SentRecord = {
  address: ADDRESS,
  generation: 5,
  incarnation: 0,
  version: 7,
  status: "live",
  name: "me",
  metadata: new Map(),
  expiresAt: 0,
  sinceVersion: 0,
  deletedKeys: [],
};

/** Builds a record with any status number, including numbers that the proto file does not define. */
function status(number: number): TheirRecord {
  return { status: number as MemberRecord_Status };
}

function entry(key: string, text: string, version = 0) {
  return { key, value: { case: "text" as const, value: text }, version };
}

function deletedEntry(key: string) {
  return { key, value: { case: "deleted" as const, value: true } };
}

function manyKeys(count: number) {
  return Array.from({ length: count }, (_, index) => entry(`key-${index}`, ""));
}

function recordsOf(message: Uint8Array, limits: Partial<Limits> = {}): readonly MemberRecord[] {
  const { frame, rejections } = decode(message, limits);
  expect(rejections).toEqual([]);
  return frame !== undefined && "records" in frame ? frame.records : [];
}

describe("an invalid record is dropped with a rejection reason, and the rest of its frame is kept", () => {
  const long = "a".repeat(DEFAULT_LIMITS.maxAddressLength + 1);
  const bad: readonly BadInput<TheirRecord>[] = [
    ["address-empty", "no address", { address: "" }, ""],
    ["address-malformed", "port 0", { address: "10.0.0.1:0" }, "10.0.0.1:0"],
    ["address-too-long", "an address one character too long", { address: long }, long.slice(0, 80)],
    ["generation-out-of-range", "generation 2^53", { generation: 2n ** 53n }],
    ["generation-out-of-range", "generation 2^64 - 1", { generation: 2n ** 64n - 1n }],
    ["version-out-of-range", "a version above the maximum", { version: maxVersion + 1 }],
    ["version-out-of-range", "an incarnation above the maximum", { incarnation: maxVersion + 1 }],
    ["version-out-of-range", "a sinceVersion above its version", { sinceVersion: 8 }],
    ["version-out-of-range", "a key newer than its version", { metadata: [entry("a", "b", 8)] }],
    ["status-unknown", "no status", status(0)],
    ["status-unknown", "a status from a later release", status(5)],
    ["status-unknown", "a negative status", status(-1)],
    ["name-too-long", "a name one byte too long", { name: "a".repeat(1_025) }],
    ["name-too-long", "a multi-byte name over the byte limit", { name: "é".repeat(513) }],
    ["key-malformed", "an empty metadata key", { metadata: [entry("", "b")] }],
    ["key-malformed", "a metadata key of 257 bytes", { metadata: [entry("a".repeat(257), "b")] }],
    [
      "key-malformed",
      "a multi-byte key over the byte limit",
      { metadata: [entry("é".repeat(129), "b")] },
    ],
    ["key-malformed", "a duplicate metadata key", { metadata: [entry("a", "b"), entry("a", "c")] }],
    [
      "key-malformed",
      "a key that is both set and deleted",
      { sinceVersion: 1, metadata: [entry("a", "b"), deletedEntry("a")] },
    ],
    ["key-malformed", "a deleted key but no sinceVersion", { metadata: [deletedEntry("a")] }],
    ["too-many-keys", "one metadata key too many", { metadata: manyKeys(maxMetadataKeys + 1) }],
    [
      "too-many-keys",
      "one deleted key too many",
      {
        sinceVersion: 1,
        metadata: manyKeys(maxMetadataKeys + 1).map(({ key }) => deletedEntry(key)),
      },
    ],
    [
      "metadata-too-large",
      "metadata one byte too large",
      { metadata: [entry("a", "b".repeat(maxMetadataBytes))] },
    ],
    [
      "metadata-too-large",
      "values that together exceed the limit",
      { metadata: manyKeys(65).map(({ key }) => entry(key, "b".repeat(1_020))) },
    ],
  ];

  const each = bad.map(([reason, what, fields, example]) => {
    return { reason, what, fields, example };
  });
  test.each(each)(
    "a member record with $what is rejected with the reason $reason, and the other records in its frame are kept",
    ({ reason, fields, example = ADDRESS }) => {
      expect(decode(rumors({ name: "before" }, fields, { name: "after" }))).toEqual({
        frame: {
          type: "rumors",
          records: [
            { ...RECORD, name: "before" },
            { ...RECORD, name: "after" },
          ],
          first: false,
          unconfirmed: false,
        },
        rejections: rejected(reason, example),
      });
    },
  );

  test("a member record whose generation, version, name or metadata is exactly at its limit is accepted", () => {
    const [generation] = recordsOf(rumors({ generation: 2n ** 53n - 1n }));
    expect(generation?.generation).toBe(Number.MAX_SAFE_INTEGER);
    const [versions] = recordsOf(rumors({ version: maxVersion, incarnation: maxVersion }));
    expect([versions?.version, versions?.incarnation]).toEqual([maxVersion, maxVersion]);
    const [keys] = recordsOf(rumors({ metadata: manyKeys(maxMetadataKeys) }));
    expect(keys?.metadata.size).toBe(maxMetadataKeys);
    const key = "k".repeat(maxMetadataKeyBytes);
    const value = "é".repeat((maxMetadataBytes - maxMetadataKeyBytes) / 2);
    const [large] = recordsOf(rumors({ metadata: [entry(key, value)] }));
    expect(large?.metadata).toEqual(new Map([[key, { value, version: 0 }]]));
    const [name] = recordsOf(rumors({ name: "é".repeat(512) }));
    expect(name?.name.length).toBe(512);
  });

  test("a member record with a metadata key that is not valid UTF-8 is rejected as key-malformed", () => {
    const good = "0a0e 31302e302e332e31373a37393436 1005 2007 2801";
    const { frame, rejections } = decode(hex(`421f 0a1d ${good} 3a05 0a01ff 1200`));
    expect(frame).toEqual({ type: "rumors", records: [], first: false, unconfirmed: false });
    expect(rejections).toEqual(rejected("key-malformed"));
  });

  test("a member record that is not valid protobuf is rejected as undecodable, and its frame is still decoded", () => {
    const { frame, rejections } = decode(hex("4209 0a07 0a05 ff3a313a32"));
    expect(frame).toEqual({ type: "rumors", records: [], first: false, unconfirmed: false });
    expect(rejections).toEqual(rejected("undecodable", expect.any(String)));
    // The name's length overruns the record, and extends into the frame's next field.
    expect(decode(hex("4207 0a03 3203 61 1001")).rejections).toEqual(
      rejected("undecodable", expect.any(String)),
    );
  });

  test("a partial member record (a delta) is rejected as record-partial in a frame that must contain complete records", () => {
    const records = [GOOD, { ...GOOD, sinceVersion: 3 }];
    const { frame, rejections } = decode(message({ case: "records", value: { records } }));
    expect(frame).toEqual({ type: "records", seq: 0, records: [RECORD], last: false });
    expect(rejections).toEqual(rejected("record-partial"));
  });

  test("the frame decoder rejects member records beyond maxRecordsPerFrame, and counts malformed records towards that limit", () => {
    const bytes = rumors({ address: "" }, {}, {}, {});
    expect(decode(bytes, { maxRecordsPerFrame: 2 })).toEqual({
      frame: { type: "rumors", records: [RECORD], first: false, unconfirmed: false },
      rejections: [...rejected("address-empty", ""), ...rejected("too-many-records", "", 2)],
    });
  });

  test("a metadata entry with an unknown value type is skipped, and the rest of its member record is kept", () => {
    const [record] = recordsOf(rumors({ metadata: [{ key: "a" }, entry("b", "")] }));
    expect(record?.metadata).toEqual(new Map([["b", { value: "", version: 0 }]]));
  });
});

describe("an invalid frame is dropped with a rejection reason", () => {
  const bad: readonly BadInput<Uint8Array>[] = [
    ["frame-unknown", "no bytes", hex("")],
    ["frame-unknown", "a type from a later release", hex("fa0702 0801")],
    ["frame-unknown", "an unknown kind of comparison", hex("1a02 1004")],
    ["frame-unknown", "an unknown indirect-probe result", hex("5202 1004")],
    [
      "frame-unknown",
      "an unset indirect-probe result",
      message({ case: "indirectResult", value: {} }),
    ],
    ["address-empty", "a hello without an address", message({ case: "hello", value: {} }), ""],
    [
      "address-malformed",
      "an indirect probe of a bad address",
      message({ case: "indirectProbe", value: { address: "me" } }),
      "me",
    ],
    [
      "generation-out-of-range",
      "a hello of generation 2^60",
      message({ case: "hello", value: { address: ADDRESS, generation: 2n ** 60n } }),
      ADDRESS,
    ],
    ["undecodable", "an unterminated tag", hex("ff")],
    ["undecodable", "field number 0", hex("0001")],
    ["undecodable", "a protobuf group", hex("0b0c")],
    ["undecodable", "a length that exceeds the message", hex("12ff01 08")],
    ["undecodable", "a length of 2^63 - 1 bytes", hex("12ffffffffffffffff7f 08")],
    ["undecodable", "an overlong varint", hex("120c 08ffffffffffffffffffff01")],
    ["undecodable", "an overflowing 32-bit field", hex("1206 088080808010")],
    ["undecodable", "a field that overruns its message", hex("1201 08 01")],
    ["undecodable", "text that is not valid UTF-8", hex("5a04 0a02 c328")],
    ["undecodable", "a truncated fingerprint", hex("120c 120a 0a08 0102030405060708")],
    ["undecodable", "a fingerprint without lanes", hex("1204 1202 1001")],
    ["undecodable", "a truncated reconciliation symbol", hex("2a0a 1a08 0102030405060708")],
    ["undecodable", "a truncated record hash", hex("3206 1204 01020304")],
    ["undecodable", "an HTTP request as its bytes", hex("474554202f20485454502f312e310d0a")],
    ["undecodable", "invalid compressed data", hex("3a06 1a04 ffffffff")],
  ];

  const each = bad.map(([reason, what, bytes, example]) => ({ reason, what, bytes, example }));
  test.each(each)(
    "a frame with $what is dropped with the rejection reason $reason",
    ({ reason, bytes, example }) => {
      const { frame, rejections } = decode(bytes);
      expect(frame).toBeUndefined();
      expect(rejections).toEqual(rejected(reason, example ?? expect.any(String)));
    },
  );

  test('decoding a "busy" probe answer drops malformed addresses and addresses beyond maxRecordsPerFrame, but keeps the frame', () => {
    const addresses = [ADDRESS, "me", "b:1", "c:1"];
    const bytes = message({ case: "probeAnswer", value: { comparison: 3, seq: 9, addresses } });
    expect(decode(bytes, { maxRecordsPerFrame: 3 })).toEqual({
      frame: {
        type: "probe-answer",
        seq: 9,
        comparison: { type: "busy", addresses: [ADDRESS, "b:1"] },
      },
      rejections: [...rejected("address-malformed", "me"), ...rejected("too-many-records", "c:1")],
    });
  });

  test("the frame decoder returns only the last frame when one message contains two frames of different types", () => {
    const ask: TheirKind = { case: "indirectProbe", value: { address: ADDRESS, seq: 4 } };
    const goodbye: TheirKind = { case: "goodbye", value: { reason: "leaving" } };
    const { frame } = decode(Buffer.concat([message(ask), message(goodbye)]));
    expect(frame).toEqual({ type: "goodbye", reason: "leaving" });
  });
});

describe("a frame with a list of member records", () => {
  const list: SentRecord[] = Array.from({ length: 300 }, (_, index) => {
    return { ...RECORD, address: `10.0.3.17:${10_000 + index}`, name: `peer-${index}` };
  });
  const frame: Frame = { type: "records", seq: 3, records: list, last: true };

  test("a frame with 300 member records is compressed, and survives a round trip", () => {
    const codec = new NativeCodec(DEFAULT_LIMITS);
    const bytes = codec.encode(frame);
    const { kind } = fromBinary(FrameSchema, bytes);
    if (kind.case !== "records") throw new Error(`It is of the kind ${kind.case}.`);
    expect(kind.value.records).toEqual([]);
    expect(kind.value.deflated.length).toBeLessThan(300 * 20);
    expect(decodeWith(codec, bytes)).toEqual({ frame, rejections: [] });
  });

  test("the codec decodes member records that were encoded by protobuf-es and compressed by zlib, and ignores other fields in the compressed data", () => {
    const records = list.map(({ address, name }) => ({ ...GOOD, address, name }));
    for (const fields of [{}, { seq: 99, last: false, deflated: new Uint8Array(3) }]) {
      const whole = toBinary(RecordsSchema, create(RecordsSchema, { ...fields, records }));
      const deflated = new Uint8Array(deflateRawSync(whole, { level: 1 }));
      const bytes = message({ case: "records", value: { seq: 3, deflated, last: true } });
      expect(decode(bytes)).toEqual({ frame, rejections: [] });
    }
  });

  test("a frame of member records is sent uncompressed if it is small or incompressible", () => {
    let state = 1;
    const noise = Uint8Array.from({ length: 2_000 }, () => {
      state = Math.imul(state, 1_103_515_245) + 12_345;
      return state >>> 16;
    });
    const record = { ...RECORD, metadata: new Map([["noise", { value: noise, version: 1 }]]) };
    for (const records of [[RECORD], [record]]) {
      const codec = new NativeCodec(DEFAULT_LIMITS);
      const bytes = codec.encode({ ...frame, records });
      const { kind } = fromBinary(FrameSchema, bytes);
      expect(kind.case === "records" && kind.value.deflated.length).toBe(0);
      expect(decodeWith(codec, bytes).frame).toEqual({ ...frame, records });
    }
  });

  test("a frame of member records that decompresses to 64 MiB is rejected as inflated-too-long", () => {
    const bomb = new Uint8Array(deflateRawSync(Buffer.alloc(64 * 2 ** 20)));
    const bytes = message({ case: "records", value: { seq: 3, deflated: bomb } });
    expect(decode(bytes)).toEqual({
      frame: undefined,
      rejections: rejected("inflated-too-long", expect.any(String)),
    });
  });

  test("the codec decompresses only the last compressed field when a frame of member records has several", () => {
    const part = deflateRawSync(Buffer.alloc(64 * 2 ** 20));
    const fields = [part, part, deflateRawSync(Buffer.alloc(0))].map((deflated) => {
      return toBinary(RecordsSchema, create(RecordsSchema, { deflated: new Uint8Array(deflated) }));
    });
    const body = Buffer.concat(fields);
    const size = Buffer.from([
      (body.length & 127) | 128,
      ((body.length >> 7) & 127) | 128,
      body.length >> 14,
    ]);
    expect(decode(Buffer.concat([hex("3a"), size, body]))).toEqual({
      frame: { type: "records", seq: 0, records: [], last: false },
      rejections: [],
    });
  });
});

describe("the cache of decoded records", () => {
  test('the codec returns the same cached object for a member record, whether it arrives in a "rumors" frame or a "records" frame', () => {
    const codec = new NativeCodec(DEFAULT_LIMITS);
    const sent: Frame[] = [
      { type: "rumors", records: [RECORD], first: true, unconfirmed: false },
      {
        type: "rumors",
        records: [{ ...RECORD, version: 8 }, RECORD],
        first: false,
        unconfirmed: false,
      },
      { type: "records", seq: 1, records: [RECORD], last: true },
    ];
    const received = sent.map((frame) => {
      const decoded = decodeWith(codec, codec.encode(frame)).frame;
      return decoded !== undefined && "records" in decoded ? decoded.records.at(-1) : undefined;
    });
    expect(received[0]).toEqual(RECORD);
    expect(received[1]).toBe(received[0]);
    expect(received[2]).toBe(received[0]);
  });

  test("the codec's cache does not confuse a partial member record (a delta) with the complete record of the same version", () => {
    const codec = new NativeCodec(DEFAULT_LIMITS);
    const metadata = new Map([["a", { value: "b", version: 7 }]]);
    const change: SentRecord = { ...RECORD, metadata, sinceVersion: 6, deletedKeys: ["c"] };
    const records = [{ ...RECORD, metadata }, change, { ...change, deletedKeys: [] }];
    const bytes = codec.encode({ type: "rumors", records, first: true, unconfirmed: false });
    for (let time = 0; time < 2; time += 1) {
      expect(decodeWith(codec, bytes).frame).toEqual({
        type: "rumors",
        records,
        first: true,
        unconfirmed: false,
      });
    }
  });

  test("decoded member records stay intact when the receive buffer is overwritten and reused", () => {
    const codec = new NativeCodec(DEFAULT_LIMITS);
    const buffer = Buffer.alloc(1_024);
    const data = new Uint8Array([1, 2, 3]);
    for (let version = 1; version < 2_000; version += 1) {
      const record = { ...RECORD, version, metadata: new Map([["a", { value: data, version }]]) };
      const frame: Frame = { type: "rumors", records: [record], first: true, unconfirmed: false };
      const bytes = codec.encode(frame);
      buffer.set(bytes);
      const decoded = decodeWith(codec, buffer.subarray(0, bytes.length));
      buffer.fill(0xff);
      expect(decoded).toEqual({ frame, rejections: [] });
    }
  });

  test("an invalid member record is rejected and counted each time that it is decoded", () => {
    const codec = new NativeCodec(DEFAULT_LIMITS);
    const bytes = rumors(status(9));
    for (let time = 0; time < 3; time += 1) {
      expect(decodeWith(codec, bytes).rejections).toEqual(rejected("status-unknown"));
    }
  });
});

describe("the failure cause and declaring member in the record of a failed member", () => {
  const by = "10.0.0.2:7946";
  const FAILED = { status: 3, declaredBy: by };

  test.each([
    [1, "port-closed"],
    [2, "silent"],
    [3, "rarely-answers"],
  ])(
    "failure cause code %i in a member record decodes to %s, and re-encodes to the same bytes",
    (failureCause, cause) => {
      const bytes = rumors({ ...FAILED, failureCause });
      const { frame } = decode(bytes);
      expect(frame.records[0].failureNote).toEqual({ cause, by });
      expect(new Uint8Array(new NativeCodec(DEFAULT_LIMITS).encode(frame))).toEqual(bytes);
    },
  );

  test.each([
    ["an unknown failure cause", { ...FAILED, failureCause: 99 }, { cause: "unknown", by }],
    ['the status "failed" without a failure cause or a declaring member', { status: 3 }, undefined],
    [
      "a malformed address in its declaredBy field",
      { ...FAILED, declaredBy: "call\nthis number" },
      undefined,
    ],
    [
      'a failure cause although its status is "live"',
      { declaredBy: by, failureCause: 1 },
      undefined,
    ],
  ])("a member record is accepted if it has %s", (_, record, failureNote) => {
    const { frame, rejections } = decode(rumors(record));
    expect(frame.records.map((each) => each.failureNote)).toEqual([failureNote]);
    expect(rejections).toEqual([]);
  });
});
