// Checks that the transport overrides those defaults of Node, HTTP/2 and the operating system that are too low for a
// peer's timeouts and limits.

import type { ServerHttp2Session } from "node:http2";
import { Server, Socket } from "node:net";
import { afterEach, describe, expect, test, vi } from "vitest";
import { DEFAULT_LIMITS } from "../../../src/base/core/limits.js";
import { GrpcTransport } from "../../../src/transport/grpc/grpc-transport.js";
import { eventually } from "../../support/eventually.js";
import { startAgent } from "../admin/clients.js";
import { callBy, closedAtEnd, echo, listenWith, message } from "./calling.js";
import { Http2Caller } from "./http2-caller.js";
import { answering, TestHttp2Server } from "./http2-server.js";
import { hostLinks, TestLink } from "./linking.js";

const WINDOW_BYTES = 1_048_576;

afterEach(() => {
  vi.restoreAllMocks();
});

function newTransport(): GrpcTransport {
  return closedAtEnd(new GrpcTransport(DEFAULT_LIMITS));
}

/** Returns the flow-control windows that the other side of the session has granted. */
function windowsOf(session: Pick<ServerHttp2Session, "remoteSettings" | "state">) {
  return {
    stream: session.remoteSettings.initialWindowSize,
    // Rounded up, to ignore bytes that were just sent and not yet acknowledged.
    connection: Math.ceil((session.state.remoteWindowSize ?? 0) / 1_024) * 1_024,
  };
}

describe("HTTP/2 flow-control windows", () => {
  const wide = { stream: WINDOW_BYTES, connection: WINDOW_BYTES };

  test("the gRPC server grants a caller an HTTP/2 flow-control window of 1 MiB, per stream and per connection", async () => {
    const { session } = new Http2Caller(await listenWith(newTransport(), echo));
    await eventually(() => expect(windowsOf(session)).toEqual(wide));
  });

  test("the gRPC client grants a server an HTTP/2 flow-control window of 1 MiB, for links and for calls", async () => {
    const linked = await TestHttp2Server.start(() => {});
    const called = await TestHttp2Server.start(answering(message("ok")));
    TestLink.open(newTransport(), { address: linked.address });
    await callBy(newTransport(), { address: called.address });
    for (const { sessions } of [linked, called]) {
      await eventually(() => expect(Array.from(sessions, windowsOf)).toEqual([wide]));
    }
  });
});

test("the transport listens with a TCP backlog equal to maxInboundConnections", async () => {
  const listen = vi.spyOn(Server.prototype, "listen");
  await listenWith(newTransport(), echo);
  const [options] = listen.mock.calls[0] ?? [];
  expect(options).toMatchObject({ backlog: DEFAULT_LIMITS.maxInboundConnections });
});

test("Nagle's algorithm is off at both ends of a link", async () => {
  const delays = vi.spyOn(Socket.prototype, "setNoDelay");
  const host = await hostLinks(newTransport());
  const near = TestLink.open(newTransport(), { address: host.address });
  near.link.send(message("hello"));
  await host.first();
  // Expect one socket for each end. Count distinct sockets, because HTTP/2 calls `setNoDelay` on them a second time.
  const sockets = new Set(delays.mock.contexts);
  expect(sockets.size).toBe(2);
  expect(delays.mock.calls.every(([noDelay]) => noDelay !== false)).toBe(true);
});

test("an idle HTTP/1.1 connection to the admin port is kept alive for idleTimeoutMs, as an HTTP/2 connection is", async () => {
  const { admin } = await startAgent({}, { limits: { idleTimeoutMs: 45_000 } });
  const { headers } = await fetch(`${admin.url}/v1/health`);
  expect(headers.get("keep-alive")).toBe("timeout=45");
});
