// Runs one suite against both a single server with socket.io's in-memory adapter and two servers with the gossip
// adapter.

import { createAdapter } from "gossip/socket.io";
import { describe, expect, test } from "vitest";
import { eventually } from "../../support/eventually.js";
import { startCluster } from "../../support/peers.js";
import { connectTo, dataUntilEnd, heardBy, startServer } from "./socket-servers.js";

describe.each(["one server in memory", "two servers by gossip"])("socket.io with %s", (kind) => {
  /**
   * Starts the servers `io` and `other`, which are the same server in the in-memory case. `near` is a client of `io`,
   * and `far` is a client of `other`.
   */
  async function setUp(options = {}) {
    const adapters =
      kind === "one server in memory"
        ? [undefined]
        : (await startCluster(2)).map((peer) => createAdapter(peer));
    const [io, other = io] = await Promise.all(
      adapters.map((adapter) => startServer({ adapter, ...options })),
    );
    const [near, far] = [await connectTo(io), await connectTo(other)];
    const received = (emit) => {
      const all = Promise.all([near, far].map(({ client }) => dataUntilEnd(client)));
      emit();
      io.emit("end");
      return all;
    };
    return { io, other, near, far, received };
  }

  test("socket.io clients receive the binary and JSON values of a broadcast in the form that socket.io's own parser produces", async () => {
    const { io, received } = await setUp();
    const bytes = Uint8Array.of(1, 2, 3, 4);
    const pairs = [
      [bytes.buffer, Buffer.from(bytes)],
      [new DataView(bytes.buffer, 1, 2), Buffer.of(2, 3)],
      [{ deep: [new Int16Array(bytes.buffer, 2)] }, { deep: [Buffer.of(3, 4)] }],
      [{ toJSON: () => ({ bytes }) }, { bytes: Buffer.from(bytes) }],
      [{ at: new Date(0), gone: undefined }, { at: "1970-01-01T00:00:00.000Z" }],
      ...[{ $base64: "aGk=", $$base64: 1 }, "$base64", { byteLength: 1 }, "\ud800"].map((value) => [
        value,
        value,
      ]),
    ];
    const expected = pairs.map(([, value]) => value);
    expect(await received(() => pairs.map(([value]) => io.emit("data", value)))).toEqual([
      expected,
      expected,
    ]);
  });

  test("socket.io clients receive a burst of broadcasts in order, even if the burst exceeds the publish queue and contains a 5 MB message", {
    tags: "slow",
  }, async () => {
    const { io, received } = await setUp();
    const numbers = Array.from({ length: 2_000 }, (_, index) => index);
    const [small, large] = ["x".repeat(18_000), Buffer.alloc(5_000_000)];
    const emit = () =>
      numbers.map((number) => io.emit("data", number, number === 7 ? large : small));
    expect(await received(emit)).toEqual([numbers, numbers]);
  });

  test("socket.io room joins, room leaves, broadcasts and direct emits take effect in the order of the calls", async () => {
    const { io, near, far, received } = await setUp();
    const emit = () => {
      io.socketsJoin("room");
      io.to("room").emit("data", 1);
      near.socket.emit("data", 2);
      io.to("room").except(near.socket.id).emit("data", 3);
      io.in(far.socket.id).socketsLeave("room");
      io.to("room").emit("data", 4);
    };
    expect(await received(emit)).toEqual([
      [1, 2, 4],
      [1, 3],
    ]);
  });

  test("thousands of concurrent socket.io broadcasts receive all their acknowledgements", {
    tags: "slow",
  }, async () => {
    const { io, near, far } = await setUp();
    for (const { client } of [near, far]) client.on("double", (number, ack) => ack(2 * number));
    const numbers = Array.from({ length: 3_000 }, (_, index) => index);
    const answers = numbers.map((number) => io.timeout(25_000).emitWithAck("double", number));
    expect(await Promise.all(answers)).toEqual(numbers.map((number) => [2 * number, 2 * number]));
  });

  test("a socket.io broadcast with acknowledgements times out if one client does not acknowledge", async () => {
    const { io, near } = await setUp();
    near.client.on("ask", (ack) => ack("near"));
    await expect(io.timeout(100).emitWithAck("ask")).rejects.toThrow("timed out");
  });

  test("socket.io's fetchSockets returns every socket, even to many concurrent callers", async () => {
    const { io, far } = await setUp();
    far.socket.data = { user: "ada" };
    const lists = await Promise.all(
      Array.from({ length: 1_500 }, () => io.timeout(25_000).fetchSockets()),
    );
    expect(new Set(lists.map(({ length }) => length))).toEqual(new Set([2]));
    const [found] = await io.in(far.socket.id).fetchSockets();
    expect([found.data, found.rooms]).toEqual([{ user: "ada" }, new Set([far.socket.id])]);
    const gone = heardBy(far.client, "disconnect");
    found.disconnect();
    await gone;
  });

  test("a socket.io client that reconnects to its server recovers its rooms and the events that it missed", async () => {
    const { io, far, received } = await setUp({ connectionStateRecovery: {} });
    far.socket.join("room");
    await received(() => {});
    far.client.io.engine.close();
    await eventually(() => expect(far.socket.connected).toBe(false));
    io.to("room").emit("data", "missed");
    io.to("other").emit("data", "not for it");
    // The answer to fetchSockets proves that the other server has received both events.
    await io.fetchSockets();
    const values = dataUntilEnd(far.client);
    await heardBy(far.client.connect(), "connect");
    io.to("room").emit("data", "after");
    io.emit("end");
    expect([await values, far.client.recovered]).toEqual([["missed", "after"], true]);
  });
});
