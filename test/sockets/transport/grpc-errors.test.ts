// Tests the error messages of failed gRPC calls and failed listens. The message of a failed call must be short, and
// name the address once.

import { expect, test } from "vitest";
import { callError, listenError } from "../../../src/transport/grpc-errors.js";
import { STATUS } from "../../../src/transport/grpc-status.js";

test.each([
  [
    "the error for a refused IPv4 connection names the address once",
    "127.0.0.1:7946",
    "connect ECONNREFUSED 127.0.0.1:7946",
    "127.0.0.1:7946: connect ECONNREFUSED",
  ],
  [
    "the error for a refused IPv6 connection names the address once",
    "[::1]:7946",
    "connect ECONNREFUSED ::1:7946",
    "[::1]:7946: connect ECONNREFUSED",
  ],
  [
    "the error for a refused connection to a host name includes the resolved IP address",
    "peer:7946",
    "connect ECONNREFUSED 10.0.0.5:7946",
    "peer:7946: connect ECONNREFUSED 10.0.0.5:7946",
  ],
  [
    "the error for a host name that is not found keeps the resolver's message",
    "peer:7946",
    "getaddrinfo ENOTFOUND peer",
    "peer:7946: getaddrinfo ENOTFOUND peer",
  ],
  [
    "the error for a connection reset names the address and keeps the socket's message",
    "127.0.0.1:7946",
    "read ECONNRESET",
    "127.0.0.1:7946: read ECONNRESET",
  ],
  [
    "the error for a failed gRPC call without details shows the status name",
    "127.0.0.1:7946",
    "",
    "127.0.0.1:7946: UNAVAILABLE",
  ],
  [
    "the error for a failed gRPC call with blank details shows the status name",
    "127.0.0.1:7946",
    " \n ",
    "127.0.0.1:7946: UNAVAILABLE",
  ],
])("%s", (_, address, details, expected) => {
  const cause = { code: STATUS.UNAVAILABLE, details };
  const error = callError(address, cause);
  expect(error.code).toBe("CALL_UNREACHABLE");
  expect(error.message).toBe(expected);
  expect(error.cause).toBe(cause);
});

test.each([
  [STATUS.UNIMPLEMENTED, "CALL_UNSUPPORTED", "a:1: UNIMPLEMENTED: because"],
  [STATUS.RESOURCE_EXHAUSTED, "CALL_FAILED", "a:1: RESOURCE_EXHAUSTED: because"],
  [STATUS.INTERNAL, "CALL_FAILED", "a:1: INTERNAL: because"],
  [STATUS.CANCELLED, "CALL_FAILED", "a:1: CANCELLED: because"],
])("gRPC status %i from the server becomes the error code %s", (code, expectedCode, message) => {
  expect(callError("a:1", { code, details: "because" })).toMatchObject({
    code: expectedCode,
    message,
  });
});

test("a gRPC error's multi-line details of a megabyte are truncated to one short line", () => {
  const details = `first\r\nsecond\u2028third\u001b[31m ${"😀".repeat(500_000)}`;
  const { message } = callError("a:1", { code: STATUS.INTERNAL, details });
  expect(message).toMatch(/^a:1: INTERNAL: first second third \[31m 😀+\uFFFD?…$/u);
  expect(message.length).toBeLessThan(250);
  expect(message.isWellFormed()).toBe(true);
});

test.each([
  ["EADDRINUSE", "ADDRESS_IN_USE", /^a:1 is in use: .* choose another port/],
  ["EADDRNOTAVAIL", "LISTEN_FAILED", /^cannot listen on a:1 \(EADDRNOTAVAIL\): .* this machine$/],
  ["EACCES", "LISTEN_FAILED", /^cannot listen on a:1 \(EACCES\): choose a port above 1023/],
])("the listen error %s becomes the error code %s, with advice", (code, expectedCode, message) => {
  const cause = Object.assign(new Error("listen failed"), { code });
  const error = listenError("a:1", cause);
  expect(error).toMatchObject({ code: expectedCode, message: expect.stringMatching(message) });
  expect(error.cause).toBe(cause);
});
