// Tests the transport's bounded pool of outbound connections: which connection is evicted, and which calls wait.

import type { ServerHttp2Stream } from "node:http2";
import { expect, test } from "vitest";
import { DEFAULT_LIMITS } from "../../../src/base/core/limits.js";
import { GrpcTransport } from "../../../src/transport/grpc/grpc-transport.js";
import { eventually } from "../../support/eventually.js";
import { callBy, closedAtEnd, errorOf, message, textsOf } from "./calling.js";
import { answering, answerNow, TestHttp2Server } from "./http2-server.js";

/** A test server that leaves its calls unanswered until `answerAll` is called. */
interface PatientServer {
  readonly server: TestHttp2Server;
  readonly address: string;
  /** The calls that this server has received and not answered yet. */
  readonly waiting: ServerHttp2Stream[];
  answerAll(): void;
}

async function startPatientServer(): Promise<PatientServer> {
  const waiting: ServerHttp2Stream[] = [];
  const server = await TestHttp2Server.start((stream) => waiting.push(stream));
  return {
    server,
    address: server.address,
    waiting,
    answerAll: () => {
      for (const stream of waiting.splice(0)) {
        if (!stream.destroyed) answerNow(stream, message("ok"));
      }
    },
  };
}

function waitingAt({ waiting }: PatientServer): number {
  return waiting.length;
}

async function startServers<T>(count: number, start: () => Promise<T>): Promise<T[]> {
  return Promise.all(Array.from({ length: count }, start));
}

const startServer = (): Promise<TestHttp2Server> => TestHttp2Server.start(answering(message("ok")));

function newCaller(maxConnections: number): GrpcTransport {
  return closedAtEnd(new GrpcTransport({ ...DEFAULT_LIMITS, maxConnections }));
}

async function expectAnswer(caller: GrpcTransport, address: string): Promise<void> {
  expect(textsOf(await callBy(caller, { address }))).toEqual(["ok"]);
}

test("the transport's connection pool evicts only the least recently used connection when it is full", async () => {
  const servers = await startServers(4, startServer);
  const [a, b, c, d] = servers as [TestHttp2Server, ...TestHttp2Server[]] & TestHttp2Server[];
  if (!b || !c || !d) expect.fail();
  const caller = newCaller(3);
  const open = (): number[] => servers.map((server) => server.sessions.size);

  for (const { address } of [a, b, c]) await expectAnswer(caller, address);
  await expectAnswer(caller, a.address);
  expect(open()).toEqual([1, 1, 1, 0]);

  await expectAnswer(caller, d.address);
  await eventually(() => expect(open()).toEqual([1, 0, 1, 1]));
  await expectAnswer(caller, b.address);
  await eventually(() => expect(open()).toEqual([1, 1, 0, 1]));
  expect(servers.map((server) => server.connections)).toEqual([1, 2, 1, 1]);
  expect(caller.connectionCount).toBe(3);
});

test("the transport's connection pool does not evict a connection with a pending call, even if it is the least recently used", async () => {
  const busy = await startPatientServer();
  const [b, c] = await startServers(2, startServer);
  const caller = newCaller(2);
  const slow = callBy(caller, { address: busy.address });
  await eventually(() => expect(busy.waiting).toHaveLength(1));
  for (const server of [b, c, b, c]) await expectAnswer(caller, server?.address ?? "");
  busy.answerAll();
  expect(textsOf(await slow)).toEqual(["ok"]);
  expect(busy.server.connections).toBe(1);
});

test("the transport queues calls while all pooled connections are busy, and then sends them in order", async () => {
  const servers = await startServers(6, startPatientServer);
  const caller = newCaller(2);
  const ends: string[] = [];
  for (const { address } of servers) {
    void callBy(caller, { address }).then((outcome) => ends.push(`${outcome.type} ${address}`));
    expect(caller.connectionCount).toBeLessThanOrEqual(2);
  }
  for (const { waiting, answerAll } of servers) {
    await eventually(() => expect(waiting).toHaveLength(1));
    // At most two servers have a pending call at any time.
    expect(servers.filter((server) => server.waiting.length > 0).length).toBeLessThanOrEqual(2);
    expect(caller.connectionCount).toBeLessThanOrEqual(2);
    answerAll();
  }
  await eventually(() => expect(ends).toHaveLength(6));
  expect(ends).toEqual(servers.map(({ address }) => `answered ${address}`));
});

test("a transport call that gets no pooled connection in time fails with CALL_TIMEOUT, and is not sent later", async () => {
  const [busy, other] = await startServers(2, startPatientServer);
  if (!busy || !other) expect.fail();
  const caller = newCaller(1);
  const slow = callBy(caller, { address: busy.address });
  const error = errorOf(await callBy(caller, { address: other.address, timeoutMs: 200 }));
  expect(error).toMatchObject({
    code: "CALL_TIMEOUT",
    message: `${other.address} could not be called within 200 ms: no connection was free`,
  });
  await eventually(() => expect(busy.waiting).toHaveLength(1));
  busy.answerAll();
  expect(textsOf(await slow)).toEqual(["ok"]);
  // If the timed-out call were still queued, it would be sent before this call.
  const next = callBy(caller, { address: busy.address });
  await eventually(() => expect(busy.waiting).toHaveLength(1));
  busy.answerAll();
  expect(textsOf(await next)).toEqual(["ok"]);
  expect(other.server.connections).toBe(0);
});

test("a transport call can use an open connection to its server even while an earlier call to another server waits for a free pool slot", async () => {
  const [first, second, third, fourth] = await startServers(4, startPatientServer);
  if (!first || !second || !third || !fourth) expect.fail();
  const caller = newCaller(2);
  const calls = [first, second, third, fourth, third].map(({ address }) =>
    callBy(caller, { address }),
  );
  await eventually(() => expect([first, second].map(waitingAt)).toEqual([1, 1]));
  first.answerAll();
  // The third server gets both of its calls, while the call to the fourth keeps waiting.
  await eventually(() => expect([second, third, fourth].map(waitingAt)).toEqual([1, 2, 0]));
  second.answerAll();
  await eventually(() => expect([third, fourth].map(waitingAt)).toEqual([2, 1]));
  third.answerAll();
  fourth.answerAll();
  expect((await Promise.all(calls)).map(textsOf)).toEqual(new Array<string[]>(5).fill(["ok"]));
});

test("a connection that is abandoned after a timeout counts against maxConnections until its last call has ended", async () => {
  const [slow, other] = await startServers(2, startPatientServer);
  if (!slow || !other) expect.fail();
  const caller = newCaller(2);
  const kept = callBy(caller, { address: slow.address });
  expect(errorOf(await callBy(caller, { address: slow.address, timeoutMs: 200 })).code).toBe(
    "CALL_TIMEOUT",
  );
  // After the timeout, the pool starts no new calls on the connection that `kept` is using. So this call opens a second
  // connection.
  const renewed = callBy(caller, { address: slow.address });
  await eventually(() => expect(slow.server.sessions.size).toBe(2));
  expect(caller.connectionCount).toBe(2);
  const waiting = callBy(caller, { address: other.address, timeoutMs: 200 });
  expect(errorOf(await waiting).code).toBe("CALL_TIMEOUT");

  slow.answerAll();
  expect([await kept, await renewed].map(textsOf)).toEqual([["ok"], ["ok"]]);
  expect(caller.connectionCount).toBe(1);
  await eventually(() => expect(slow.server.sessions.size).toBe(1));
});

test("closing the transport fails the queued calls with STOPPED, and opens no connection for them", async () => {
  const servers = await startServers(4, startPatientServer);
  const caller = newCaller(1);
  const calls = servers.map(({ address }) => callBy(caller, { address }));
  await eventually(() => expect(servers[0]?.waiting).toHaveLength(1));
  await caller.close();
  const codes = (await Promise.all(calls)).map((outcome) => errorOf(outcome).code);
  expect(codes).toEqual(["STOPPED", "STOPPED", "STOPPED", "STOPPED"]);
  expect(caller.connectionCount).toBe(0);
  await eventually(() => expect(servers[0]?.server.sessions.size).toBe(0));
  expect(servers.map(({ server }) => server.connections)).toEqual([1, 0, 0, 0]);
});
