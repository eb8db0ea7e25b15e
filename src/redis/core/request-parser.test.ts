import { expect, test } from "vitest";
import { frameOf } from "../../../test/support/redis/resp-client.js";
import { seededRandom } from "../../../test/support/seeded-random.js";
import { Refusal } from "./replies.js";
import { ProtocolError, RequestParser } from "./request-parser.js";

/** Returns the commands in the chunks, and then the error if there is one. */
function parse(chunks, isAuthenticated = true) {
  const parser = new RequestParser();
  const found = [];
  try {
    for (const chunk of chunks) {
      parser.push(chunk);
      for (let next = parser.next(isAuthenticated); next; next = parser.next(isAuthenticated))
        found.push(next);
    }
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    found.push(error.message);
  }
  return found;
}

test("damaged input gives commands or a protocol error, wherever it is split into chunks", () => {
  const random = seededRandom(Number(process.env["GOSSIP_FUZZ_SEED"] ?? 1));
  const below = (end) => Math.floor(random() * end);
  const commands = [["SET", "", "a\r\n$1\r\n"], ["PING"], ["ECHO", "\xff\0".repeat(20)]];
  const whole = `${commands.map(frameOf).join("")}*0\r\n\r\nECHO "a\\x20b" 'c'\r\n`;
  expect(parse([...whole])).toEqual([...commands, ["ECHO", "a b", "c"]]);
  const pieces = [..."*$\r\n-019 \"'\\\0\t\v\xa0\xff", "\r\n", "99999999999", ""];
  for (let round = 0; round < 5_000; round += 1) {
    const bytes = [...whole];
    for (let left = below(4); left >= 0; left -= 1)
      bytes.splice(below(bytes.length), below(3), ...pieces[below(pieces.length)]);
    const text = bytes.join("");
    const chunks = [];
    while (bytes.length > 0) chunks.push(bytes.splice(0, 1 + below(12)).join(""));
    expect(parse(chunks), JSON.stringify(text)).toEqual(parse([text]));
  }
});

test.each([
  ["a declared length of gigabytes", "*1\r\n$4000000000\r\n", "invalid bulk length"],
  ["a negative length", "*1\r\n$-1\r\n", "invalid bulk length"],
  ["a value that is longer than declared", "*1\r\n$3\r\nPING\r\n", "invalid bulk length"],
  ["a count that is no number", "*1e3\r\n", "invalid multibulk length"],
  ["an endless line", "a".repeat(70_000), "too big inline request"],
  ["an HTTP request", "GET / HTTP/1.1\r\nFLUSHALL\r\n", "this port does not speak HTTP"],
  ["a TLS handshake", "\x16\x03\x01", "this port has no TLS"],
])("%s is a protocol error", (_, text, problem) => {
  expect(parse([text])).toEqual([`ERR Protocol error: ${problem}`]);
});

test("a client without the password may send only short commands", () => {
  expect(parse(["*1\r\n$20000\r\n"], false)).toEqual([expect.stringContaining("bulk length")]);
  expect(parse(["*11\r\n"], false)).toEqual([expect.stringContaining("multibulk length")]);
});

test("a command of over 32 MiB is skipped without being kept, and the next command is read", () => {
  const parser = new RequestParser();
  const chunk = "x".repeat(2 ** 20);
  parser.push(`*2\r\n$4\r\nECHO\r\n$${40 * chunk.length}\r\n`);
  for (let count = 0; count < 40; count += 1) {
    parser.push(chunk);
    expect([parser.next(true), parser.bytes]).toEqual([undefined, 0]);
  }
  parser.push("\r\nPING\r\n");
  expect([parser.next(true), parser.next(true)]).toEqual([expect.any(Refusal), ["PING"]]);
});
