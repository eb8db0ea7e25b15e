import { gzipSync } from "node:zlib";
import fc from "fast-check";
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

test("messages are read correctly however the bytes are split", () => {
  const message = fc.uint8Array({ maxLength: 60 });
  fc.assert(
    fc.property(
      fc.array(message, { maxLength: 8 }),
      fc.infiniteStream(fc.nat(40)),
      (sent, sizes) => {
        const bytes = framed(sent);
        const { reader: read, messages } = reader();
        for (let begin = 0; begin < bytes.byteLength; ) {
          const end = begin + 1 + (sizes.next().value as number);
          expect(read.push(bytes.subarray(begin, end))).toBeUndefined();
          begin = end;
        }
        expect(messages).toEqual(sent.map((each) => [...each]));
        expect(read.isBetween).toBe(true);
      },
    ),
  );
});

test("a delivered message is not overwritten by later bytes", () => {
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

test("an oversized message is refused by its header, even if the header is split", () => {
  const header = Buffer.of(0, 0, 0, MAX_BYTES >> 8, (MAX_BYTES & 255) + 1);
  const fault = { code: STATUS.RESOURCE_EXHAUSTED };
  expect(reader().reader.push(header)).toMatchObject(fault);
  const { reader: read } = reader();
  const answers = Array.from(header, (byte) => read.push(Buffer.of(byte)));
  expect(answers.slice(0, -1)).toEqual(Array(4).fill(undefined));
  expect(answers.at(-1)).toMatchObject(fault);
});

test("recognises gzip, deflate and identity as encodings, but not other names such as Object.prototype's keys", () => {
  expect(["gzip", "deflate", "identity", undefined].map(isKnownEncoding)).toEqual(
    Array(4).fill(true),
  );
  for (const name of ["toString", "__proto__", "constructor", "br", ""]) {
    expect(isKnownEncoding(name)).toBe(false);
  }
});

test("the first message may have a lower size limit than the others", () => {
  const read = (...sizes: readonly number[]) => {
    const options = { maxBytes: MAX_BYTES, maxFirstBytes: 10, encoding: undefined };
    const made = new MessageReader({ ...options, onMessage: () => {} });
    return made.push(framed(sizes.map((size) => new Uint8Array(size))));
  };
  expect(read(10, MAX_BYTES)).toBeUndefined();
  expect(read(11)).toMatchObject({ code: STATUS.RESOURCE_EXHAUSTED });
});

test("messages are decompressed only within the budget, and their inflated size is reported", () => {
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
  // A decompression is charged at least 16 KiB, however small the message.
  expect(read(true)).toEqual({ fault: undefined, inflated: [16_384] });
});
