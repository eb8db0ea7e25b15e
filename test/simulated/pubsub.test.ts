// `gossip/pubsub`. test/packed/pubsub.test.ts compares its messages and counts with those of Redis.

import { once } from "node:events";
import { pubSubClient } from "gossip/pubsub";
import { expect, test, vi } from "vitest";
import { Simulator } from "../../src/simulator/index.js";

async function cluster(options = {}) {
  const sim = new Simulator({ seed: 1, peers: 3, start: "converged", ...options });
  const [a, b, c] = sim.peers.map(({ peer }) => pubSubClient(peer));
  const got = [];
  b.on("message", (_, text) => got.push(text));
  b.on("pmessage", (_pattern, _channel, text) => got.push(text));
  /** The outcome of a call after this long. */
  const after = async (durationMs, promise) => {
    await sim.runForAsync(durationMs);
    return Promise.race([promise, "pending"]);
  };
  await sim.runForAsync(6_000);
  return { sim, a, b, c, got, after };
}

test("a message of 32 MiB keeps its place across channels, and a larger one is not sent", async () => {
  const { sim, a, b, got, after } = await cluster();
  const long = "c".repeat(300_000);
  expect(await after(50, b.subscribe(long, ""))).toBe(2);
  await expect(a.publish("", Buffer.alloc(2 ** 25 + 1))).rejects.toHaveProperty(
    "code",
    "INVALID_VALUE",
  );
  void a.publish(long, Buffer.alloc(2 ** 25));
  expect(await after(3_000, a.publish("", "x"))).toBe(1);
  expect(got.map(({ length }) => length)).toEqual([2 ** 25, 1]);
  expect(sim.peer(2).peer.topicStats(), "what reached a member without a subscriber").toEqual([]);
});

test("a paused member delays a subscribe by at most 300 ms, and a reply not at all", async () => {
  const { sim, a, b, got, after } = await cluster();
  a.on("message", (_, replyTo) => a.publish(replyTo, "answer"));
  await after(50, a.subscribe("questions"));
  sim.pause(sim.peer(2));
  const subscribed = b.psubscribe("reply:*");
  await after(20, b.publish("questions", "reply:1"));
  expect(got).toEqual(["answer"]);
  expect(await after(280, subscribed)).toBe(1);
});

test("a message from before the join reaches the subscribers", async () => {
  const { sim, b, got, after } = await cluster();
  await after(50, b.subscribe("news"));
  sim.restart(sim.peer(2));
  const published = pubSubClient(Promise.resolve(sim.peer(2).peer)).publish("news", "early");
  expect([await after(6_000, published), got]).toEqual([1, ["early"]]);
});

test("a member that was away is told that it missed messages", async () => {
  const { sim, a, b, got, after } = await cluster();
  const gaps = {};
  b.on("gap", ({ reason, isCertain }) => Object.assign(gaps, { [reason]: isCertain }));
  await after(50, b.subscribe("news"));
  sim.pause(sim.peer(1));
  await sim.runForAsync(20_000);
  expect(await after(15_000, a.publish("news", "lost"))).toBe(0);
  sim.resume(sim.peer(1));
  await sim.runForAsync(10_000);
  expect(await after(50, a.publish("news", "later"))).toBe(1);
  expect([gaps, got]).toEqual([{ "declared-failed": false, "not-retained": true }, ["later"]]);
});

test("quit delivers what is on its way, past a listener that throws, and disconnect does not", async () => {
  const { a, b, c, got, after } = await cluster();
  const onMessage = vi.fn();
  b.on("message", async () => JSON.parse("{"));
  b.on("message", () => JSON.parse("{"));
  c.on("message", onMessage);
  await after(50, Promise.all([b.subscribe("news"), c.subscribe("news")]));
  const ended = Promise.all([once(b, "end"), once(c, "end")]);
  for (const text of ["1", "2"]) await a.publish("news", text);
  c.disconnect();
  expect(await after(50, b.quit())).toBe("OK");
  await ended;
  expect([got, onMessage.mock.calls]).toEqual([["1", "2"], []]);
  expect(await after(50, a.publish("news", "3"))).toBe(0);
  await expect(b.publish("news", "4")).rejects.toHaveProperty("code", "STOPPED");
});

test("a pattern with many stars does not backtrack, and a long one is refused", async () => {
  const { a, after } = await cluster();
  await after(
    50,
    a.psubscribe(`${"a*".repeat(2_000)}b`, "?".repeat(4_096), `[${"\\a-".repeat(1_000)}`),
  );
  expect(await after(50, a.publish("a".repeat(4_096), ""))).toBe(1);
  await expect(a.psubscribe("?".repeat(4_097))).rejects.toHaveProperty("code", "INVALID_VALUE");
});

test("another command names its counterpart, and a client ends with its peer", async () => {
  const { sim, a, after } = await cluster();
  await expect(a.get("key")).rejects.toThrow("peer.store(name).get");
  await after(50, sim.peer(0).peer.stop());
  expect(a.status).toBe("end");
  const [error] = await once(a.duplicate(), "error");
  expect(error.code).toBe("STOPPED");
});

test("a leave delivers the messages of its own tick", async () => {
  const { sim, a, b, got, after } = await cluster();
  await after(50, b.subscribe("news"));
  await after(50, a.publish("news", "first"));
  await a.publish("news", "last");
  await after(1_000, sim.peer(0).peer.leave());
  expect(got).toEqual(["first", "last"]);
});

test("publish waits for a member that lags, and only if that member wants the message", async () => {
  const { sim, a, b, c, got, after } = await cluster();
  await after(50, Promise.all([b.subscribe("quiet"), c.subscribe("busy")]));
  await after(50, a.publish("quiet", "1"));
  sim.pause(sim.peer(2));
  void a.publish("busy", Buffer.alloc(20_000_000));
  expect(await after(200, a.publish("busy", "small"))).toBe("pending");
  expect([await after(200, a.publish("quiet", "2")), got]).toEqual([1, ["1", "2"]]);
});

test("a leave just after the join delivers the messages that wait for the subscribers", async () => {
  const { sim, b, got, after } = await cluster();
  await after(50, b.subscribe("news"));
  sim.restart(sim.peer(2));
  const { peer } = sim.peer(2);
  await after(3_000, peer.ready());
  void pubSubClient(peer).publish("news", "last");
  await after(1_000, peer.leave());
  expect(got).toEqual(["last"]);
});

test("subscribe waits for members that are far away, and keeps its order with unsubscribe", async () => {
  const { b, after } = await cluster({ network: { latency: { oneWayMs: 150, jitterMs: 0 } } });
  const first = Promise.race([b.unsubscribe("news"), b.subscribe("news")]);
  expect([await after(290, first), await after(500, first)]).toEqual(["pending", 0]);
});
