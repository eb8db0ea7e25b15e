// Tests of the simulated transport: calls over a bounded connection pool, their deadlines, and their CPU and byte
// costs.

import { describe, expect, test } from "vitest";
import { BareWorld, Notes, TEN_MS } from "../../../test/simulated/simulator/bare-world.js";
import type { CallHandler, CallOutcome, CallRequest } from "../../transport/transport.js";
import type { Host } from "./host.js";
import type { SimTransport } from "./sim-transport.js";

const echo: CallHandler = (call, respond) => respond(call.messages);
const neverRespond: CallHandler = () => {};

/** Makes a call and records its outcome. */
function call(
  transport: SimTransport,
  to: Host,
  notes: Notes,
  request: Partial<CallRequest> = {},
): void {
  const { address } = to;
  const defaults = { method: "/test.Echo/Stream", messages: [], timeoutMs: 2_000 };
  transport.call({ address, maxMessages: 100, ...defaults, ...request }, (outcome) =>
    notes.note(textOf(outcome)),
  );
}

function textOf(outcome: CallOutcome): string {
  if (outcome.type === "failed") return outcome.error.code;
  const texts = outcome.messages.map((bytes) => String.fromCharCode(...bytes));
  const dropped = outcome.dropped > 0 ? ` without ${outcome.dropped}` : "";
  return `answered ${texts.join(" ")}${dropped}`;
}

function messages(...texts: string[]): Uint8Array[] {
  return texts.map((text) => Uint8Array.from(text, (char) => char.charCodeAt(0)));
}

describe("a call", () => {
  test("a simulated call takes two round trips on a new connection, and one on an existing connection", () => {
    const world = new BareWorld();
    const notes = new Notes(world);
    const server = world.server(echo);
    const transport = world.transport(world.host());
    call(transport, server, notes, { messages: messages("a", "b") });
    world.advance(100);
    call(transport, server, notes, { messages: messages("c") });
    world.advance(100);
    expect(notes.all).toEqual([
      [40, "answered a b"],
      [120, "answered c"],
    ]);
    expect(transport.connectionCount).toBe(1);
  });

  test("a simulated call that times out reports its outcome asynchronously, and only once", () => {
    const world = new BareWorld();
    const notes = new Notes(world);
    const transport = world.transport(world.host());
    call(transport, world.server(echo), notes, { timeoutMs: 20 });
    expect(notes.all).toEqual([]);
    world.advance(10_000);
    expect(notes.all).toEqual([[20, "CALL_TIMEOUT"]]);
  });

  test("a simulated call delivers its method and messages to the handler, and returns the handler's first answer", () => {
    const world = new BareWorld();
    const notes = new Notes(world);
    const server = world.server((incoming, respond) => {
      notes.note(`${incoming.method} with ${incoming.messages.length}`);
      respond(messages("answer"));
      respond(messages("another"));
    });
    call(world.transport(world.host()), server, notes, { messages: messages("a", "b", "c") });
    world.advance(1_000);
    expect(notes.all).toEqual([
      [30, "/test.Echo/Stream with 3"],
      [40, "answered answer"],
    ]);
  });

  test("a simulated call keeps at most maxMessages messages of the answer, and counts the dropped messages", () => {
    const world = new BareWorld();
    const notes = new Notes(world);
    call(world.transport(world.host()), world.server(echo), notes, {
      messages: messages("a", "b", "c"),
      maxMessages: 1,
    });
    world.advance(1_000);
    expect(notes.all).toEqual([[40, "answered a without 2"]]);
  });

  test("the handler of a simulated call can answer asynchronously", () => {
    const world = new BareWorld();
    const notes = new Notes(world);
    const server: Host = world.server((_incoming, respond) => {
      server.setTimer(() => respond(messages("late")), 500);
    });
    call(world.transport(world.host()), server, notes);
    world.advance(1_000);
    expect(notes.all).toEqual([[540, "answered late"]]);
  });
});

describe("a failing call", () => {
  test("a simulated call times out if the handler never answers, the host has vanished, or the address does not exist", () => {
    const world = new BareWorld();
    const notes = new Notes(world);
    const transport = world.transport(world.host());
    const dead = world.server(echo);
    dead.isUp = false;
    call(transport, world.server(neverRespond), notes, { timeoutMs: 300 });
    call(transport, dead, notes, { timeoutMs: 400 });
    transport.call(
      { address: "10.9.9.9:1", method: "", messages: [], timeoutMs: 500, maxMessages: 1 },
      (outcome) => notes.note(textOf(outcome)),
    );
    world.advance(10_000);
    expect(notes.all).toEqual([
      [300, "CALL_TIMEOUT"],
      [400, "CALL_TIMEOUT"],
      [500, "CALL_TIMEOUT"],
    ]);
  });

  test("a simulated call reports a refused dial without waiting for the timeout", () => {
    const world = new BareWorld();
    const notes = new Notes(world);
    const server = world.server(echo);
    server.endProcess();
    call(world.transport(world.host()), server, notes);
    world.advance(10_000);
    expect(notes.all).toEqual([[20, "CALL_UNREACHABLE"]]);
  });

  test("a pending simulated call fails with CALL_UNREACHABLE when the server crashes", () => {
    const world = new BareWorld();
    const notes = new Notes(world);
    const server = world.server(neverRespond);
    call(world.transport(world.host()), server, notes);
    world.advance(500);
    world.crash(server);
    world.advance(10_000);
    expect(notes.all).toEqual([[510, "CALL_UNREACHABLE"]]);
  });

  test("a simulated call fails if its pooled connection leads to a process that has exited, and the next call dials again", () => {
    const world = new BareWorld();
    const notes = new Notes(world);
    const server = world.server(echo);
    const host = world.host();
    const transport = world.transport(host);
    call(transport, server, notes);
    world.advance(100);
    // Crash the server while its packets are dropped, so that the client never receives the reset of the old
    // connection.
    world.network.cut([server], [host]);
    world.crash(server);
    world.advance(100);
    world.network.heal();
    server.startProcess();
    call(transport, server, notes);
    world.advance(100);
    call(transport, server, notes);
    world.advance(100);
    expect(notes.all).toEqual([
      [40, "answered "],
      [220, "CALL_UNREACHABLE"],
      [340, "answered "],
    ]);
  });

  test("a simulated call that times out abandons its connection, so the next call dials a new connection", () => {
    const world = new BareWorld();
    const notes = new Notes(world);
    const server = world.server(echo);
    const host = world.host();
    const transport = world.transport(host);
    call(transport, server, notes);
    world.advance(100);
    world.network.cut([host], [server]);
    call(transport, server, notes, { timeoutMs: 1_900 });
    world.advance(2_000);
    world.network.heal();
    call(transport, server, notes);
    world.advance(100);
    expect(notes.all).toEqual([
      [40, "answered "],
      [2_000, "CALL_TIMEOUT"],
      [2_140, "answered "],
    ]);
    expect(host.counters.dials).toBe(2);
    expect(transport.connectionCount).toBe(1);
  });
});

describe("the connection pool", () => {
  test("a full simulated connection pool closes the least recently used idle connection", () => {
    const world = new BareWorld();
    const notes = new Notes(world);
    const host = world.host();
    const transport = world.transport(host, 2);
    const [a, b, c] = [world.server(echo), world.server(echo), world.server(echo)];
    for (const server of [a, b, a, c, a, b]) {
      call(transport, server, notes);
      world.advance(100);
    }
    // The first calls to a, b and c each dial. Dialling c evicts b, so the next call reuses a, but b must be dialled
    // again.
    expect(notes.all.map(([ms]) => ms % 100)).toEqual([40, 40, 20, 40, 20, 40]);
    expect(host.counters.dials).toBe(4);
    expect(transport.connectionCount).toBe(2);
    expect([a, b, c].map(({ inbound }) => inbound.size)).toEqual([1, 1, 0]);
  });

  test("the simulated connection pool stays within its limit, and makes a call wait while all connections are busy", () => {
    const world = new BareWorld();
    const notes = new Notes(world);
    const transport = world.transport(world.host(), 2);
    const servers = Array.from({ length: 6 }, () => world.server(echo));
    for (const server of servers) call(transport, server, notes);
    for (let ms = 0; ms < 200; ms += 1) {
      expect(transport.connectionCount).toBeLessThanOrEqual(2);
      world.advance(1);
    }
    expect(notes.all.map(([ms]) => ms)).toEqual([40, 40, 80, 80, 120, 120]);
  });

  test("a simulated call times out if it is still waiting for a pooled connection at its deadline", () => {
    const world = new BareWorld();
    const notes = new Notes(world);
    const transport = world.transport(world.host(), 1);
    const busy = world.server(neverRespond);
    const server = world.server(echo);
    call(transport, busy, notes, { timeoutMs: 1_000 });
    call(transport, server, notes, { timeoutMs: 300 });
    call(transport, server, notes, { timeoutMs: 1_500 });
    world.advance(5_000);
    expect(notes.all).toEqual([
      [300, "CALL_TIMEOUT"],
      [1_000, "CALL_TIMEOUT"],
      [1_040, "answered "],
    ]);
  });
});

describe("costs", () => {
  const costs = {
    dialMs: 5,
    acceptMs: 3,
    callMs: 2,
    serveMs: 4,
    sendMessageMs: 0.5,
    answerMessageMs: 0.75,
    receiveMessageMs: 0.25,
    dialBytes: 100,
    callBytes: 40,
    messageBytes: 10,
  };

  test("the simulated transport charges both sides CPU time and bytes for the dial, the call and each message", () => {
    const world = new BareWorld({ costs });
    const notes = new Notes(world);
    const host = world.host();
    const server = world.server(echo);
    const transport = world.transport(host);
    call(transport, server, notes, { messages: messages("12345", "12345") });
    world.advance(1_000);
    expect(notes.all.map(([, what]) => what)).toEqual(["answered 12345 12345"]);
    // 100 bytes for the dial, 40 for the call, and two messages of 5 bytes with 10 bytes of overhead each.
    const bytes = 100 + 40 + 2 * (5 + 10);
    expect(host.counters).toMatchObject({
      dials: 1,
      callsStarted: 1,
      messagesSent: 2,
      messagesReceived: 2,
      bytesSent: bytes,
      cpuMs: 5 + 2 + 2 * 0.5 + 2 * 0.25,
    });
    expect(server.counters).toMatchObject({
      messagesSent: 2,
      messagesReceived: 2,
      bytesSent: bytes,
      cpuMs: 3 + 4 + 2 * 0.25 + 2 * 0.75,
    });
  });

  test("the simulated transport charges both sides CPU time for each kilobyte", () => {
    const world = new BareWorld({ costs: { kilobyteMs: 1 } });
    const host = world.host();
    const server = world.server((_incoming, respond) => respond([]));
    const transport = world.transport(host);
    call(transport, server, new Notes(world), { messages: [new Uint8Array(4_000)] });
    world.advance(1_000);
    expect(host.counters.cpuMs).toBe(4);
    expect(server.counters.cpuMs).toBe(4);
  });

  test("a burst of simulated calls takes at least the sum of their CPU costs at the server", () => {
    const world = new BareWorld({ costs });
    const notes = new Notes(world);
    const server = world.server(echo);
    for (let number = 0; number < 50; number += 1) {
      call(world.transport(world.host()), server, notes, { timeoutMs: 60_000 });
    }
    world.advance(60_000);
    expect(notes.all).toHaveLength(50);
    // 3 ms for each connection and 4 ms for each call.
    expect(server.counters.cpuMs).toBe(50 * 7);
    const lastMs = notes.all.at(-1)?.[0] ?? 0;
    expect(lastMs).toBeGreaterThanOrEqual(50 * 7);
  });
});

describe("a call with a deadline", () => {
  const costs = { acceptMs: 3, serveMs: 4, receiveMessageMs: 1, kilobyteMs: 1, dialBytes: 100 };
  const request = { messages: [new Uint8Array(2_000)], timeoutMs: 100 };

  test("a simulated call that times out while queued at the server is not handled, and costs the server only the setup CPU time", () => {
    const world = new BareWorld({ costs });
    const notes = new Notes(world);
    const server = world.server(() => notes.note("handled"));
    const transport = world.transport(world.host());
    server.pause();
    for (let number = 0; number < 5; number += 1) call(transport, server, notes, request);
    world.advance(1_000);
    server.resume();
    world.advance(1_000);
    expect(notes.all).toEqual(new Array(5).fill([100, "CALL_TIMEOUT"]));
    expect(server.counters.cpuMs).toBe(3 + 5 * 4);
    expect(server.counters.messagesReceived).toBe(0);
  });

  test("a simulated call that was queued at a paused server costs the full CPU time if the caller is still waiting", () => {
    const world = new BareWorld({ costs });
    const notes = new Notes(world);
    const server = world.server(echo);
    server.pause();
    call(world.transport(world.host()), server, notes, { ...request, timeoutMs: 5_000 });
    world.advance(1_000);
    server.resume();
    world.advance(1_000);
    // One message of two kilobytes in, and two kilobytes out.
    expect(server.counters.cpuMs).toBe(3 + 4 + 1 + 2 + 2);
    expect(server.counters.messagesReceived).toBe(1);
  });

  test("a simulated call that times out in flight costs the server only the setup CPU time", () => {
    const world = new BareWorld({ costs });
    const notes = new Notes(world);
    const server = world.server(() => notes.note("handled"));
    const transport = world.transport(world.host());
    // Another call keeps the connection open, so that the request arrives.
    call(transport, server, notes, { timeoutMs: 60_000 });
    call(transport, server, notes, { ...request, timeoutMs: 25 });
    world.advance(1_000);
    expect(notes.all.map(([, what]) => what)).toEqual(["CALL_TIMEOUT", "handled"]);
    expect(server.counters.cpuMs).toBe(3 + 2 * 4);
  });

  test("a simulated call is charged no bytes and no CPU time if it times out before its connection is ready", () => {
    const world = new BareWorld({ costs });
    const notes = new Notes(world);
    const host = world.host();
    const server = world.server(neverRespond);
    const transport = world.transport(host);
    // Another call keeps the connection open.
    call(transport, server, notes, { timeoutMs: 60_000 });
    call(transport, server, notes, { ...request, timeoutMs: 15 });
    world.advance(1_000);
    expect(notes.all).toEqual([[15, "CALL_TIMEOUT"]]);
    expect(host.counters).toMatchObject({ bytesSent: 100, messagesSent: 0, cpuMs: 0 });
    expect(server.counters.cpuMs).toBe(3 + 4);
  });
});

describe("a stalled process", () => {
  test("a paused simulated process answers a queued call after it resumes", () => {
    const world = new BareWorld();
    const notes = new Notes(world);
    const server = world.server(echo);
    server.pause();
    call(world.transport(world.host()), server, notes);
    world.advance(1_000);
    server.resume();
    world.advance(100);
    expect(notes.all).toEqual([[1_010, "answered "]]);
  });

  test("a blocked simulated process neither receives nor sends, but its call deadlines still expire", () => {
    const world = new BareWorld();
    const notes = new Notes(world);
    const server = world.server(echo);
    const host = world.host();
    const transport = world.transport(host);
    host.block();
    call(transport, server, notes, { timeoutMs: 500 });
    world.advance(1_000);
    expect(notes.all).toEqual([[500, "CALL_TIMEOUT"]]);
    expect(host.counters.messagesSent).toBe(0);
    server.block();
    host.unblock();
    call(transport, server, notes, { timeoutMs: 5_000 });
    world.advance(1_000);
    server.unblock();
    world.advance(1_000);
    expect(notes.all.at(-1)).toEqual([2_010, "answered "]);
  });
});

describe("closing the transport", () => {
  test("closing the simulated transport closes its connections, and fails a pending call exactly once with STOPPED", async () => {
    const world = new BareWorld();
    const notes = new Notes(world);
    const server = world.server(neverRespond);
    const transport = world.transport(world.host());
    call(transport, server, notes);
    world.advance(100);
    await transport.close();
    await transport.close();
    world.advance(10_000);
    expect(transport.connectionCount).toBe(0);
    expect(notes.all).toEqual([[100, "STOPPED"]]);
    expect(server.counters.messagesSent).toBe(0);
  });

  test("a call on a closed simulated transport fails asynchronously with STOPPED", async () => {
    const world = new BareWorld();
    const notes = new Notes(world);
    const host = world.host();
    const transport = world.transport(host);
    await transport.close();
    call(transport, world.server(echo), notes);
    expect(notes.all).toEqual([]);
    world.advance(100);
    expect(notes.all).toEqual([[0, "STOPPED"]]);
    expect(host.counters.dials).toBe(0);
  });

  test("closing the simulated transport also fails the calls that are waiting for a connection", async () => {
    const world = new BareWorld();
    const notes = new Notes(world);
    const transport = world.transport(world.host(), 1);
    call(transport, world.server(neverRespond), notes);
    call(transport, world.server(echo), notes);
    world.advance(100);
    await transport.close();
    world.advance(10_000);
    expect(notes.all).toEqual([
      [100, "STOPPED"],
      [100, "STOPPED"],
    ]);
  });
});

test("the simulated transport reports three steps for a call: sending it, receiving the request and receiving the answer", () => {
  const world = new BareWorld({ network: TEN_MS });
  const host = world.host();
  const server = world.server(echo);
  call(world.transport(host), server, new Notes(world));
  world.advance(100);
  expect(world.steps).toEqual([
    { kind: "call", host, atMs: 20 },
    { kind: "request", host: server, atMs: 30 },
    { kind: "answer", host, atMs: 40 },
  ]);
});
