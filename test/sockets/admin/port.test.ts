// Tests the admin port: how it detects a connection's protocol, and how it handles slow, idle or invalid connections.

import { once } from "node:events";
import { connect as connectHttp2, constants } from "node:http2";
import { connect, createServer } from "node:net";
import type { Admin } from "gossip/admin";
import { expect, onTestFinished, test } from "vitest";
import { parseAddress } from "../../../src/base/core/members/address.js";
import { errorOf } from "../../support/peers.js";
import { clientOf, serve, startAgent } from "./clients.js";

const PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
const REQUEST = "GET /v1/info HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";

test("the admin port answers an HTTP/1.1 request that arrives byte by byte", async () => {
  const { admin } = await startAgent({ name: "slow" });
  const client = open(admin);
  for (const byte of REQUEST) await client.send(byte);
  expect(await client.ended).toMatch(/^HTTP\/1\.1 200 OK\r\n.*"name":"slow"/s);
});

test("the admin port treats a request that starts like the HTTP/2 preface and then diverges as HTTP/1.1", async () => {
  const { admin } = await startAgent();
  const client = open(admin);
  await client.send("PRI");
  await client.send("NT /v1/info HTTP/1.1\r\nHost: localhost\r\n\r\n");
  expect(await client.ended).toMatch(/^HTTP\/1\.1 400 Bad Request/);
});

test("the admin port answers an HTTP/2 request that arrives byte by byte", async () => {
  const { admin } = await startAgent({ name: "two" });
  const session = connectHttp2(`http://localhost:${await startByteByByteProxy(admin)}`);
  onTestFinished(() => session.destroy());
  const stream = session.request({ ":path": "/v1/info" });
  let text = "";
  for await (const chunk of stream.setEncoding("utf8")) text += chunk;
  expect(JSON.parse(text)).toMatchObject({ info: { name: "two" } });
});

test("the admin port refuses a request without a Host header with 403", async () => {
  const { admin } = await startAgent();
  const client = open(admin);
  await client.send("GET /v1/info HTTP/1.0\r\n\r\n");
  expect(await client.ended).toMatch(/^HTTP\/1\.1 403 Forbidden.*has no valid Host/s);
});

test.each([
  ["nothing at all", ""],
  ["half of the HTTP/2 preface", PREFACE.slice(0, 12)],
])(
  "the admin port disconnects a client when firstBytesTimeoutMs expires if the client has sent %s",
  async (_what, bytes) => {
    const { admin } = await startAgent({}, { limits: { firstBytesTimeoutMs: 50 } });
    const client = open(admin);
    await client.send(bytes);
    expect(await client.ended).toBe("");
  },
);

test("the admin port answers 408 after headersTimeoutMs if a client does not finish its headers", async () => {
  const { admin } = await startAgent({}, { limits: { headersTimeoutMs: 50 } });
  const client = open(admin);
  await client.send("GET /v1/info HTTP/1.1\r\nHost: local");
  expect(await client.ended).toMatch(/^HTTP\/1\.1 408 Request Timeout/);
});

test("the admin port's requestTimeoutMs also limits the time for the headers if it is shorter than headersTimeoutMs", async () => {
  const limits = { headersTimeoutMs: 3_600_000, requestTimeoutMs: 50 };
  const { admin } = await startAgent({}, { limits });
  const client = open(admin);
  await client.send("GET /v1/info HTTP/1.1\r\nHost: local");
  expect(await client.ended).toMatch(/^HTTP\/1\.1 408 Request Timeout/);
});

test("the admin port answers 408 after requestTimeoutMs if a client sends only half of a body", async () => {
  const { admin } = await startAgent({}, { limits: { requestTimeoutMs: 50 } });
  const client = open(admin);
  const path = "/gossip.admin.v1.AdminService/SetInfo";
  const headers = "Host: localhost\r\nContent-Type: application/json\r\nContent-Length: 20";
  await client.send(`POST ${path} HTTP/1.1\r\n${headers}\r\n\r\n{"name":`);
  expect(await client.ended).toMatch(/^HTTP\/1\.1 408 Request Timeout/);
});

test("the admin port cancels an HTTP/2 call after requestTimeoutMs if the client sends only half of a body", async () => {
  const { admin } = await startAgent({}, { limits: { requestTimeoutMs: 50 } });
  const session = connectHttp2(admin.url);
  onTestFinished(() => session.destroy());
  const call = session.request({
    ":method": "POST",
    ":path": "/gossip.admin.v1.AdminService/SetInfo",
    "content-type": "application/json",
  });
  call.on("error", () => {}).resume();
  call.write('{"name":');
  await once(call, "close");
  expect(call.rstCode).toBe(constants.NGHTTP2_CANCEL);
});

test("the admin port disconnects an idle HTTP/2 client after idleTimeoutMs, but not a client with an open WatchEvents stream", async () => {
  const { peer, admin } = await startAgent({}, { limits: { idleTimeoutMs: 2_000 } });
  const watching = clientOf(admin).watchEvents({})[Symbol.asyncIterator]();
  const event = watching.next();
  const idle = connectHttp2(admin.url);
  onTestFinished(() => idle.destroy());
  await once(idle, "close");
  peer.updateInfo({ name: "b" });
  expect((await event).done).toBe(false);
  await watching.return?.();
});

test.each([
  ["garbage", `${"\u0000\u00ff".repeat(40)}\r\n\r\n`],
  ["the HTTP/2 preface followed by garbage", PREFACE + "x".repeat(100)],
  ["a TLS hello", "\u0016\u0003\u0001\u0002\u0000\u0001\u0000\u0001\u00fc\u0003\u0003"],
])(
  "the admin port closes a connection that sends %s, and keeps serving other clients",
  async (_what, bytes) => {
    const { admin } = await startAgent({}, { limits: { headersTimeoutMs: 1_000 } });
    const client = open(admin);
    await client.send(bytes);
    await client.ended;
    expect((await fetch(`${admin.url}/v1/health`)).status).toBe(200);
  },
);

test("the admin port closes a new connection beyond maxConnections if the existing connections have open calls", async () => {
  const { admin } = await startAgent({}, { limits: { maxConnections: 1 } });
  const first = open(admin);
  first.socket.write("GET /v1/events HTTP/1.1\r\nHost: localhost\r\n\r\n");
  await once(first.socket, "data");
  const second = open(admin);
  expect(await second.ended).toBe("");
  expect(first.socket.destroyed).toBe(false);
});

test("the admin port admits a new connection at maxConnections by closing a connection that has no open call", async () => {
  const { admin } = await startAgent({}, { limits: { maxConnections: 1 } });
  const first = open(admin);
  await once(first.socket, "connect");
  expect((await fetch(`${admin.url}/v1/health`)).status).toBe(200);
  expect(await first.ended).toBe("");
});

test("closing the admin service disconnects a client that has sent half of a request", async () => {
  const { admin } = await startAgent();
  const client = open(admin);
  await client.send("GET /v1/info HTTP/1.1\r\nHost: local");
  await admin.close();
  expect(await client.ended).toBe("");
});

test("starting the admin service on an address that is in use fails with ADDRESS_IN_USE", async () => {
  const { peer, admin } = await startAgent();
  const error = await errorOf(serve(peer, { address: admin.address }));
  expect(error.code).toBe("ADDRESS_IN_USE");
});

test.each([
  [{ address: "nowhere" }, "INVALID_ADDRESS", /write it like 127\.0\.0\.1:7980/],
  [{ allowedHosts: ["a b"] }, "INVALID_OPTION", /admin: allowedHosts\.0 must be a name/],
  [{ limits: { maxWatchers: 0 } }, "INVALID_OPTION", /admin: limits\.maxWatchers must be a whole/],
  [{ bogus: 1 } as object, "INVALID_OPTION", /admin: bogus is not an option/],
])("invalid admin options are rejected with an explanation: %j", async (options, code, message) => {
  const { peer } = await startAgent();
  const error = await errorOf(serve(peer, options));
  expect(error.code).toBe(code);
  expect(error.message).toMatch(message);
});

/** Opens a raw TCP connection to the admin port. `ended` resolves with all received text when the connection closes. */
function open(admin: Admin) {
  const { host, port } = parseAddress(admin.address) ?? expect.fail();
  const socket = connect(port, host);
  socket.setNoDelay(true);
  onTestFinished(() => {
    socket.destroy();
  });
  let text = "";
  socket.setEncoding("latin1").on("data", (chunk: string) => {
    text += chunk;
  });
  const ended = new Promise<string>((resolve) => {
    socket.on("error", () => {});
    socket.once("close", () => resolve(text));
  });
  return {
    socket,
    ended,
    /** Resolves when the bytes have been handed to the operating system. */
    send: (bytes: string) =>
      new Promise<void>((resolve) => {
        socket.write(bytes, "latin1", () => resolve());
      }),
  };
}

/** Starts a proxy that forwards client data to the admin port one byte at a time, and returns the proxy's port. */
async function startByteByByteProxy(admin: Admin): Promise<number> {
  const { host, port } = parseAddress(admin.address) ?? expect.fail();
  const server = createServer((socket) => {
    const onward = connect({ host, port, noDelay: true });
    socket.on("data", (chunk) => {
      for (const byte of chunk) onward.write(Uint8Array.of(byte));
    });
    onward.pipe(socket);
    socket.once("close", () => onward.destroy());
    socket.on("error", () => {});
    onward.on("error", () => {});
  });
  onTestFinished(() => {
    server.close();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const bound = server.address();
  return typeof bound === "object" && bound !== null ? bound.port : expect.fail();
}
