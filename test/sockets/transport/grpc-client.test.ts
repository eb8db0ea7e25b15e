// Tests the gRPC client against servers that misbehave. Each call must end in time with an explanatory error, leak
// nothing, and not affect the next call.

import type { ServerHttp2Stream } from "node:http2";
import { connect } from "node:net";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { eventually } from "../../support/eventually.js";
import { portOf, unusedAddress } from "../../support/hosts.js";
import {
  callBy,
  errorOf,
  message,
  messagesOf,
  newTransport,
  STREAM,
  textsOf,
  UNARY,
} from "./calling.js";
import { FAKE_TIMEOUT_MS, useFakeTimers } from "./fake-timers.js";
import { FRAME, FrameReader, frame } from "./frames.js";
import { framed } from "./http2-caller.js";
import {
  answering,
  answerNow,
  respondTo,
  type ServeCall,
  TestHttp2Server,
  TestTcpServer,
} from "./http2-server.js";

/** Serves each successive call with the next of these behaviours, and then keeps repeating the last. */
function oneAfterAnother(...serves: readonly ServeCall[]): ServeCall {
  let calls = 0;
  return (stream, path) => {
    serves[Math.min(calls, serves.length - 1)]?.(stream, path);
    calls += 1;
  };
}

const answerOk = answering(message("ok"));

describe("a call to a silent server", () => {
  test("fails with CALL_TIMEOUT, and every connection to the server is closed", async () => {
    const server = await TestTcpServer.start((socket) => socket.resume());
    const caller = newTransport();
    const { address } = server;
    useFakeTimers();
    const calls = Array.from({ length: 20 }, () =>
      callBy(caller, { address, timeoutMs: FAKE_TIMEOUT_MS }),
    );
    await eventually(() => expect(server.connections).toBeGreaterThan(0));
    await vi.advanceTimersByTimeAsync(FAKE_TIMEOUT_MS);
    const outcomes = await Promise.all(calls);
    expect(new Set(outcomes.map((outcome) => errorOf(outcome).code))).toEqual(
      new Set(["CALL_TIMEOUT"]),
    );
    expect(errorOf(outcomes[0] ?? expect.fail()).message).toBe(
      `${address} did not answer within ${FAKE_TIMEOUT_MS} ms`,
    );
    expect(caller.connectionCount).toBe(0);
    // The server never closes a connection itself, so the caller must have closed each of them.
    await eventually(() => {
      expect(Array.from(server.sockets, (socket) => socket.readableEnded)).not.toContain(false);
    });
  });

  test("fails with CALL_TIMEOUT if the server does not read a large request", async () => {
    const server = await TestHttp2Server.start((stream) => stream.pause());
    const caller = newTransport();
    const outcome = await callBy(caller, {
      address: server.address,
      messages: messagesOf(100_000),
      timeoutMs: 1_000,
    });
    expect(errorOf(outcome).code).toBe("CALL_TIMEOUT");
    await eventually(() => expect(server.sessions.size).toBe(0));
  });

  test("fails with CALL_TIMEOUT if the server's answer never ends", async () => {
    const server = await TestHttp2Server.start((stream) => {
      respondTo(stream);
      const chunk = Buffer.concat(messagesOf(1_000).map((one) => framed(one)));
      const writeMore = (): void => {
        while (stream.writable && stream.write(chunk));
        stream.once("drain", writeMore);
      };
      writeMore();
    });
    const request = { address: server.address, timeoutMs: 1_000, maxMessages: 10 };
    const outcome = await callBy(newTransport(), request);
    expect(errorOf(outcome).code).toBe("CALL_TIMEOUT");
    await eventually(() => expect(server.sessions.size).toBe(0));
  });

  test("that times out does not end another call on the same connection", async () => {
    const streams = new Map<string, ServerHttp2Stream>();
    const server = await TestHttp2Server.start((stream, path) => {
      streams.set(path, stream);
      stream.resume();
    });
    const caller = newTransport();
    const { address } = server;
    useFakeTimers();
    const slow = callBy(caller, { address, method: UNARY, timeoutMs: 600_000 });
    const lost = callBy(caller, { address, method: STREAM, timeoutMs: FAKE_TIMEOUT_MS });
    await eventually(() => expect(streams.size).toBe(2));
    await vi.advanceTimersByTimeAsync(FAKE_TIMEOUT_MS);
    expect(errorOf(await lost).code).toBe("CALL_TIMEOUT");
    await eventually(() => expect(streams.get(STREAM)?.closed).toBe(true));

    const stream = streams.get(UNARY) ?? expect.fail("the call is not there");
    expect(stream.closed).toBe(false);
    answerNow(stream, message("ok"));
    expect(textsOf(await slow)).toEqual(["ok"]);
    expect(server.connections).toBe(1);
    // The connection is not used again, and closes with its last call.
    expect(caller.connectionCount).toBe(0);
    await eventually(() => expect(server.sessions.size).toBe(0));
  });
});

describe("a server that is not a peer", () => {
  test.each([
    ["nonsense", "nonsense".repeat(100)],
    ["HTTP/1.1", "HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n"],
    ["an empty greeting, then nonsense", `\0\0\0\x04\0\0\0\0\0${"nonsense".repeat(100)}`],
    ["one zero byte after another", Buffer.alloc(100_000)],
  ])("and answers with %s causes CALL_UNREACHABLE or CALL_FAILED immediately", async (_, bytes) => {
    const server = await TestTcpServer.start((socket) => {
      socket.resume();
      socket.write(bytes);
    });
    const caller = newTransport();
    const outcome = await callBy(caller, { address: server.address, timeoutMs: 600_000 });
    expect(["CALL_UNREACHABLE", "CALL_FAILED"]).toContain(errorOf(outcome).code);
    expect(errorOf(outcome).message).toMatch(/^127\.0\.0\.1:\d+: \S/);
    expect(caller.connectionCount).toBe(0);
    await eventually(() => {
      expect(Array.from(server.sockets, (socket) => socket.readableEnded)).not.toContain(false);
    });
  });

  test.each<[string, ServeCall, string]>([
    [
      "HTTP 404",
      (stream) => stream.respond({ ":status": 404 }, { endStream: true }),
      "CALL_UNSUPPORTED",
    ],
    [
      "HTTP 503",
      (stream) => stream.respond({ ":status": 503 }, { endStream: true }),
      "CALL_UNREACHABLE",
    ],
    [
      "HTTP 200 without a status",
      (stream) => stream.respond({ ":status": 200 }, { endStream: true }),
      "CALL_FAILED",
    ],
    ["a reset of the call", (stream) => stream.close(2), "CALL_FAILED"],
    ["a refused stream", (stream) => stream.close(7), "CALL_UNREACHABLE"],
    [
      "a status that does not exist",
      (stream) => {
        respondTo(stream, { "grpc-status": "99" });
        stream.end();
      },
      "CALL_FAILED",
    ],
    [
      "half a message",
      (stream) => {
        respondTo(stream);
        stream.end(Buffer.from([0, 0, 0, 0, 9, 1]));
      },
      "answered",
    ],
  ])(
    "and answers with %s gives the expected outcome, and the next call succeeds",
    async (_, serve, expected) => {
      const server = await TestHttp2Server.start(oneAfterAnother(serve, answerOk));
      const caller = newTransport();
      const { address } = server;
      const outcome = await callBy(caller, { address });
      expect(outcome.type === "failed" ? outcome.error.code : outcome.type).toBe(expected);
      expect(textsOf(await callBy(caller, { address }))).toEqual(["ok"]);
    },
  );
});

describe("a connection that breaks", () => {
  test.each<[string, (server: TestHttp2Server) => void, Buffer]>([
    ["in the middle of the call", (server) => server.cut(), Buffer.alloc(0)],
    ["with a reset in the middle of the call", (server) => server.reset(), Buffer.alloc(0)],
    ["in the middle of the answer", (server) => server.cut(), framed(message("half of it"))],
    ["in the middle of a message", (server) => server.cut(), Buffer.from([0, 0, 0, 0, 9, 1])],
  ])(
    "%s fails the call immediately, and the next call uses a new connection",
    async (_, breakIt, part) => {
      let isFirst = true;
      const server = await TestHttp2Server.start((stream, path) => {
        if (!isFirst) return answerOk(stream, path);
        isFirst = false;
        respondTo(stream);
        stream.write(part, () => setImmediate(() => breakIt(server)));
      });
      const caller = newTransport();
      const { address } = server;
      const failed = await callBy(caller, { address, timeoutMs: 600_000 });
      expect(errorOf(failed).code).toBe("CALL_UNREACHABLE");
      expect(textsOf(await callBy(caller, { address }))).toEqual(["ok"]);
      expect(server.connections).toBe(2);
    },
  );

  test("while it is idle is replaced without a failed call", async () => {
    const server = await TestHttp2Server.start(answerOk);
    const caller = newTransport();
    const { address } = server;
    for (let round = 1; round <= 5; round += 1) {
      expect(textsOf(await callBy(caller, { address }))).toEqual(["ok"]);
      expect(server.connections).toBe(round);
      // The next call starts in the same tick, before the caller can notice that the connection was cut.
      server.cut();
    }
  });

  test("on every call fails the call after one retry", async () => {
    const server = await TestHttp2Server.start(oneAfterAnother(answerOk, () => server.cut()));
    const caller = newTransport();
    const { address } = server;
    expect(textsOf(await callBy(caller, { address }))).toEqual(["ok"]);
    const outcome = await callBy(caller, { address, timeoutMs: 600_000 });
    expect(errorOf(outcome).code).toBe("CALL_UNREACHABLE");
    expect(server.connections).toBe(2);
  });

  test("after part of an answer arrived causes no retry", async () => {
    const server = await TestHttp2Server.start(
      oneAfterAnother(answerOk, (stream) => {
        respondTo(stream);
        stream.write(framed(message("half of it")), () => setImmediate(() => server.cut()));
      }),
    );
    const caller = newTransport();
    const { address } = server;
    expect(textsOf(await callBy(caller, { address }))).toEqual(["ok"]);
    expect(errorOf(await callBy(caller, { address })).code).toBe("CALL_UNREACHABLE");
    expect(server.connections).toBe(1);
  });
});

describe("a server that sends GOAWAY", () => {
  const NOTHING = Buffer.alloc(0);
  const SETTINGS = frame({ type: FRAME.settings, flags: 0, streamId: 0, payload: NOTHING });
  /** A GOAWAY without an error: no call has been accepted, and none will be. */
  const GOAWAY = frame({ type: FRAME.goaway, flags: 0, streamId: 0, payload: Buffer.alloc(8) });

  // Node before 20.18 reports this GOAWAY as a stream error, hence the two possible codes.
  test("before the first call causes CALL_UNREACHABLE or CALL_FAILED", async () => {
    const server = await TestTcpServer.start((socket) => {
      socket.resume();
      socket.write(Buffer.concat([SETTINGS, GOAWAY]));
    });
    const caller = newTransport();
    const outcome = await callBy(caller, { address: server.address, timeoutMs: 600_000 });
    expect(errorOf(outcome).code).toMatch(/^CALL_(UNREACHABLE|FAILED)$/);
    expect(server.connections).toBe(1);
  });

  test("for a call that it has not accepted causes CALL_UNREACHABLE", async () => {
    const server = await TestTcpServer.start((socket) => {
      socket.write(SETTINGS);
      const reader = new FrameReader();
      socket.on("data", (bytes: Buffer) => {
        const hasCall = reader.read(bytes).some(({ type }) => type === FRAME.headers);
        if (hasCall) socket.write(GOAWAY);
      });
    });
    const caller = newTransport();
    const outcome = await callBy(caller, { address: server.address, timeoutMs: 600_000 });
    expect(errorOf(outcome).code).toBe("CALL_UNREACHABLE");
    expect(server.connections).toBe(1);
  });

  test("still answers the call that it accepted, and the next call uses a new connection", async () => {
    const server = await TestHttp2Server.start((stream) => {
      stream.session?.goaway(0);
      answerNow(stream, message("ok"));
    });
    const caller = newTransport();
    const { address } = server;
    expect(textsOf(await callBy(caller, { address }))).toEqual(["ok"]);
    expect(textsOf(await callBy(caller, { address }))).toEqual(["ok"]);
    expect(server.connections).toBe(2);
  });
});

test("an address that refused a connection is not redialled in the background before the next call", async () => {
  useFakeTimers();
  const address = await unusedAddress();
  const caller = newTransport();
  expect(errorOf(await callBy(caller, { address })).code).toBe("CALL_UNREACHABLE");
  const server = await TestTcpServer.start(() => {}, { port: portOf(address) });
  await vi.advanceTimersByTimeAsync(60_000);
  // Any connection that the caller made while the timers advanced would be accepted before this probe.
  const probe = connect(portOf(address), "127.0.0.1");
  onTestFinished(() => void probe.destroy());
  await eventually(() => {
    const ports = Array.from(server.sockets, (socket) => socket.remotePort);
    expect(ports).toContain(probe.localPort);
  });
  expect(server.connections).toBe(1);
});

describe("a healthy connection", () => {
  test("stays in use after a call of a method that the server does not implement", async () => {
    const server = await TestHttp2Server.start((stream, path) => {
      if (path === UNARY) return answerOk(stream, path);
      respondTo(stream, { "grpc-status": "12", "grpc-message": "no such method" });
      stream.end();
    });
    const caller = newTransport();
    const { address } = server;
    for (let round = 0; round < 3; round += 1) {
      expect(errorOf(await callBy(caller, { address })).code).toBe("CALL_UNSUPPORTED");
      expect(textsOf(await callBy(caller, { address, method: UNARY }))).toEqual(["ok"]);
    }
    expect(server.connections).toBe(1);
  });

  test("stays in use after an answer that arrived before the request was fully sent", async () => {
    const server = await TestHttp2Server.start((stream) => {
      respondTo(stream);
      stream.end(framed(message("enough")));
    });
    const caller = newTransport();
    const request = { address: server.address, messages: messagesOf(50_000) };
    expect(textsOf(await callBy(caller, request))).toEqual(["enough"]);
    expect(textsOf(await callBy(caller, request))).toEqual(["enough"]);
    expect(server.connections).toBe(1);
  });

  test("gets no keepalive pings, either while idle or during a call", async () => {
    useFakeTimers();
    const responds: (() => void)[] = [];
    const server = await TestHttp2Server.start((stream, path) => {
      if (path === UNARY) responds.push(() => answerNow(stream, message("ok")));
      else answerOk(stream, path);
    });
    const caller = newTransport();
    const { address } = server;
    const dayMs = 24 * 60 * 60 * 1_000;

    const long = callBy(caller, { address, method: UNARY, timeoutMs: 3 * dayMs });
    await eventually(() => expect(responds).toHaveLength(1));
    await vi.advanceTimersByTimeAsync(dayMs);
    responds[0]?.();
    expect(textsOf(await long)).toEqual(["ok"]);

    await vi.advanceTimersByTimeAsync(dayMs);
    expect(textsOf(await callBy(caller, { address }))).toEqual(["ok"]);
    expect(server.pings).toBe(0);
  });
});
