// Tests the gRPC server against callers that misbehave. Each must be answered or disconnected in bounded time, without
// affecting other callers.

import { connect } from "node:net";
import { gzipSync } from "node:zlib";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import * as platformTimers from "../../../src/base/platform-timers.js";
import { EAGER_SESSIONS } from "../../../src/transport/grpc/grpc-server.js";
import type { TransportLimits } from "../../../src/transport/grpc/grpc-transport.js";
import type { CallHandler, ListenOptions } from "../../../src/transport/transport.js";
import { eventually } from "../../support/eventually.js";
import { portOf } from "../../support/hosts.js";
import {
  callBy,
  echo,
  errorOf,
  listenWith,
  message,
  newTransport,
  textsOf,
  UNARY,
} from "./calling.js";
import { FAKE_TIMEOUT_MS, useFakeTimers } from "./fake-timers.js";
import { FRAME } from "./frames.js";
import { framed, Http2Caller } from "./http2-caller.js";
import { RawCaller } from "./raw-caller.js";

/** Starts a gRPC server with short timeouts, and returns its address. */
async function startServer(
  handler: CallHandler,
  options: Partial<ListenOptions & TransportLimits> = {},
): Promise<string> {
  const patience = { receiveTimeoutMs: 500, sendTimeoutMs: 500 };
  return listenWith(newTransport(options), handler, { ...patience, ...options });
}

/** Checks that the server still answers another caller. */
async function expectServing(address: string): Promise<void> {
  const outcome = await callBy(newTransport(), { address, messages: [message("are you there?")] });
  expect(textsOf(outcome)).toEqual(["are you there?"]);
}

/** Blocks the thread, like a stopped process or a busy application. */
function blockThread(durationMs: number): void {
  const endMs = performance.now() + durationMs;
  while (performance.now() < endMs);
}

describe("a caller that does not finish its request", () => {
  test("the gRPC server answers a request that is still unfinished at receiveTimeoutMs from the messages received so far", async () => {
    const address = await startServer(echo);
    const call = new Http2Caller(address).begin().read().send("one").send("two");
    expect(await call.status()).toBe("0 OK");
    expect(call.bytesReceived).toBe(framed(message("one")).length + framed(message("two")).length);
  });

  test("the gRPC server restarts a request's receive timeout if its own process stalled while the request was arriving", async () => {
    // The server must not answer early, because a legacy peer treats an answer that arrives before it has sent
    // everything as an error.
    const address = await startServer(echo, { receiveTimeoutMs: 300 });
    const caller = new Http2Caller(address);
    const call = caller.begin().read().send("one");
    // Complete a second call, to be sure that the server has started processing the first call.
    expect(await caller.begin({ ":path": UNARY }).read().end().status()).toBe("0 OK");
    blockThread(800);
    call.send("two").end();
    expect(await call.status()).toBe("0 OK");
    expect(call.bytesReceived).toBe(framed(message("one")).length + framed(message("two")).length);
  });

  test("the gRPC server disconnects a caller that leaves its request unfinished even after it has been answered", async () => {
    const address = await startServer(echo);
    const caller = new Http2Caller(address);
    const call = caller.begin().read();
    expect(await call.status()).toBe("0 OK");
    await caller.waitForClose();
    expect(caller.hasGoaway).toBe(true);
    await expectServing(address);
  });

  test("the gRPC server disconnects a caller that keeps sending after its call has been answered", async () => {
    const address = await startServer(echo);
    const caller = new Http2Caller(address);
    const call = caller.begin().read();
    const sending = setInterval(() => call.stream.writable && call.send("more"), 5);
    onTestFinished(() => clearInterval(sending));
    expect(await call.status()).toBe("0 OK");
    await caller.waitForClose();
    await expectServing(address);
  });

  test("the gRPC server lets a caller's other calls finish before it closes the connection because of an unfinished request", async () => {
    const responds: (() => void)[] = [];
    const address = await startServer(
      (call, respond) => {
        if (call.method === UNARY) responds.push(() => respond(call.messages));
        else respond([]);
      },
      { sendTimeoutMs: 20_000 },
    );
    const caller = new Http2Caller(address);
    const sound = caller.begin({ ":path": UNARY }).read().send("sound").end();
    await eventually(() => expect(responds).toHaveLength(1));
    const unfinished = caller.begin().read();
    expect(await unfinished.status()).toBe("0 OK");
    await eventually(() => expect(caller.hasGoaway).toBe(true));

    responds[0]?.();
    expect(await sound.status()).toBe("0 OK");
    unfinished.end();
    await caller.waitForClose();
  });

  test("the gRPC server keeps serving after callers disconnect in the middle of their calls, even if a handler answers later", async () => {
    const responds: (() => void)[] = [];
    const address = await startServer(
      (call, respond) => {
        if (call.messages.length === 0) responds.push(() => respond([message("too late")]));
        else respond(call.messages);
      },
      { receiveTimeoutMs: 20_000 },
    );
    const sending = new Http2Caller(address);
    sending.begin().send("half of it");
    const waiting = new Http2Caller(address);
    waiting.begin().end();
    await eventually(() => expect(responds).toHaveLength(1));
    sending.session.destroy();
    waiting.session.destroy();
    await Promise.all([sending.waitForClose(), waiting.waitForClose()]);
    await expectServing(address);
    for (const respond of responds) respond();
    await expectServing(address);
  });
});

describe("a caller that does not read", () => {
  /** A response of 32 MiB, far more than the flow-control windows and buffers between server and caller can hold. */
  const ANSWER = new Array<Uint8Array>(512).fill(new Uint8Array(65_536));

  /** Answers a call that has no messages with the 32 MiB `ANSWER`, and echoes any other call. */
  const muchOrEcho: CallHandler = (call, respond) => {
    respond(call.messages.length === 0 ? ANSWER : call.messages);
  };

  test("the gRPC server disconnects a caller when its answer has stayed unread for sendTimeoutMs, and still serves other callers", async () => {
    useFakeTimers();
    const address = await startServer(muchOrEcho, { sendTimeoutMs: FAKE_TIMEOUT_MS });
    const caller = new Http2Caller(address);
    const call = caller.begin().end();
    await eventually(() => expect(call.stream.readableLength).toBeGreaterThan(0));
    await expectServing(address);
    expect(caller.isClosed).toBe(false);
    await vi.advanceTimersByTimeAsync(FAKE_TIMEOUT_MS);
    await caller.waitForClose();
    await expectServing(address);
  });

  test("the gRPC server disconnects a caller that stops reading from its TCP socket", async () => {
    // Allow only one connection, so that another caller is served only after this caller has been disconnected.
    const address = await startServer(muchOrEcho, { maxInboundConnections: 1 });
    const caller = await RawCaller.start(address);
    caller.openWindows();
    caller.beginCall(1);
    caller.endCall(1);
    await eventually(() => expect(caller.framesOf(FRAME.data, 1).length).toBeGreaterThan(0));
    caller.socket.pause();
    await eventually(() => expectServing(address));
    caller.socket.resume();
    await caller.waitForClose();
  });

  test("the gRPC server sends the complete answer to a caller that reads slowly but finishes within sendTimeoutMs", async () => {
    const address = await startServer(muchOrEcho, { sendTimeoutMs: 20_000 });
    const call = new Http2Caller(address).begin().end();
    call.stream.on("readable", () => {
      setImmediate(() => {
        const bytes: Buffer | null = call.stream.read();
        call.bytesReceived += bytes?.byteLength ?? 0;
      });
    });
    expect(await call.status()).toBe("0 OK");
    const sent = ANSWER.reduce((sum, answer) => sum + framed(answer).byteLength, 0);
    expect(call.bytesReceived).toBe(sent);
  });
});

describe("a caller that does not speak gRPC", () => {
  const NONSENSE = {
    "an HTTP/1.1 request": "GET / HTTP/1.1\r\nHost: peer\r\n\r\n",
    "random bytes": Buffer.from(Array.from({ length: 4_096 }, (_, index) => (index * 197) % 256)),
    "a TLS greeting": Buffer.from("160301020001000001fc0303", "hex"),
    "HTTP/2 that turns into nonsense": `PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n${"nonsense".repeat(64)}`,
  };

  test.each(Object.entries(NONSENSE))(
    "the gRPC server disconnects a caller that sends %s, and keeps serving",
    async (_, bytes) => {
      const address = await startServer(echo);
      const caller = await RawCaller.connect(address);
      caller.socket.write(bytes);
      await caller.waitForClose();
      await expectServing(address);
    },
  );

  test.each([
    ["a content type other than gRPC's", { "content-type": "text/html" }, "no status, but 0"],
    ["an unknown method", { ":path": "/no/such" }, "12 The server does not implement"],
    ["a malformed deadline", { "grpc-timeout": "soon" }, '13 Invalid grpc-timeout value "soon"'],
    ["a deadline that has passed", { "grpc-timeout": "0m" }, "4 Deadline exceeded"],
  ])("the gRPC server fails a call with %s, and keeps serving", async (_, headers, status) => {
    const address = await startServer(echo);
    const call = new Http2Caller(address).begin(headers).read();
    expect(await call.status()).toContain(status);
    await expectServing(address);
  });
});

describe("idle connections at the gRPC server", () => {
  const MINUTE_MS = 60_000;

  test.each<[string, (address: string) => Promise<RawCaller>]>([
    ["has never sent anything", (address) => RawCaller.connect(address)],
    ["has sent only the start of the HTTP/2 handshake", (address) => RawCaller.start(address)],
    [
      "has sent the start of the HTTP/2 handshake and then nonsense",
      async (address) => {
        const caller = await RawCaller.start(address);
        await eventually(() => expect(caller.framesOf(FRAME.settings, 0)).not.toEqual([]));
        caller.socket.write("nonsense".repeat(20));
        return caller;
      },
    ],
  ])(
    "the gRPC server closes a connection that %s, even if the client keeps its side open",
    async (_, open) => {
      useFakeTimers();
      const address = await startServer(echo);
      const caller = await open(address);
      const other = new Http2Caller(address);
      expect(await other.begin().read().end().status()).toBe("0 OK");
      await vi.advanceTimersByTimeAsync(2 * MINUTE_MS);
      await caller.waitForClose();
      expect(other).toMatchObject({ hasGoaway: false, isClosed: false });
    },
  );

  test("the gRPC server closes a previously used connection after it has been idle for an hour", async () => {
    useFakeTimers();
    const address = await startServer(echo, { sendTimeoutMs: 30_000 });
    const [idle, other] = [new Http2Caller(address), new Http2Caller(address)];
    for (const caller of [idle, other]) {
      expect(await caller.begin().read().end().status()).toBe("0 OK");
    }
    await vi.advanceTimersByTimeAsync(59 * MINUTE_MS);
    expect(await other.begin().read().end().status()).toBe("0 OK");
    expect(idle).toMatchObject({ hasGoaway: false, isClosed: false });
    await vi.advanceTimersByTimeAsync(MINUTE_MS);
    await eventually(() => expect(idle.hasGoaway).toBe(true));
    await idle.waitForClose();
    expect(other).toMatchObject({ hasGoaway: false, isClosed: false });
  });

  test("the gRPC server does not treat a connection with a pending call as idle, and sends it no keepalive pings", async () => {
    useFakeTimers();
    const responds: (() => void)[] = [];
    const address = await startServer((_, respond) => responds.push(() => respond([])));
    const caller = new Http2Caller(address);
    const call = caller.begin().read().end();
    await eventually(() => expect(responds).toHaveLength(1));
    await vi.advanceTimersByTimeAsync(24 * 60 * MINUTE_MS);
    responds[0]?.();
    expect(await call.status()).toBe("0 OK");
    expect(caller).toMatchObject({ hasGoaway: false, isClosed: false, pings: 0 });
  });
});

describe("limits on callers", () => {
  test("the gRPC server closes a new connection beyond maxInboundConnections if all existing connections have calls", async () => {
    const answers: (() => void)[] = [];
    const address = await startServer((_, respond) => answers.push(() => respond([])), {
      maxInboundConnections: 2,
    });
    const calls = [new Http2Caller(address), new Http2Caller(address)].map((caller) =>
      caller.begin().read().end(),
    );
    await eventually(() => expect(answers).toHaveLength(2));
    const third = await RawCaller.connect(address);
    await third.waitForClose();
    for (const answer of answers.splice(0)) answer();
    for (const call of calls) expect(await call.status()).toBe("0 OK");
    const next = new Http2Caller(address).begin().read().end();
    await eventually(() => expect(answers).toHaveLength(1));
    answers[0]?.();
    expect(await next.status()).toBe("0 OK");
  });

  test("at maxInboundConnections, the gRPC server evicts connections without a call to admit new callers", async () => {
    const address = await startServer(echo, { maxInboundConnections: 3 });
    const silent: RawCaller[] = [];
    for (let count = 0; count < 5; count += 1) silent.push(await RawCaller.connect(address));
    for (const one of silent.slice(0, 2)) await one.waitForClose();
    await expectServing(address);
  });

  test("with many connections open, the gRPC server starts no HTTP/2 session for a client that sends nothing, and still serves other clients", {
    tags: "slow",
  }, async () => {
    const address = await startServer(echo);
    for (let count = 0; count < EAGER_SESSIONS; count += 1) await RawCaller.connect(address);
    const silent = await RawCaller.connect(address);
    await expectServing(address);
    expect(silent.framesOf(FRAME.settings, 0)).toEqual([]);
  });

  test("the gRPC server refuses a call beyond maxCallsPerConnection without affecting the connection's other calls", async () => {
    const responds: (() => void)[] = [];
    const address = await startServer((_, respond) => responds.push(() => respond([])), {
      maxCallsPerConnection: 2,
    });
    const caller = await RawCaller.start(address);
    for (const streamId of [1, 3, 5]) {
      caller.beginCall(streamId);
      caller.endCall(streamId);
    }
    await eventually(() => expect(caller.framesOf(FRAME.rstStream, 5)).toHaveLength(1));
    expect(caller.framesOf(FRAME.rstStream, 5)[0]?.payload).toEqual(Buffer.from([0, 0, 0, 7]));
    await eventually(() => expect(responds).toHaveLength(2));
    for (const respond of responds) respond();
    await eventually(() => {
      expect([1, 3].map((streamId) => caller.hasEnded(streamId))).toEqual([true, true]);
    });
  });

  test("the gRPC server answers a burst of maxCallsPerSecond calls, and closes a connection that sends one call more", async () => {
    const cut: string[] = [];
    const options = { maxCallsPerSecond: 3, onTooFast: (from: string) => cut.push(from) };
    const address = await startServer(echo, options);
    const callAtOnce = async (count: number): Promise<RawCaller> => {
      const caller = await RawCaller.start(address);
      caller.socket.cork();
      for (let call = 0; call < count; call += 1) {
        caller.beginCall(2 * call + 1);
        caller.endCall(2 * call + 1);
      }
      caller.socket.uncork();
      return caller;
    };
    const steady = await callAtOnce(3);
    await eventually(() => {
      expect([1, 3, 5].map((streamId) => steady.hasEnded(streamId))).toEqual([true, true, true]);
    });
    expect(cut).toEqual([]);
    const hasty = await callAtOnce(4);
    await hasty.waitForClose();
    expect(cut).toHaveLength(1);
    expect(steady.isClosed).toBe(false);
    await expectServing(address);
  });

  test("the gRPC server tolerates a burst of 200 cancelled calls (RST_STREAM) on a connection, and closes the connection at the next cancellation", async () => {
    const clock = vi.spyOn(platformTimers, "monotonicMs").mockReturnValue(5_000);
    onTestFinished(() => clock.mockRestore());
    const cut: string[] = [];
    const address = await startServer(echo, { onTooFast: (from: string) => cut.push(from) });
    const caller = await RawCaller.start(address);
    const reset = (streamId: number): void => {
      caller.beginCall(streamId);
      caller.sendFrame(FRAME.rstStream, 0, streamId, Buffer.of(0, 0, 0, 8));
    };
    for (let call = 0; call < 200; call += 1) reset(2 * call + 1);
    caller.beginCall(401);
    caller.endCall(401);
    await eventually(() => expect(caller.hasEnded(401)).toBe(true));
    expect(cut).toEqual([]);
    reset(403);
    await caller.waitForClose();
    expect(cut).toHaveLength(1);
    await expectServing(address);
  });

  test("the gRPC server fails a call with a message above maxMessageBytes, without affecting other calls", async () => {
    const responds: (() => void)[] = [];
    const address = await startServer(
      (call, respond) => {
        if (call.method === UNARY) responds.push(() => respond(call.messages));
        else respond(call.messages);
      },
      { maxMessageBytes: 1_000, receiveTimeoutMs: 20_000, sendTimeoutMs: 20_000 },
    );
    const caller = newTransport();
    const other = callBy(caller, { address, method: UNARY, messages: [message("other")] });
    await eventually(() => expect(responds).toHaveLength(1));

    const fits = await callBy(caller, { address, messages: [new Uint8Array(1_000)] });
    expect(fits.type).toBe("answered");
    const tooBig = await callBy(caller, { address, messages: [new Uint8Array(1_001)] });
    expect(errorOf(tooBig)).toMatchObject({
      code: "CALL_FAILED",
      message: expect.stringContaining("RESOURCE_EXHAUSTED"),
    });
    responds[0]?.();
    expect(textsOf(await other)).toEqual(["other"]);
    await expectServing(address);
  });

  test("the gRPC server counts a compressed message against maxMessageBytes with its decompressed size", async () => {
    const address = await startServer(echo, { maxMessageBytes: 1_000 });
    const caller = new Http2Caller(address);
    const gzip = { "grpc-encoding": "gzip" };
    const small = caller.begin(gzip).read();
    small.stream.end(framed(gzipSync(message("small")), { isCompressed: true }));
    expect(await small.status()).toBe("0 OK");
    expect(small.bytesReceived).toBe(framed(message("small")).byteLength);

    const bomb = caller.begin(gzip).read();
    bomb.stream.end(framed(gzipSync(new Uint8Array(100_000)), { isCompressed: true }));
    expect(await bomb.status()).toMatch(/^8 Received message that decompresses/);
    await expectServing(address);
  });
});

describe("listening", () => {
  test("listening on an IP address of another machine fails with LISTEN_FAILED", async () => {
    await expect(startServer(echo, { address: "192.0.2.1:0" })).rejects.toMatchObject({
      code: "LISTEN_FAILED",
      message: expect.stringContaining("192.0.2.1:0 (EADDRNOTAVAIL)"),
    });
  });

  test("listening on a host name that cannot be resolved fails with LISTEN_FAILED, and the transport can then listen elsewhere", async () => {
    const transport = newTransport();
    const address = "no-such-host.invalid:0";
    await expect(listenWith(transport, echo, { address })).rejects.toMatchObject({
      code: "LISTEN_FAILED",
    });
    await expectServing(await listenWith(transport, echo));
  });

  test("listening fails with STOPPED if the transport closes before the host name is resolved", async () => {
    const transport = newTransport();
    const listening = listenWith(transport, echo, { address: "localhost:0" });
    const expectation = expect(listening).rejects.toMatchObject({ code: "STOPPED" });
    await transport.close();
    await expectation;
  });
});

test("the gRPC server keeps serving after callers reset their connections at different stages of a call", async () => {
  const address = await startServer(echo);
  const moments: ((caller: RawCaller) => void)[] = [
    () => {},
    (caller) => caller.beginCall(1),
    (caller) => {
      caller.beginCall(1);
      caller.sendMessage(1, message("half"));
    },
    (caller) => {
      caller.beginCall(1);
      caller.endCall(1);
    },
  ];
  for (const act of moments) {
    const caller = await RawCaller.start(address);
    act(caller);
    caller.socket.resetAndDestroy();
    await expectServing(address);
  }
  const socket = connect(portOf(address), "127.0.0.1");
  socket.on("error", () => {});
  socket.resetAndDestroy();
  await expectServing(address);
});
