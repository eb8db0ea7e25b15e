// Tests calls to peers that advertise a DNS name. All addresses of the name are tried, and the name is resolved again
// if none of them answered.

import { networkInterfaces } from "node:os";
import { beforeEach, expect, test } from "vitest";
import { DEFAULT_LIMITS } from "../../../src/base/core/limits.js";
import { GrpcTransport } from "../../../src/transport/grpc/grpc-transport.js";
import { eventually } from "../../support/eventually.js";
import { ANOTHER_LOOPBACK, portOf } from "../../support/hosts.js";
import { TestNames } from "../../support/test-names.js";
import { callBy, closedAtEnd, echo, errorOf, listenWith, message, textsOf } from "./calling.js";
import { answering, TestHttp2Server, TestTcpServer } from "./http2-server.js";

let names: TestNames;

beforeEach(() => {
  names = new TestNames();
});

function newTransport(): GrpcTransport {
  return closedAtEnd(new GrpcTransport(DEFAULT_LIMITS, {}, names.resolver));
}

test("the transport resolves a host name once for many calls", async () => {
  const port = portOf(await listenWith(newTransport(), echo));
  const caller = newTransport();
  const request = { address: `peer.test:${port}`, messages: [message("hello")] };
  const first = [callBy(caller, request), callBy(caller, request)];
  await names.find("127.0.0.1");
  expect((await Promise.all(first)).map(textsOf)).toEqual([["hello"], ["hello"]]);
  expect(textsOf(await callBy(caller, request))).toEqual(["hello"]);
  expect(names.lookups).toEqual([]);
});

/**
 * Listens on a loopback address other than 127.0.0.1, and returns the port. If a host name resolves to both addresses,
 * the client therefore tries 127.0.0.1 first, where this server does not listen.
 */
async function listenSecond(): Promise<number> {
  const address = ANOTHER_LOOPBACK.includes(":")
    ? `[${ANOTHER_LOOPBACK}]:0`
    : `${ANOTHER_LOOPBACK}:0`;
  return portOf(await listenWith(newTransport(), echo, { address }));
}

test("if one IP address of a host name stays silent, a transport call uses another address that answers", async () => {
  const port = await listenSecond();
  const silent = await TestTcpServer.start((socket) => socket.resume(), { port });
  const caller = newTransport();
  const call = callBy(caller, { address: `peer.test:${port}`, messages: [message("hello")] });
  await names.find("127.0.0.1", ANOTHER_LOOPBACK);
  expect(textsOf(await call)).toEqual(["hello"]);
  expect(silent.connections).toBe(1);
  await caller.close();
  await eventually(() => {
    expect(Array.from(silent.sockets, (socket) => socket.readableEnded)).toEqual([true]);
  });
});

test("a call to a host name whose addresses all refuse fails with CALL_UNREACHABLE, and the next call resolves the name again", async () => {
  const server = await TestHttp2Server.start(answering(message("ok")));
  const address = `peer.test:${portOf(server.address)}`;
  const caller = newTransport();
  const lost = callBy(caller, { address, timeoutMs: 600_000 });
  await names.find(ANOTHER_LOOPBACK);
  const error = errorOf(await lost);
  expect(error.code).toBe("CALL_UNREACHABLE");
  expect(error.message).toMatch(/^peer\.test:\d+: connect E[A-Z]+ /);

  const call = callBy(caller, { address });
  await names.find("127.0.0.1");
  expect(textsOf(await call)).toEqual(["ok"]);
});

test("a DNS lookup that hangs fails the call with CALL_TIMEOUT, and its late result causes no dial", async () => {
  const server = await TestHttp2Server.start(answering(message("ok")));
  const address = `peer.test:${portOf(server.address)}`;
  const caller = newTransport();
  const lost = await callBy(caller, { address, timeoutMs: 200 });
  expect(errorOf(lost).code).toBe("CALL_TIMEOUT");
  await eventually(() => expect(names.lookups[0]?.isCancelled).toBe(true));
  await names.find("127.0.0.1");

  const call = callBy(caller, { address });
  await names.find("127.0.0.1");
  expect(textsOf(await call)).toEqual(["ok"]);
  expect(server.connections).toBe(1);
});

test.each(loopbackWithZone())(
  "the transport does no DNS lookup for an IPv6 address with a zone ID, such as %s",
  async (host) => {
    const port = portOf(await listenWith(newTransport(), echo, { address: "[::1]:0" }));
    const request = { address: `[${host}]:${port}`, messages: [message("hello")] };
    expect(textsOf(await callBy(newTransport(), request))).toEqual(["hello"]);
    expect(names.lookups).toEqual([]);
  },
);

/**
 * Returns the IPv6 loopback address with its interface name as the zone ID, or an empty list if the machine has no such
 * address.
 */
function loopbackWithZone(): string[] {
  const interfaces = Object.entries(networkInterfaces());
  return interfaces
    .filter(([, addresses]) => addresses?.some(({ address }) => address === "::1"))
    .map(([name]) => `::1%${name}`);
}
