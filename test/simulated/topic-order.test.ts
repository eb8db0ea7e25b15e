// Tests the two ordering guarantees of topics without retention. A pattern subscription receives a publisher's messages
// in order across topics. And a message never arrives before the subscriptions that its sender made before publishing
// it.

import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test } from "vitest";
import { json } from "../../src/index.js";
import { Simulator } from "../../src/simulator/index.js";
import { MessagesNet } from "../support/messages-net.js";

const codec = json();
const topic = ({ peer }, name) => peer.topic(name, { retain: false, codec });

function read({ peer }, pattern, onValue = (_value) => {}) {
  const got = [];
  void (async () => {
    for await (const { value, missed } of peer.subscribe(pattern, { codec })) {
      got.push(value ?? `gap of ${missed}`);
      onValue(value);
    }
  })();
  return got;
}

/**
 * Starts two peers that subscribe to `room.*`. The first peer then synchronously publishes `count` consecutive numbers,
 * round-robin on 50 topics.
 */
async function burst(count, limits, network = { bytesPerMs: 1_000 }) {
  const sim = new Simulator({
    seed: 1,
    peers: 2,
    start: "converged",
    network,
    options: { limits },
  });
  const got = sim.peers.map((each) => read(each, "room.*"));
  await sim.runForAsync(6_000);
  const sent = Array.from({ length: count }, (_, index) => index);
  for (const index of sent) topic(sim.peer(0), `room.${index % 50}`).publish(index);
  return { sim, got, sent };
}

test("a pattern subscription receives a burst in order across topics, even if the link breaks during the burst", async () => {
  // This queue is too small for the burst unless several messages share a batch.
  const { sim, got, sent } = await burst(20_000, { maxPublishQueueBytes: 1_048_576 });
  await sim.runForAsync(100);
  sim.resetConnections(sim.peer(0));
  await sim.runForAsync(3_000);
  // Wait for the next event-loop iteration, because delivering all messages to the subscriptions takes more microtask
  // ticks than the simulator runs.
  await nextTurn();
  expect(got.map((values) => values.join() === sent.join())).toEqual([true, true]);
});

test("a pattern subscription receives a burst in order across topics, while a retained topic sends beacons on the same link", async () => {
  const { sim, got } = await burst(0, {}, { bytesPerMs: 100_000 });
  const sent = Array.from({ length: 2_000 }, (_, index) => `${index}`.padEnd(1_000));
  for (const [index, value] of sent.entries())
    topic(sim.peer(0), `room.${index % 50}`).publish(value);
  for (let step = 0; step < 50; step += 1) {
    sim.peer(0).peer.topic("retained").publish(new Uint8Array(5_000));
    await sim.runForAsync(1);
  }
  await sim.runForAsync(3_000).then(() => nextTurn());
  expect(got[1].join() === sent.join()).toBe(true);
});

test("a pattern subscription whose queue overflows reports gaps, and keeps the latest messages in order", async () => {
  const { sim, got, sent } = await burst(120, { maxQueuedMessages: 20 });
  await sim.runForAsync(100);
  expect(got[1]).toEqual([...Array(50).fill("gap of 2"), ...sent.slice(100)]);
});

test("a peer receives every reply on a reply topic, even if it subscribes to that topic just before it publishes or calls ask()", async () => {
  const sim = new Simulator({ seed: 1, peers: 24, start: "converged" });
  const [asker, ...others] = sim.peers;
  for (const other of others) {
    const reply = (name) => topic(other, name).publish(1);
    other.peer.handle("question", { codec }, reply);
    read(other, "question", reply);
  }
  await sim.runForAsync(6_000);
  const got = [read(asker, "asked")];
  void asker.peer.ask("question", "asked", { codec }).next();
  await sim.runForAsync(500);
  got.push(read(asker, "published"));
  topic(asker, "question").publish("published");
  await sim.runForAsync(500);
  expect(got.map(({ length }) => length)).toEqual([23, 23]);
});

test("a subscription that is announced ahead of normal replication survives its member's older updates, but is overridden by newer updates", () => {
  const net = new MessagesNet(2);
  const [{ address: owner, generation }, { core }] = net.nodes;
  const deliver = (type, seq, value, key = "a") => {
    const changes = [{ table: "topics", key, value }];
    const page = { from: seq - 1, round: seq, offset: 0, hasMore: false };
    net.deliver(0, 1, { type, head: { owner, generation, seq }, changes, ...page });
    return core.registry.keys("topics");
  };
  deliver("registry-changes", 1, "");
  deliver("registry-ahead", 3, "");
  expect(deliver("registry-changes", 2, undefined)).toEqual(["a"]);
  expect(deliver("registry-changes", 3, "", "b")).toEqual(["b"]);
  expect(deliver("registry-ahead", 9, "")).toEqual(["a", "b"]);
  net.cut(0, 1);
  net.run(61_000);
  expect(core.registry.keys("topics")).toEqual(["b"]);
});

test("a peer sends one frame to announce a new subscription ahead of normal replication", () => {
  const net = new MessagesNet(1);
  net.link(0, net.add());
  net.subscribe(0);
  const [{ core, pipes }] = net.nodes;
  core.registry.sendAhead(pipes.get(1).linkId);
  core.registry.sendAhead(pipes.get(1).linkId);
  net.run(10);
  expect(net.frames.filter(({ type }) => type === "registry-ahead")).toHaveLength(1);
});

test("a pattern subscriber that keeps reading loses no message of a burst that is larger than its queue", async () => {
  const { sim, got } = await burst(20_000, { maxQueuedMessages: 12_000 });
  for (let step = 0; step < 40; step += 1) await sim.runForAsync(10).then(() => nextTurn());
  expect(got[1].filter(Number.isInteger).length).toBe(20_000);
});

test("a burst that mixes large messages on one topic with small messages on other topics fits in a 1 MiB publish queue and arrives in order", async () => {
  const { sim, got } = await burst(0, { maxPublishQueueBytes: 1_048_576 });
  const sent = Array.from({ length: 4_000 }, (_, index) =>
    index % 200 === 0 ? "x".repeat(40_000) : index,
  );
  for (const [index, value] of sent.entries())
    topic(sim.peer(0), `room.${index % 200}`).publish(value);
  await sim.runForAsync(3_000).then(() => nextTurn());
  expect(got[1].join() === sent.join()).toBe(true);
});
