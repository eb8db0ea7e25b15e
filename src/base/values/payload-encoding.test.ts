import { deserialize, serialize } from "node:v8";
import { runInNewContext } from "node:vm";
import { describe, expect, it } from "vitest";
import { decodeHeaders, encodeHeaders } from "./headers.js";
import { checkCodec, decodePayload, jsonIn, payloadOf } from "./payload-encoding.js";

const LIMIT = 1_000;
const invalid = (code: string, text: string) =>
  expect.objectContaining({ code, message: expect.stringContaining(text) });

const send = (value: unknown) => decodePayload(payloadOf(value, LIMIT));

describe("JSON", () => {
  it.each([
    ["Map", new Map([["a", 1]])],
    ["Map", runInNewContext("new Map()")],
    ["Set", new Set([1])],
    ["ArrayBuffer", new ArrayBuffer(2)],
    ["DataView", new DataView(new ArrayBuffer(2))],
    ["Float32Array", new Float32Array(2)],
    ["RegExp", /a/],
    ["Error", Object.assign(new Error("lost"), { code: "KEPT" })],
    ["Promise", Promise.resolve(1)],
    ["URLSearchParams", new URLSearchParams("a=1")],
    ["Blob", new Blob(["a"])],
    ["number NaN", Number.NaN],
    ["number Infinity", 1 / 0],
    ["invalid Date", new Date("never")],
  ])(
    "encoding a payload fails if JSON would lose a %s, and the error gives the value's path",
    (kind, value) => {
      expect(() => send(value)).toThrow(invalid("INVALID_VALUE", `loses the ${kind}`));
      expect(() => send({ rows: [0, value] })).toThrow(`${kind} at rows.1`);
    },
  );

  it("plain data, class instances and values with toJSON are encoded as payloads just as JSON.stringify would", () => {
    const value = {
      empty: [{}, new (class Ack {})(), Object.create(null), runInNewContext("({})")],
      at: new Date(0),
      map: Object.assign(new Map(), { toJSON: () => [] }),
      absent: undefined,
      none: null,
    };
    expect(send(value)).toEqual(JSON.parse(JSON.stringify(value)));
  });

  it("encoding a payload as JSON fails with INVALID_VALUE for a cycle, a bigint or a function", () => {
    const cycle: unknown[] = [];
    cycle.push(cycle);
    for (const value of [cycle, 1n, () => {}]) {
      expect(() => payloadOf(value, LIMIT)).toThrow(invalid("INVALID_VALUE", "pass a codec"));
    }
  });
});

describe("a codec", () => {
  const codec = { encode: serialize, decode: deserialize };

  it("a custom codec round-trips a payload that JSON cannot represent", () => {
    const value = new Map([[1n, new Date(0)]]);
    expect(decodePayload(payloadOf(value, LIMIT, codec), codec)).toEqual(value);
  });

  it("a custom codec causes an error if it throws, does not return bytes, or lacks encode and decode", () => {
    expect(() => payloadOf(() => {}, LIMIT, codec)).toThrow(invalid("INVALID_VALUE", "encode"));
    expect(() => decodePayload(payloadOf(1, LIMIT), codec)).toThrow(
      invalid("INVALID_VALUE", "decode"),
    );
    expect(() => payloadOf(1, LIMIT, { ...codec, encode: String as never })).toThrow("Uint8Array");
    expect(() => checkCodec(JSON as never)).toThrow(invalid("INVALID_OPTION", "encode and decode"));
  });
});

describe("headers", () => {
  it("message headers survive encoding and decoding unchanged", () => {
    const headers = JSON.parse('{"Trace-Id":"é\\r\\n","__proto__":"text","empty":""}');
    expect(Object.entries(decodeHeaders(encodeHeaders(headers)))).toEqual(Object.entries(headers));
    expect(encodeHeaders({})).toBeUndefined();
  });

  it.each([[new Map()], [null], [["a"]], [{ a: 1 }], [{ "": "a" }], [{ a: "a".repeat(8_192) }]])(
    "encodeHeaders rejects headers that have the wrong type, an empty name or more than 8 KiB (case %#)",
    (headers) => {
      expect(() => encodeHeaders(headers as never)).toThrow(invalid("INVALID_OPTION", "header"));
    },
  );

  it.each(["{", "[]", "null", '{"a":1}'])(
    "decodeHeaders rejects the received text %s, which is not a JSON object of strings",
    (text) => {
      expect(() => decodeHeaders(Buffer.from(text))).toThrow(invalid("INVALID_VALUE", "headers"));
    },
  );
});

it("jsonIn parses a byte range that contains U+FFFD, but rejects malformed UTF-8", () => {
  const bytes = Buffer.from('1"é\ufffd"2');
  expect(jsonIn(bytes, 1, bytes.length - 1)).toBe("é\ufffd");
  expect(() => jsonIn(Uint8Array.of(0x22, 0xff, 0x22), 0, 3)).toThrow("utf-8");
});
