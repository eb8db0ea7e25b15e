// Pins the wire format of proto/gossip.proto byte by byte. Programs outside this package also use this format, so if a
// test here fails, restore the format rather than update the test.

import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { create, type DescMessage, fromBinary, ScalarType, toBinary } from "@bufbuild/protobuf";
import { FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import { describe, expect, test } from "vitest";
import {
  EMPTY_MESSAGE,
  encodeRecord,
  PING_METHOD,
  SHARE_DATA_METHOD,
} from "../../src/legacy/legacy-dialect.js";
import {
  file_gossip,
  GossipService,
  PeerDataSchema,
  PingMessageSchema,
  PongMessageSchema,
} from "../gen/gossip_pb.js";

/** Returns the UTF-8 bytes of a string in hexadecimal. */
function text(characters: string): string {
  return Buffer.from(characters).toString("hex");
}

function bytesOf(...parts: readonly string[]): string {
  return parts.join("").replaceAll(" ", "");
}

function hexOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("hex");
}

function fromHex(hex: string): Uint8Array {
  return Uint8Array.from(Buffer.from(hex, "hex"));
}

/** The encoded `FileDescriptorProto` of gossip.proto, which every protobuf compiler produces. */
const DESCRIPTOR = bytesOf(
  `0a0c ${text("gossip.proto")}`,
  `220d 0a0b ${text("PingMessage")}`,
  `220d 0a0b ${text("PongMessage")}`,
  `2266 0a08 ${text("PeerData")}`,
  // The descriptor of each field of PeerData encodes the field's name, its number, the label "optional", its type and
  // its JSON name.
  `1212 0a04 ${text("addr")} 1801 2001 2809 5204 ${text("addr")}`,
  `1218 0a07 ${text("version")} 1802 2001 2805 5207 ${text("version")}`,
  `1218 0a07 ${text("deleted")} 1803 2001 2808 5207 ${text("deleted")}`,
  `1212 0a04 ${text("name")} 1804 2001 2809 5204 ${text("name")}`,
  `325a 0a0d ${text("GossipService")}`,
  `1222 0a04 ${text("Ping")} 120c ${text(".PingMessage")} 1a0c ${text(".PongMessage")}`,
  // The trailing bytes 2801 and 3001 set `client_streaming` and `server_streaming` to true.
  `1225 0a09 ${text("ShareData")} 1209 ${text(".PeerData")} 1a09 ${text(".PeerData")} 2801 3001`,
  `6206 ${text("proto3")}`,
);
/**
 * A `FileDescriptorSet` that contains only the descriptor of gossip.proto. The prefix encodes that descriptor's length
 * of 248 bytes.
 */
const DESCRIPTOR_SET = bytesOf("0af801", DESCRIPTOR);

/** Compiles only proto/gossip.proto, without network access, and returns the descriptor set in hexadecimal. */
function compile(): string {
  const root = fileURLToPath(new URL("../../", import.meta.url));
  const buf = fileURLToPath(new URL("../../node_modules/@bufbuild/buf/bin/buf", import.meta.url));
  const options = ["--as-file-descriptor-set", "--exclude-source-info", "--output", "-#format=bin"];
  const run = spawnSync(
    process.execPath,
    [buf, "build", "proto", "--path", "proto/gossip.proto", ...options],
    { cwd: root },
  );
  if (run.status !== 0) throw new Error(`buf build failed: ${run.stderr}`, { cause: run.error });
  return hexOf(run.stdout);
}

function fieldsOf(message: DescMessage): unknown[] {
  return message.fields.map((field) => [
    field.number,
    field.name,
    field.fieldKind === "scalar" ? ScalarType[field.scalar] : field.fieldKind,
    field.oneof === undefined ? "alone" : "in a oneof",
  ]);
}

test("proto/gossip.proto compiles to exactly the descriptor bytes that the test hard-codes", () => {
  expect(compile()).toBe(DESCRIPTOR_SET);
});

describe("the code generated from gossip.proto", () => {
  test("the code generated from gossip.proto embeds exactly the descriptor bytes that the test hard-codes", () => {
    expect(hexOf(toBinary(FileDescriptorProtoSchema, file_gossip.proto))).toBe(DESCRIPTOR);
  });

  test("the code generated from gossip.proto defines only the messages PingMessage, PongMessage and PeerData, with unchanged field numbers and types", () => {
    expect(file_gossip.proto.package).toBe("");
    expect(file_gossip.messages.map((message) => message.typeName)).toEqual([
      "PingMessage",
      "PongMessage",
      "PeerData",
    ]);
    expect(file_gossip.enums).toEqual([]);
    expect(file_gossip.extensions).toEqual([]);
    expect(fieldsOf(PingMessageSchema)).toEqual([]);
    expect(fieldsOf(PongMessageSchema)).toEqual([]);
    expect(fieldsOf(PeerDataSchema)).toEqual([
      [1, "addr", "STRING", "alone"],
      [2, "version", "INT32", "alone"],
      [3, "deleted", "BOOL", "alone"],
      [4, "name", "STRING", "alone"],
    ]);
  });

  test("the code generated from gossip.proto defines only GossipService, with a unary Ping and a bidirectional streaming ShareData", () => {
    expect(file_gossip.services.map((service) => service.typeName)).toEqual(["GossipService"]);
    const methods = GossipService.methods.map(({ name, methodKind, input, output }) => {
      return [name, methodKind, input.typeName, output.typeName];
    });
    expect(methods).toEqual([
      ["Ping", "unary", "PingMessage", "PongMessage"],
      ["ShareData", "bidi_streaming", "PeerData", "PeerData"],
    ]);
  });

  test("the legacy protocol uses the gRPC paths /GossipService/Ping and /GossipService/ShareData", () => {
    expect(PING_METHOD).toBe("/GossipService/Ping");
    expect(SHARE_DATA_METHOD).toBe("/GossipService/ShareData");
  });
});

describe("the wire encoding of gossip.proto", () => {
  test("the legacy protocol's PingMessage and PongMessage encode to zero bytes", () => {
    expect(hexOf(toBinary(PingMessageSchema, create(PingMessageSchema)))).toBe("");
    expect(hexOf(toBinary(PongMessageSchema, create(PongMessageSchema)))).toBe("");
    expect(hexOf(EMPTY_MESSAGE)).toBe("");
  });

  const samples = [
    {
      what: "a record as an original sends it at its start",
      record: { address: "127.0.0.1:53138", version: 0, deleted: false, name: "" },
      bytes: bytesOf(`0a0f ${text("127.0.0.1:53138")}`),
    },
    {
      what: "a record with a name",
      record: { address: "127.0.0.1:7946", version: 1, deleted: false, name: "peer0" },
      bytes: bytesOf(`0a0e ${text("127.0.0.1:7946")} 1001 2205 ${text("peer0")}`),
    },
    {
      what: "a deleted record of one of our peers",
      record: { address: "[::1]:7946", version: 63_072_000, deleted: true, name: "ö" },
      bytes: bytesOf(`0a0a ${text("[::1]:7946")} 1080ce891e 1801 2202 c3b6`),
    },
    {
      what: "a record at the highest version",
      record: { address: "a:1", version: 2 ** 31 - 1, deleted: false, name: "" },
      bytes: bytesOf(`0a03 ${text("a:1")} 10ffffffff07`),
    },
  ];

  test.each(samples)(
    "the legacy protocol's member record round-trips through the expected wire bytes: $what",
    ({ record, bytes }) => {
      expect(hexOf(encodeRecord(record))).toBe(bytes);
      const { address: addr, ...rest } = record;
      const data = create(PeerDataSchema, { addr, ...rest });
      expect(hexOf(toBinary(PeerDataSchema, data))).toBe(bytes);
      expect(fromBinary(PeerDataSchema, fromHex(bytes))).toEqual(data);
    },
  );

  test("a negative version in a legacy member record is encoded as a ten-byte varint", () => {
    const data = create(PeerDataSchema, { version: -1 });
    expect(hexOf(toBinary(PeerDataSchema, data))).toBe("10ffffffffffffffffff01");
  });
});
