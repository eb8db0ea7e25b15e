// Tests gRPC links under adverse conditions: slow readers, oversized frames, broken connections, and streams that are
// left half open.

import type { ServerHttp2Stream } from "node:http2";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { DEFAULT_LIMITS } from "../../../src/base/core/limits.js";
import { GrpcTransport } from "../../../src/transport/grpc/grpc-transport.js";
import { eventually } from "../../support/eventually.js";
import { portOf, Road, unusedAddress } from "../../support/hosts.js";
import { TestNames } from "../../support/test-names.js";
import { callBy, closedAtEnd, message, newTransport, textsOf } from "./calling.js";
import { FAKE_TIMEOUT_MS, useFakeTimers } from "./fake-timers.js";
import { Http2Caller } from "./http2-caller.js";
import { respondTo, TestHttp2Server } from "./http2-server.js";
import { hostLinks, LINK, TestLink } from "./linking.js";
import { portProbeBy } from "./port-probe-conformance.js";

/**
 * A test frame that is smaller than an HTTP/2 flow-control window, so that some frames are sent even if the receiver
 * does not read.
 */
const FRAME = new Uint8Array(10_000);
/** A frame count that exceeds what all flow-control windows and buffers can hold if the receiver does not read. */
const MANY = 2_000;
/** An upper bound on the bytes that HTTP/2 sends to a receiver that does not read. */
const WINDOWS = 200_000;

/** Listen options with short receive and send timeouts for calls. */
const SHORT = { receiveTimeoutMs: 500, sendTimeoutMs: 500 };

/** Sends frames on the link until far more is queued than any HTTP/2 flow-control window can hold. */
async function flood({ link }: TestLink): Promise<void> {
  for (let count = 0; count < MANY; count += 1) link.send(FRAME);
  expect(link.unsentBytes).toBe(MANY * FRAME.byteLength);
  // Some frames are in flight, and the rest wait for the reader.
  await eventually(() => expect(link.unsentBytes).toBeLessThan(MANY * FRAME.byteLength));
}

describe("a link to a host name", () => {
  let names: TestNames;
  beforeEach(() => {
    names = new TestNames();
  });

  function transportWithNames(): GrpcTransport {
    return closedAtEnd(new GrpcTransport(DEFAULT_LIMITS, {}, names.resolver));
  }

  test("a link to a host name delivers the frames that were sent before the name resolved, in order, and then closes", async () => {
    const host = await hostLinks(newTransport());
    const near = TestLink.open(transportWithNames(), {
      address: `peer.test:${portOf(host.address)}`,
    });
    for (const text of ["a", "b"]) near.link.send(message(text));
    await Promise.resolve();
    near.link.send(message("c"));
    expect(near.link.unsentBytes).toBe(3);
    near.link.close();
    await names.find("127.0.0.1");
    const far = await host.first();
    await eventually(() => expect(far.texts).toEqual(["a", "b", "c"]));
    await eventually(() => expect(far.ends).toEqual([{ type: "closed" }]));
  });

  test("both ends of a link that was dialled by host name know the remote IP address", async () => {
    const host = await hostLinks(newTransport());
    const near = TestLink.open(transportWithNames(), {
      address: `peer.test:${portOf(host.address)}`,
    });
    near.link.send(message("hello"));
    await names.find("127.0.0.1");
    const far = await host.first();
    far.link.send(message("hello"));
    await eventually(() => expect(near.texts).toEqual(["hello"]));
    expect([near.link.remoteIp, far.link.remoteIp]).toEqual(["127.0.0.1", "127.0.0.1"]);
  });

  test.each([
    ["is not found", [], "neither DNS nor the hosts file has the name (ENOTFOUND)"],
    ["resolves to an address at which nothing listens", ["127.0.0.1"], "connect ECONNREFUSED"],
  ])(
    "a link to a host name that %s is reported as broken, with the reason",
    async (_what, found, reason) => {
      const address = `peer.test:${portOf(await unusedAddress())}`;
      const near = TestLink.open(transportWithNames(), { address });
      await names.find(...found);
      await eventually(() => expect(near.ends).toHaveLength(1));
      expect(near.ends).toMatchObject([
        { type: "broken", error: { message: expect.stringContaining(`${address}: ${reason}`) } },
      ]);
    },
  );

  test("a link to a host name cancels its DNS lookup when the link times out", async () => {
    const near = TestLink.open(transportWithNames(), { address: "peer.test:1", timeoutMs: 50 });
    await eventually(() => expect(near.ends).toMatchObject([{ type: "timed-out" }]));
    expect(names.lookups).toMatchObject([{ isCancelled: true }]);
  });

  test("closing the transport cancels the pending DNS lookups of a link and of a port probe", async () => {
    const transport = transportWithNames();
    const near = TestLink.open(transport, { address: "peer.test:1" });
    const onPortProbed = vi.fn();
    transport.probePort("other.test:1", 600_000, onPortProbed);
    await transport.close();
    expect(names.lookups).toMatchObject([{ isCancelled: true }, { isCancelled: true }]);
    expect(near.ends).toEqual([]);
    expect(onPortProbed).not.toHaveBeenCalled();
  });
});

describe("the bytes that a slow reader has not read", () => {
  test("the side that opened a link counts frames in unsentBytes until a slow reader has read them", async () => {
    const streams: ServerHttp2Stream[] = [];
    const server = await TestHttp2Server.start((stream) => {
      respondTo(stream);
      streams.push(stream);
    });
    const near = TestLink.open(newTransport(), { address: server.address });
    await flood(near);
    await eventually(() => expect(streams).toHaveLength(1));
    expect(near.link.unsentBytes).toBeGreaterThan(MANY * FRAME.byteLength - WINDOWS);
    streams[0]?.resume();
    await eventually(() => expect(near.link.unsentBytes).toBe(0));
    expect(near.drains).toBeGreaterThan(0);
  });

  test("the side that accepted a link counts frames in unsentBytes until a slow reader has read them", async () => {
    const host = await hostLinks(newTransport());
    const call = new Http2Caller(host.address).begin({ ":path": LINK });
    const far = await host.first();
    await flood(far);
    expect(far.link.unsentBytes).toBeGreaterThan(MANY * FRAME.byteLength - WINDOWS);
    call.read();
    await eventually(() => expect(far.link.unsentBytes).toBe(0));
    await eventually(() => {
      expect(call.bytesReceived).toBe(MANY * (FRAME.byteLength + 5));
    });
  });

  test("either side can close a link although the other side has not read its queued frames", async () => {
    const server = await TestHttp2Server.start((stream) => respondTo(stream));
    const opener = newTransport();
    const near = TestLink.open(opener, { address: server.address });
    const host = await hostLinks(newTransport());
    const caller = new Http2Caller(host.address);
    caller.begin({ ":path": LINK });
    const far = await host.first();
    for (const side of [near, far]) {
      await flood(side);
      side.link.close();
    }
    await eventually(() => expect(opener.connectionCount).toBe(0));
    await eventually(() => expect(server.sockets.size).toBe(0));
    await caller.waitForClose();
    expect([near.ends, far.ends]).toEqual([[], []]);
    expect([near.link.unsentBytes, far.link.unsentBytes]).toEqual([0, 0]);
  });
});

describe("the lifetime of a link", () => {
  test("an idle link stays open for a day, despite the transport's call timeouts and idle timeout", async () => {
    useFakeTimers();
    const host = await hostLinks(newTransport(), (link) => link.send("welcome"), SHORT);
    const caller = newTransport();
    const near = TestLink.open(caller, { address: host.address, timeoutMs: FAKE_TIMEOUT_MS });
    await eventually(() => expect(near.texts).toEqual(["welcome"]));
    const far = await host.first();
    await vi.advanceTimersByTimeAsync(24 * 60 * 60_000);
    near.send("still here");
    far.send("I too");
    await eventually(() => expect(far.texts).toEqual(["still here"]));
    await eventually(() => expect(near.texts).toEqual(["welcome", "I too"]));
    expect([...near.ends, ...far.ends]).toEqual([]);
  });

  test("the server keeps a silent caller's link open for a day, and sends it no pings", async () => {
    useFakeTimers();
    const host = await hostLinks(newTransport());
    const caller = new Http2Caller(host.address);
    const call = caller.begin({ ":path": LINK }).read();
    const far = await host.first();
    await vi.advanceTimersByTimeAsync(24 * 60 * 60_000);
    far.send("hello");
    await eventually(() => expect(call.bytesReceived).toBe(10));
    expect(caller).toMatchObject({ hasGoaway: false, isClosed: false, pings: 0 });
    expect(far.ends).toEqual([]);
  });
});

describe("a link breaks", () => {
  test("a link is reported as broken on both sides when its connection is cut", async () => {
    const road = await Road.build();
    const host = await hostLinks(newTransport(), (link) => link.send("welcome"));
    road.leadTo(host.address);
    const caller = newTransport();
    const near = TestLink.open(caller, { address: road.address });
    await eventually(() => expect(near.texts).toEqual(["welcome"]));
    const far = await host.first();
    road.cut();
    const unreachable = { type: "broken", error: { code: "CALL_UNREACHABLE" } };
    for (const side of [near, far]) expect(await side.ended()).toMatchObject(unreachable);
    expect(caller.connectionCount).toBe(0);
  });

  test.each(["cut", "reset"] as const)(
    "a link is reported as broken when its connection is %s while many frames are queued",
    async (end) => {
      const server = await TestHttp2Server.start((stream) => {
        respondTo(stream);
        stream.once("data", () => server[end]());
      });
      const caller = newTransport();
      const near = TestLink.open(caller, { address: server.address });
      for (let count = 0; count < MANY; count += 1) near.link.send(FRAME);
      const unreachable = { type: "broken", error: { code: "CALL_UNREACHABLE" } };
      expect(await near.ended()).toMatchObject(unreachable);
      expect(near.link.unsentBytes).toBe(0);
      expect(caller.connectionCount).toBe(0);
    },
  );

  test("a link breaks if the side that opened it sends a frame above the other side's maxMessageBytes", async () => {
    const host = await hostLinks(newTransport({ maxMessageBytes: 1_000 }));
    const near = TestLink.open(newTransport(), { address: host.address });
    near.link.send(new Uint8Array(1_000));
    near.link.send(new Uint8Array(1_001));
    expect(await near.ended()).toMatchObject({
      type: "broken",
      error: { code: "CALL_FAILED", message: expect.stringContaining("RESOURCE_EXHAUSTED") },
    });
    const far = await host.first();
    expect((await far.ended()).type).toBe("broken");
    expect(far.frames.map(({ byteLength }) => byteLength)).toEqual([1_000]);
  });

  test("a link breaks if the side that accepted it sends a frame above the other side's maxMessageBytes", async () => {
    const host = await hostLinks(newTransport(), ({ link }) => {
      link.send(new Uint8Array(1_000));
      link.send(new Uint8Array(1_001));
    });
    const near = TestLink.open(newTransport({ maxMessageBytes: 1_000 }), { address: host.address });
    expect(await near.ended()).toMatchObject({
      type: "broken",
      error: { code: "CALL_FAILED", message: expect.stringContaining("RESOURCE_EXHAUSTED") },
    });
    expect(near.frames.map(({ byteLength }) => byteLength)).toEqual([1_000]);
    await (await host.first()).ended();
  });

  test("a link breaks, with the server's message, if the server ends it with the gRPC status INTERNAL", async () => {
    const server = await TestHttp2Server.start((stream) => {
      respondTo(stream, { "grpc-status": "13", "grpc-message": "out of order" });
      stream.end();
    });
    const near = TestLink.open(newTransport(), { address: server.address });
    expect(await near.ended()).toMatchObject({
      type: "broken",
      error: { code: "CALL_FAILED", message: `${server.address}: INTERNAL: out of order` },
    });
  });

  test("a link to a web server that answers 404 is reported as broken, and the server is not mistaken for a legacy peer", async () => {
    const server = await TestHttp2Server.start((stream) => {
      stream.respond({ ":status": 404, "content-type": "text/plain" });
      stream.end("no such page");
    });
    const near = TestLink.open(newTransport(), { address: server.address });
    expect(await near.ended()).toMatchObject({
      type: "broken",
      error: { message: `${server.address}: UNIMPLEMENTED: Received HTTP status code 404` },
    });
  });
});

describe("a link that is left half open", () => {
  test("the server closes the connection of a caller that keeps its side of a link open after the server has closed the link", async () => {
    const host = await hostLinks(newTransport(), ({ link }) => link.close(), SHORT);
    const caller = new Http2Caller(host.address);
    const call = caller.begin({ ":path": LINK }).read();
    expect(await call.status()).toBe("0 OK");
    await caller.waitForClose();
  });

  test("the server closes the connection of a caller that keeps its side of a link open after the server has refused the link", async () => {
    const host = await hostLinks(
      newTransport(),
      ({ link }) => link.refuse("not \ud800 you"),
      SHORT,
    );
    const caller = new Http2Caller(host.address);
    const call = caller.begin({ ":path": LINK }).read();
    expect(await call.status()).toBe("9 not \ufffd you");
    await caller.waitForClose();
  });

  test("a caller that closes a link also closes its connection, even if the server keeps its side of the link open", async () => {
    const server = await TestHttp2Server.start((stream) => {
      stream.resume();
      respondTo(stream);
    });
    const caller = newTransport();
    const near = TestLink.open(caller, { address: server.address });
    await eventually(() => expect(server.sockets.size).toBe(1));
    near.link.close();
    await eventually(() => expect(server.sockets.size).toBe(0));
    expect(caller.connectionCount).toBe(0);
    expect(near.ends).toEqual([]);
  });
});

test("a server still accepts calls after many more port probes than its maxInboundConnections", async () => {
  const host = await hostLinks(newTransport({ maxInboundConnections: 2 }));
  const caller = newTransport();
  for (let count = 0; count < 50; count += 1) {
    // Use a new transport for each probe, because a single transport rate-limits its probes of a port.
    expect(await portProbeBy(newTransport(), host.address)).toBe("accepted");
  }
  await eventually(async () => {
    const outcome = await callBy(caller, { address: host.address, messages: [message("hello")] });
    expect(textsOf(outcome)).toEqual(["hello"]);
  });
});
