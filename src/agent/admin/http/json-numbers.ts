// Finds numbers in JSON text that a double cannot hold, such as 64-bit ids.

import { Code, ConnectError } from "@connectrpc/connect";
import type { UniversalServerRequest } from "@connectrpc/connect/protocol";
import { isStreamedBody } from "./request-bodies.js";

const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"?|-?\d[\d.eE+-]*/g;

/**
 * Returns the first number that overflows a double, or the first integer that would be rounded. Returns undefined if
 * there is none.
 */
export function changedNumberIn(json: string): string | undefined {
  for (const [token] of json.matchAll(STRING_OR_NUMBER)) {
    if (token.startsWith('"')) continue;
    const number = Number(token);
    if (Math.abs(number) === Number.POSITIVE_INFINITY) return token;
    if (Number.isSafeInteger(number) || !/^-?\d+$/.test(token)) continue;
    if (number.toLocaleString("en", { useGrouping: false }) !== token) return token;
  }
  return undefined;
}

/** The number of envelope bytes that precede the JSON text in a request body, by content type. */
const JSON_OFFSETS = new Map([
  ["application/json", 0],
  ["application/connect+json", 5],
]);

/** Wraps a JSON call so that it fails if its body contains a number that would overflow or be rounded. */
export function refusingChangedNumbers(call: UniversalServerRequest): UniversalServerRequest {
  const { body, header } = call;
  const [type = ""] = (header.get("content-type") ?? "").split(";");
  const offset = JSON_OFFSETS.get(type.trim().toLowerCase());
  return offset === undefined || !isStreamedBody(body)
    ? call
    : { ...call, body: checked(body, offset) };
}

async function* checked(body: AsyncIterable<Uint8Array>, offset: number) {
  const pieces: Uint8Array[] = [];
  for await (const piece of body) {
    pieces.push(piece);
    yield piece;
  }
  const number = changedNumberIn(Buffer.concat(pieces).toString("latin1", offset));
  if (number === undefined) return;
  const message = `JSON would change the number ${number.slice(0, 40)}: put it in quotes, or send the value as data`;
  throw new ConnectError(message, Code.InvalidArgument);
}
