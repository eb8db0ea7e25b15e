import { expect, test } from "vitest";
import { jsonOrBytes } from "./json-or-bytes.js";

test.each(['{"id":1234567890123456789}', "[9007199254740993]", "[1e400]", "1.10"])(
  "the command line sends the value %s as bytes, because parsing it as JSON would change a number",
  (text) => {
    const bytes = Buffer.from(text);
    expect(jsonOrBytes(bytes)).toBe(bytes);
  },
);

test.each(['{"a\\"1234567890123456789":[1.50,-2e3]}', "[9007199254740992,1000000000000000000000]"])(
  "the command line parses the value %s as JSON, with or without a byte-order mark",
  (text) => {
    expect(jsonOrBytes(Buffer.from(text))).toEqual(JSON.parse(text));
    expect(jsonOrBytes(Buffer.from(`\ufeff${text}\r\n`))).toEqual(JSON.parse(text));
  },
);
