// Tests the gRPC client against servers that misbehave. Each call must end in time, leak nothing, and not affect the
// next call. A call that fails must have an explanatory error.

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

/**
 * Returns a handler that serves the first call with the first of `serves`, the second call with the second, and so on.
 * The last entry serves all remaining calls.
 */
function oneAfterAnother(...serves: readonly ServeCall[]): ServeCall {
  let calls = 0;
  return (stream, path) => {
    serves[Math.min(calls, serves.length - 1)]?.(stream, path);
    calls += 1;
  };
}

const answerOk = answering(message("ok"));

describe("a call to a silent server", () => {
  test("gRPC calls to a silent server fail with CALL_TIMEOUT, and the client closes every connection to that server", async () => {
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

  test("a gRPC call fails with CALL_TIMEOUT if the server does not read its large request", async () => {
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

  test("a gRPC call fails with CALL_TIMEOUT if the server's answer never ends", async () => {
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

  test("a gRPC call that times out does not end another call on the same connection", async () => {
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
    // After a timeout, the client does not reuse the connection, and closes it when its last call ends.
    expect(caller.connectionCount).toBe(0);
    await eventually(() => expect(server.sessions.size).toBe(0));
  });
});

describe("a server that is not a peer", () => {
  test.each([
    ["nonsense", "nonsense".repeat(100)],
    ["HTTP/1.1", "HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n"],
    [
      "an empty SETTINGS frame followed by nonsense",
      `\0\0\0\x04\0\0\0\0\0${"nonsense".repeat(100)}`,
    ],
    ["a long run of zero bytes", Buffer.alloc(100_000)],
  ])(
    "a gRPC call fails with CALL_UNREACHABLE or CALL_FAILED, and does not wait for its timeout, if the server answers with %s",
    async (_, bytes) => {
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
    },
  );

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
      "HTTP 200 without a gRPC status",
      (stream) => stream.respond({ ":status": 200 }, { endStream: true }),
      "CALL_FAILED",
    ],
    ["a stream reset", (stream) => stream.close(2), "CALL_FAILED"],
    ["REFUSED_STREAM", (stream) => stream.close(7), "CALL_UNREACHABLE"],
    [
      "an unknown gRPC status",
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
    "the gRPC client survives a server that answers with %s: the call ends with the expected outcome, and the next call succeeds",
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
    ["is closed before the first message of the answer", (server) => server.cut(), Buffer.alloc(0)],
    [
      "is reset before the first message of the answer",
      (server) => server.reset(),
      Buffer.alloc(0),
    ],
    [
      "is closed between two messages of the answer",
      (server) => server.cut(),
      framed(message("half of it")),
    ],
    [
      "is closed in the middle of a message",
      (server) => server.cut(),
      Buffer.from([0, 0, 0, 0, 9, 1]),
    ],
  ])(
    "a gRPC call on a new connection fails with CALL_UNREACHABLE if the connection %s, and the next call reconnects",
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

  test("the gRPC client replaces a connection that broke while idle, without failing the next call", async () => {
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

  test("a gRPC call on a reused connection is retried once if the server breaks the connection, and fails with CALL_UNREACHABLE if the new connection breaks too", async () => {
    const server = await TestHttp2Server.start(oneAfterAnother(answerOk, () => server.cut()));
    const caller = newTransport();
    const { address } = server;
    expect(textsOf(await callBy(caller, { address }))).toEqual(["ok"]);
    const outcome = await callBy(caller, { address, timeoutMs: 600_000 });
    expect(errorOf(outcome).code).toBe("CALL_UNREACHABLE");
    expect(server.connections).toBe(2);
  });

  test("a gRPC call is not retried if its connection breaks after part of the answer has arrived", async () => {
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
  /**
   * A GOAWAY frame with no error code and a last stream ID of 0: the server has accepted no call, and will accept none.
   */
  const GOAWAY = frame({ type: FRAME.goaway, flags: 0, streamId: 0, payload: Buffer.alloc(8) });

  // Node before 20.18 reports this GOAWAY as a stream error, so the test accepts either error code.
  test("a gRPC call fails with CALL_UNREACHABLE or CALL_FAILED if the server sends GOAWAY right after connecting", async () => {
    const server = await TestTcpServer.start((socket) => {
      socket.resume();
      socket.write(Buffer.concat([SETTINGS, GOAWAY]));
    });
    const caller = newTransport();
    const outcome = await callBy(caller, { address: server.address, timeoutMs: 600_000 });
    expect(errorOf(outcome).code).toMatch(/^CALL_(UNREACHABLE|FAILED)$/);
    expect(server.connections).toBe(1);
  });

  test("a gRPC call fails with CALL_UNREACHABLE if the server sends GOAWAY instead of accepting it", async () => {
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

  test("a gRPC call that the server accepted before its GOAWAY is still answered, and the next call uses a new connection", async () => {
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

test("the gRPC client does not redial an address in the background after that address refused a connection", async () => {
  useFakeTimers();
  const address = await unusedAddress();
  const caller = newTransport();
  expect(errorOf(await callBy(caller, { address })).code).toBe("CALL_UNREACHABLE");
  const server = await TestTcpServer.start(() => {}, { port: portOf(address) });
  await vi.advanceTimersByTimeAsync(60_000);
  // Open a marker connection. The server accepts connections in order, so once it has accepted this one, it has also
  // accepted any that the client made while the timers advanced.
  const probe = connect(portOf(address), "127.0.0.1");
  onTestFinished(() => void probe.destroy());
  await eventually(() => {
    const ports = Array.from(server.sockets, (socket) => socket.remotePort);
    expect(ports).toContain(probe.localPort);
  });
  expect(server.connections).toBe(1);
});

describe("a healthy connection", () => {
  test("the gRPC client keeps using a connection after calling a method that the server does not implement", async () => {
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

  test("the gRPC client keeps using a connection after an answer that arrived before the request was fully sent", async () => {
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

  test("the gRPC client sends no keepalive pings, either on an idle connection or during a call", async () => {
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
