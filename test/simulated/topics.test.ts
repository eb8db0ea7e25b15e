// Tests topics under adverse conditions, such as a temporarily wrong clock or low bandwidth.

import { expect, test } from "vitest";
import { Simulator } from "../../src/simulator/index.js";
import { testEach } from "../support/test-sets.js";
import { HOUR_MS } from "./support/durations.js";

test("a restarted subscriber receives the new messages of a publisher whose clock was temporarily days behind", async () => {
  const sim = new Simulator({ seed: 1, peers: 2, start: "converged" });
  const [publisher, newcomer] = [sim.peer(0), sim.peer(1)];
  const say = (text: string): void => {
    publisher.peer.topic("news").publish(Buffer.from(text));
  };
  sim.runFor(2_000);
  say("before");
  sim.crash(newcomer);
  sim.runFor(10_000);
  sim.jumpClock(publisher, -64 * HOUR_MS);
  sim.runFor(2_000);
  say("meanwhile");
  sim.jumpClock(publisher, 64 * HOUR_MS);
  sim.restart(newcomer);
  sim.runFor(5_000);
  const told: string[] = [];
  const read = async (): Promise<void> => {
    for await (const each of newcomer.peer.topic("news").subscribe()) {
      told.push(each.type === "message" ? Buffer.from(each.value).toString() : each.type);
    }
  };
  void read();
  await sim.runForAsync(5_000);
  say("after");
  await sim.runForAsync(5_000);
  expect(told).toEqual(["after"]);
});

test("a burst that far exceeds the topic's retention is delivered completely, even if that takes many seconds", {
  tags: "slow",
}, async () => {
  const sim = new Simulator({
    seed: 1,
    peers: 2,
    start: "converged",
    network: { bytesPerMs: 200 },
  });
  sim.runFor(2_000);
  const seen = { messages: 0, missed: 0 };
  const read = async (): Promise<void> => {
    for await (const each of sim.peer(1).peer.topic("news").subscribe()) {
      if (each.type === "gap") seen.missed += each.missed;
      else seen.messages += 1;
    }
  };
  void read();
  const topic = sim.peer(0).peer.topic("news");
  for (let count = 0; count < 3_000; count += 1) topic.publish(new Uint8Array(1_000));
  await sim.runForAsync(40_000);
  expect(seen).toEqual({ messages: 3_000, missed: 0 });
});

/** Subscribes to `pattern`, and returns an array that collects the first byte of each message, and each gap. */
function read({ peer }, pattern) {
  const [events, got] = [peer.subscribe(pattern), []];
  void (async () => {
    await events.ready();
    for await (const { value, missed } of events) got.push(value?.[0] ?? `gap of ${missed}`);
  })();
  return got;
}

test.each([
  ["started", true, false],
  ["left", false, true],
  ["started and left", true, true],
])(
  "a subscriber is notified of a gap after a pause in which it missed messages from a publisher that %s",
  async (_, starts, leaves) => {
    const sim = new Simulator({ seed: 1, peers: 4, start: "converged" });
    const [healthy, publisher, paused] = sim.peers;
    const got = [read(paused, "room.a"), read(paused, "room.*"), read(healthy, "room.*")];
    await sim.runForAsync(2_000);
    sim.pause(paused);
    await sim.runForAsync(15_000);
    if (starts) sim.restart(publisher);
    await sim.runForAsync(6_000);
    for (const value of [1, 2])
      publisher.peer.topic("room.a", { retain: false }).publish(Uint8Array.of(value));
    await sim.runForAsync(15_000);
    if (leaves) sim.leave(publisher);
    await sim.runForAsync(5_000);
    sim.resume(paused);
    sim.restart(sim.peer(3));
    got.push(read(sim.peer(3), "room.*"));
    await sim.runForAsync(20_000);
    expect(got).toEqual([["gap of 2"], ["gap of 2"], [1, 2], []]);
  },
);

test("a paused subscriber applies backpressure only to the busy topic that it subscribes to", async () => {
  const options = { limits: { maxPublishQueueBytes: 1_048_576 } };
  const sim = new Simulator({ seed: 1, peers: 3, start: "converged", options });
  const [publisher, healthy, slow] = sim.peers;
  const [chat] = [
    read(healthy, "chat"),
    read(healthy, "bulk"),
    read(slow, "chat"),
    read(slow, "feed"),
  ];
  await sim.runForAsync(6_000);
  sim.pause(slow);
  const sent = { feed: 0, bulk: 0, chat: 0 };
  const send = async (name, bytes) => {
    await publisher.peer.topic(name, { retain: false }).send(new Uint8Array(bytes));
    sent[name] += 1;
  };
  for (let count = 0; count < 40; count += 1)
    for (const name of ["feed", "bulk"]) void send(name, 50_000);
  await sim.runForAsync(200);
  void send("chat", 1);
  await sim.runForAsync(200);
  expect([sent, chat]).toEqual([{ feed: 11, bulk: 40, chat: 1 }, [0]]);
});

test("a subscriber that is paused while a publisher leaves reports no gap for a message published before it subscribed", async () => {
  const sim = new Simulator({ seed: 1, peers: 2, start: "converged" });
  const [publisher, subscriber] = sim.peers;
  await sim.runForAsync(6_000);
  publisher.peer.topic("room.a", { retain: false }).publish(Uint8Array.of(1));
  await sim.runForAsync(10);
  const got = read(subscriber, "room.a");
  await sim.runForAsync(2_000);
  sim.pause(subscriber);
  sim.leave(publisher);
  await sim.runForAsync(300);
  sim.resume(subscriber);
  await sim.runForAsync(5_000);
  expect(got).toEqual([]);
});

testEach({ quick: [2], slow: [3] })(
  "a burst of retained messages among %i peers is delivered completely although their slow links are reset",
  async (peers) => {
    const network = { bytesPerMs: 200 };
    const sim = new Simulator({ seed: 1, peers, start: "converged", network });
    const [publisher, subscriber] = sim.peers;
    const got = read(subscriber, "news");
    await sim.runForAsync(6_000);
    const topic = publisher.peer.topic("news");
    for (let step = 0; step < 300; step += 1) {
      if (step === 100) sim.resetConnections(publisher);
      for (let count = 0; count < 20; count += 1) topic.publish(new Uint8Array(1_000));
      await sim.runForAsync(10);
    }
    await sim.runForAsync(180_000);
    expect([new Set(got), got.length]).toEqual([new Set([0]), 6_000]);
    expect(publisher.native.own.incarnation, "times that it was declared failed").toBe(0);
  },
);

test("a publisher's retained bytes fall below maxRetainedBytes again after a burst is acknowledged", async () => {
  const options = { limits: { maxRetainedBytes: 1_048_576 } };
  const sim = new Simulator({ seed: 1, peers: 2, start: "converged", options });
  const { peer } = sim.peer(0);
  sim.runFor(6_000);
  for (let count = 0; count < 200; count += 1) peer.topic("news").publish(new Uint8Array(10_000));
  await sim.runForAsync(2_000);
  expect(peer.topicStats()[0].retainedBytes).toBeLessThan(1_048_576);
});
