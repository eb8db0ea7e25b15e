import { Readable } from "node:stream";
import { expect, test } from "vitest";
import { readExport } from "./export-reader.js";

const HEADER = '{"format":"gossip-store","version":1}';
const ENTRY = '{"key":"é😀","value":"a\u2028b\ufffd"}';
const FILE = `${HEADER}\n \n${ENTRY}\n{"end":true,"keys":1}\n`;

/** Reads an export, and returns its numbered lines, followed by the error message if it fails. */
async function read(chunks: Iterable<Uint8Array>): Promise<string[]> {
  const seen = [];
  try {
    for await (const batch of readExport(Readable.from(chunks)))
      for (const { number, text } of batch) seen.push(`${number} ${text}`);
  } catch (error) {
    seen.push(error.message);
  }
  return seen;
}

test.each([
  ["no final newline", Buffer.from(FILE.trim())],
  ["CRLF and a byte order mark", Buffer.from(`\ufeff${FILE.replaceAll("\n", "\r\n")}`)],
  ["UTF-16", Buffer.from(`\ufeff${FILE.replaceAll("\n", "\r\n")}`, "utf16le")],
  ["big-endian UTF-16", Buffer.from(`\ufeff${FILE}`, "utf16le").swap16()],
  ["UTF-16 without a byte order mark", Buffer.from(FILE, "utf16le")],
  ["neither a header line nor an end line", Buffer.from(`\n\n${ENTRY}`)],
])(
  "gossip store import reads a file that has %s, whether the file arrives in one chunk or byte by byte",
  async (_, bytes) => {
    expect(await read([bytes])).toEqual([`3 ${ENTRY}`]);
    expect(await read(Array.from(bytes, (byte) => Uint8Array.of(byte)))).toEqual([`3 ${ENTRY}`]);
  },
);

test.each([
  ["not JSON", '{"key":"secret","val'],
  ["not a JSON object", "7"],
  ['no "key"', '{"value":"secret"}'],
  ["key must have", '{"key":"","value":1}'],
  ["either", '{"key":"secret"}'],
  ['"ttl" is unknown', '{"key":"a","value":1,"ttl":5}'],
  ["milliseconds since 1970", '{"key":"a","value":1,"expiresAt":1800000000}'],
  ["milliseconds since 1970", '{"key":"a","value":1,"expiresAt":1800000000000000}'],
  ["Base64", '{"key":"a","base64":"a*b="}'],
  ["too large", '{"key":"a","value":9007199254740993}'],
  ["1048578 bytes", `{"key":"a","value":"${"x".repeat(2 ** 20)}"}`],
  ["encoding", '{"key":"\xe9","value":1}'],
  ["version", '{"format":"gossip-store","version":4}'],
  ["had 2 keys", '{"end":true,"keys":2}'],
  ["cut off", HEADER],
])(
  "gossip store import stops at an invalid line, and reports its line number and the error: %s",
  async (fault, line) => {
    const seen = await read([Buffer.from(`${HEADER}\n${ENTRY}\n`), Buffer.from(line, "latin1")]);
    expect(seen).toEqual([`2 ${ENTRY}`, expect.stringMatching(`^line 3: .*${fault}`)]);
    expect(seen[1]).not.toContain("secret");
  },
);

test.each([0, 2])(
  "gossip store import asks for one object on each line when given a JSON array with an indentation of %i",
  async (indentation) => {
    const array = JSON.stringify([{ key: "a", value: 1 }], undefined, indentation);
    expect(await read([Buffer.from(array)])).toEqual([
      expect.stringMatching(/^line 1: it begins an array, but one JSON object on each line/),
    ]);
  },
);

test("gossip store import rejects an export that is truncated at any byte", async () => {
  const bytes = Buffer.from(FILE.trim());
  for (let length = 0; length < bytes.length; length += 1)
    expect((await read([bytes.subarray(0, length)])).at(-1)).toMatch(/^line \d: /);
});

test("gossip store import stops reading an endless line when the line exceeds the size limit", async () => {
  function* endless() {
    for (;;) yield Buffer.alloc(65_536, "x");
  }
  expect(await read(endless())).toEqual([expect.stringMatching(/^line 1: it has more than/)]);
});
