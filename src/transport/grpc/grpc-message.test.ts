import { gzipSync } from "node:zlib";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { STATUS } from "../grpc-status.js";
import { framed, isKnownEncoding, MessageReader } from "./grpc-message.js";

const MAX_BYTES = 1_000;

function reader() {
  const messages: number[][] = [];
  const made = new MessageReader({
    maxBytes: MAX_BYTES,
    encoding: undefined,
    onMessage: (message) => messages.push([...message]),
  });
  return { reader: made, messages };
}

test("the gRPC message reader returns the same messages however the byte stream is split into chunks", async () => {
  const message = fc.uint8Array({ maxLength: 60 });
  await fc.assert(
    fc.property(
      fc.array(message, { maxLength: 8 }),
      fc.array(fc.nat(40), { minLength: 1 }),
      (sent, sizes) => {
        const bytes = framed(sent);
        const { reader: read, messages } = reader();
        for (let begin = 0, count = 0; begin < bytes.byteLength; count += 1) {
          const end = begin + 1 + sizes[count % sizes.length];
          expect(read.push(bytes.subarray(begin, end))).toBeUndefined();
          begin = end;
        }
        expect(messages).toEqual(sent.map((each) => [...each]));
        expect(read.isBetween).toBe(true);
      },
    ),
  );
});

test("a message that the gRPC message reader has delivered is not overwritten by bytes that arrive later", () => {
  const kept: Buffer[] = [];
  const read = new MessageReader({
    maxBytes: MAX_BYTES,
    encoding: undefined,
    onMessage: (message) => kept.push(message),
  });
  const bytes = framed([Uint8Array.of(1, 2, 3), Uint8Array.of(4, 5, 6)]);
  for (const byte of bytes) read.push(Buffer.of(byte));
  expect(kept.map((message) => [...message])).toEqual([
    [1, 2, 3],
    [4, 5, 6],
  ]);
});

test("the gRPC message reader refuses an oversized message as soon as it has the length header, even if that header arrives byte by byte", () => {
  const header = Buffer.of(0, 0, 0, MAX_BYTES >> 8, (MAX_BYTES & 255) + 1);
  const fault = { code: STATUS.RESOURCE_EXHAUSTED };
  expect(reader().reader.push(header)).toMatchObject(fault);
  const { reader: read } = reader();
  const answers = Array.from(header, (byte) => read.push(Buffer.of(byte)));
  expect(answers.slice(0, -1)).toEqual(Array(4).fill(undefined));
  expect(answers.at(-1)).toMatchObject(fault);
});

test("gzip, deflate and identity are recognised as gRPC encodings, but other names, such as the keys of Object.prototype, are not", () => {
  expect(["gzip", "deflate", "identity", undefined].map(isKnownEncoding)).toEqual(
    Array(4).fill(true),
  );
  for (const name of ["toString", "__proto__", "constructor", "br", ""]) {
    expect(isKnownEncoding(name)).toBe(false);
  }
});

test("the gRPC message reader applies maxFirstBytes to a stream's first message, and the higher maxBytes to later messages", () => {
  const read = (...sizes: readonly number[]) => {
    const options = { maxBytes: MAX_BYTES, maxFirstBytes: 10, encoding: undefined };
    const made = new MessageReader({ ...options, onMessage: () => {} });
    return made.push(framed(sizes.map((size) => new Uint8Array(size))));
  };
  expect(read(10, MAX_BYTES)).toBeUndefined();
  expect(read(11)).toMatchObject({ code: STATUS.RESOURCE_EXHAUSTED });
});

test("the gRPC message reader refuses a compressed message when the client's decompression budget is exhausted, and otherwise charges the budget for it", () => {
  const compressed = framed([gzipSync(new Uint8Array(500))]);
  compressed[0] = 1;
  const read = (isOpen: boolean, encoding: string | undefined = "gzip") => {
    const inflated: number[] = [];
    const inflation = {
      isOpen: () => isOpen,
      onInflated: (n: number) => inflated.push(n),
    };
    const made = new MessageReader({
      maxBytes: MAX_BYTES,
      encoding,
      inflation,
      onMessage: () => {},
    });
    return { fault: made.push(compressed)?.code, inflated };
  };
  expect(read(true, "identity")).toEqual({ fault: STATUS.INTERNAL, inflated: [] });
  expect(read(false)).toEqual({ fault: STATUS.RESOURCE_EXHAUSTED, inflated: [] });
  // A successful decompression is charged at least 16 KiB, however small the message.
  expect(read(true)).toEqual({ fault: undefined, inflated: [16_384] });
});

test("a damaged compressed message is charged as a message of the maximum size", () => {
  const truncated = framed([gzipSync(new Uint8Array(90_000)).subarray(0, -1)]);
  truncated[0] = 1;
  const charges = [];
  const inflation = { isOpen: () => true, onInflated: (bytes) => charges.push(bytes) };
  const options = { maxBytes: 100_000, encoding: "gzip", inflation, onMessage() {} };
  expect(new MessageReader(options).push(truncated)?.code).toBe(STATUS.INTERNAL);
  expect(charges).toEqual([100_000]);
});
