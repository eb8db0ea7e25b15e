// Tests this package's gRPC client against a grpc-js server, to check that it interoperates with another gRPC
// implementation. grpc-server.isolated.test.ts tests this package's server.

import {
  Metadata,
  Server,
  ServerCredentials,
  type ServerDuplexStream,
  type ServerOptions,
  status,
} from "@grpc/grpc-js";
import { expect, onTestFinished, test, vi } from "vitest";
import { eventually } from "../../support/eventually.js";
import { callBy, errorOf, message, newTransport, STREAM, textsOf } from "./calling.js";
import { FAKE_TIMEOUT_MS, useFakeTimers } from "./fake-timers.js";

type Call = ServerDuplexStream<Buffer, Buffer>;

const identity = (bytes: Buffer): Buffer => bytes;
const METHOD = {
  path: STREAM,
  requestStream: true,
  responseStream: true,
  requestSerialize: identity,
  requestDeserialize: identity,
  responseSerialize: identity,
  responseDeserialize: identity,
};

async function serve(method: (call: Call) => void, options: ServerOptions = {}) {
  const server = new Server(options);
  onTestFinished(() => server.forceShutdown());
  server.addService({ method: METHOD }, { method });
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, bound) =>
      error === null ? resolve(bound) : reject(error),
    );
  });
  const address = `127.0.0.1:${port}`;
  const caller = newTransport({ maxMessageBytes: 1_000 });
  const call = (request: Partial<Parameters<typeof callBy>[1]> = {}) =>
    callBy(caller, { address, messages: [message("ping")], ...request });
  return { server, call };
}

function echo(call: Call): void {
  call.on("data", (bytes) => call.write(bytes)).on("end", () => call.end());
}

test.each([
  [status.NOT_FOUND, "CALL_FAILED"],
  [status.UNAVAILABLE, "CALL_UNREACHABLE"],
  [status.UNIMPLEMENTED, "CALL_UNSUPPORTED"],
  [status.DEADLINE_EXCEEDED, "CALL_TIMEOUT"],
])(
  "the gRPC client maps status %i from a grpc-js server to %s and keeps the status details, even in a trailers-only response",
  async (code, expected) => {
    for (const hasBody of [false, true]) {
      const { call } = await serve((one) => {
        if (hasBody) one.write(Buffer.from("half"));
        one.emit("error", { code, details: "100 % über" });
      });
      const error = errorOf(await call());
      expect([error.code, error.message]).toEqual([
        expected,
        expect.stringContaining("100 % über"),
      ]);
    }
  },
);

test("a grpc-js server receives the deadline of this package's gRPC call, and sees the call cancelled at the timeout", async () => {
  const calls: Call[] = [];
  const { call } = await serve((one) => calls.push(one));
  useFakeTimers();
  const outcome = call({ timeoutMs: FAKE_TIMEOUT_MS });
  await eventually(() => expect(calls).toHaveLength(1));
  await vi.advanceTimersByTimeAsync(FAKE_TIMEOUT_MS);
  expect(errorOf(await outcome).code).toBe("CALL_TIMEOUT");
  await eventually(() => expect(calls[0]?.cancelled).toBe(true));
  expect(Number(calls[0]?.getDeadline())).toBeLessThan(Number.POSITIVE_INFINITY);
});

test("an oversized message fails only its own gRPC call, whether it exceeds the client's size limit or a grpc-js server's", async () => {
  const { call } = await serve(echo, { "grpc.max_receive_message_length": 2_000 });
  for (const bytes of [1_001, 2_001]) {
    const error = errorOf(await call({ messages: [new Uint8Array(bytes)] }));
    expect(error.message).toMatch(new RegExp(`RESOURCE_EXHAUSTED.*${bytes} vs ${bytes - 1}`));
    expect(textsOf(await call())).toEqual(["ping"]);
  }
});

test("this package's gRPC client ignores metadata in a grpc-js server's headers and trailers", async () => {
  const metadata = Metadata.fromHttp2Headers({ trace: "1", "blob-bin": "AAEC" });
  const { call } = await serve((one) => {
    one.sendMetadata(metadata);
    one.on("data", (bytes) => one.write(bytes)).on("end", () => one.end(metadata));
  });
  expect(textsOf(await call())).toEqual(["ping"]);
});

test("gRPC calls beyond a grpc-js server's limit on concurrent streams are queued, and then answered", async () => {
  const { call } = await serve(echo, { "grpc.max_concurrent_streams": 1 });
  await call();
  const outcomes = await Promise.all(Array.from({ length: 8 }, () => call()));
  expect(outcomes.flatMap(textsOf)).toEqual(Array(8).fill("ping"));
});

test("a pending gRPC call is still answered after a grpc-js server sends GOAWAY", async () => {
  const { server, call } = await serve((one) => {
    server.tryShutdown(() => {});
    echo(one);
  });
  expect(textsOf(await call())).toEqual(["ping"]);
  expect(errorOf(await call()).code).toBe("CALL_UNREACHABLE");
});

test("this package's gRPC client acknowledges a grpc-js server's keepalive pings", async () => {
  const options = { "grpc.keepalive_time_ms": 10, "grpc.keepalive_timeout_ms": 1_000 };
  // If its pings were not acknowledged, the server would close the connection before it answers.
  const { call } = await serve((one) => setTimeout(echo, 1_500, one), options);
  expect(textsOf(await call())).toEqual(["ping"]);
});
