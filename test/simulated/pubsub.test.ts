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

/** `b` subscribes while the member of `a` is paused, after a message that `b` cannot expect. */
async function skipping({ peers = 3, method = "subscribe", name = "job:1", pausedMs = 0 }) {
  const rig = await cluster({ peers });
  const { sim, a, b, after } = rig;
  const gaps = [];
  b.on("gap", ({ from, reason }) => reason === "not-retained" && gaps.push(from));
  await after(200, a.publish("job:1", "early"));
  sim.pause(sim.peer(0));
  await sim.runForAsync(pausedMs);
  expect(await after(400, b[method](name))).toBe(1);
  return { ...rig, gaps, publisher: sim.peer(0) };
}

test.each([
  [{}, "job:1", 1],
  [{}, "other", 0],
  [{ method: "psubscribe", name: "job:*" }, "job:2", 1],
  [{ method: "psubscribe", name: "job:*" }, "other", 0],
  [{ peers: 16 }, "job:1", 1],
  [{ peers: 40 }, "job:1", 1],
  [{ pausedMs: 20_000 }, "job:1", 1],
  [{ pausedMs: 20_000 }, "other", 0],
])("a skipped member (%j) that publishes on %s causes %i gaps", async (options, channel, count) => {
  const { sim, a, gaps, got, publisher } = await skipping(options);
  void a.publish(channel, "lost");
  sim.resume(publisher);
  await sim.runForAsync(8_000);
  expect([gaps, got]).toEqual([Array(count).fill(publisher.address), []]);
});

test("a skipped member that never answers causes a gap", async () => {
  const { sim, gaps, publisher } = await skipping({});
  await sim.runForAsync(30_000);
  expect(gaps).toEqual([publisher.address]);
});

test("a new process is not asked what it has published", async () => {
  const { sim, b, after } = await cluster();
  await after(1_000, [b.subscribe("news"), sim.peer(2).peer.leave()]);
  const before = sim.peer(1).peer.stats().requestsSent;
  sim.restart(sim.peer(2));
  await sim.runForAsync(5_000);
  expect(sim.peer(1).peer.stats().requestsSent).toEqual(before);
});

test("a leave does not wait for the answer of a skipped member", async () => {
  const { sim, after, gaps } = await skipping({});
  const { peer } = sim.peer(1);
  await after(10, peer.leave());
  expect([peer.stats().requestsSent.cancelled, gaps]).toEqual([1, []]);
});

test("while many members subscribe, each takes a few round trips", async () => {
  const { sim, after } = await cluster({ peers: 12 });
  const clients = sim.peers.map(({ peer }) => pubSubClient(peer));
  for (const channel of "abc") {
    const subscribed = Promise.all(clients.map((client) => client.subscribe(channel)));
    expect(await after(10, subscribed)).toHaveLength(12);
  }
});

test("a channel's messages reach only the members that subscribe, and are counted under one name", async () => {
  const { sim, a, b, c, after } = await cluster({ peers: 12 });
  const bystander = pubSubClient(sim.peer(3).peer);
  await after(50, [b.subscribe("news"), c.psubscribe("n*"), bystander.subscribe("other")]);
  await after(200, a.publish("news", "x"));
  const stats = sim.peers.map(({ peer }) => peer.topicStats());
  expect(stats.flat()).toMatchObject([
    { name: "gossip/pubsub/all", published: 2 },
    { delivered: 1 },
    { delivered: 1 },
  ]);
  expect(stats.slice(3).flat()).toEqual([]);
});

test("a skipped member that cannot be asked, like one of release 0.5.0, causes a gap only if it has a client", async () => {
  const sim = new Simulator({ seed: 1, peers: 3, start: "converged" });
  const client = pubSubClient(sim.peer(0).peer);
  const [old, plain] = [sim.peer(1), sim.peer(2)];
  const onGap = vi.fn();
  old.peer.topic(`gossip/pubsub/${old.address}`).subscribe();
  await sim.runForAsync(6_000);
  for (const member of [old, plain]) sim.pause(member);
  void client.on("gap", onGap).subscribe("news");
  await sim.runForAsync(400);
  for (const member of [old, plain]) sim.resume(member);
  await sim.runForAsync(500);
  expect(onGap.mock.calls).toEqual([
    [{ from: old.address, isCertain: false, reason: "not-retained" }],
  ]);
});
