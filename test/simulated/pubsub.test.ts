// Tests `gossip/pubsub` in the simulator. test/packed/pubsub.test.ts compares its messages and counts with those of
// Redis.

import { once } from "node:events";
import { pubSubClient } from "gossip/pubsub";
import { expect, test, vi } from "vitest";
import { Simulator } from "../../src/simulator/index.js";
import { testEach } from "../support/test-sets.js";

async function cluster(options = {}) {
  const sim = new Simulator({ seed: 1, peers: 3, start: "converged", ...options });
  const [a, b, c] = sim.peers.map(({ peer }) => pubSubClient(peer));
  const got = [];
  b.on("message", (_, text) => got.push(text));
  b.on("pmessage", (_pattern, _channel, text) => got.push(text));
  /** Runs for `durationMs`, and returns the promise's result, or "pending" if it has not settled. */
  const after = async (durationMs, promise) => {
    await sim.runForAsync(durationMs);
    return Promise.race([promise, "pending"]);
  };
  await sim.runForAsync(6_000);
  return { sim, a, b, c, got, after };
}

test("the pub/sub client delivers a 32 MiB message in order with messages on other channels, and rejects a larger message", {
  tags: "slow",
}, async () => {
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

test("a paused member delays `psubscribe` by at most 300 ms, and other members' messages reach the new subscription without that delay", async () => {
  const { sim, a, b, got, after } = await cluster();
  a.on("message", (_, replyTo) => a.publish(replyTo, "answer"));
  await after(50, a.subscribe("questions"));
  sim.pause(sim.peer(2));
  const subscribed = b.psubscribe("reply:*");
  await after(20, b.publish("questions", "reply:1"));
  expect(got).toEqual(["answer"]);
  expect(await after(280, subscribed)).toBe(1);
});

test("a pub/sub message that is published before the publisher's peer has joined the cluster reaches the subscribers", async () => {
  const { sim, b, got, after } = await cluster();
  await after(50, b.subscribe("news"));
  sim.restart(sim.peer(2));
  const published = pubSubClient(Promise.resolve(sim.peer(2).peer)).publish("news", "early");
  expect([await after(6_000, published), got]).toEqual([1, ["early"]]);
});

test("a paused pub/sub subscriber that was declared failed gets gap events for the missed messages after it resumes", async () => {
  const { sim, a, b, got, after } = await cluster();
  const gaps = {};
  b.on("gap", ({ reason, isCertain }) => Object.assign(gaps, { [reason]: isCertain }));
  await after(50, b.subscribe("news"));
  sim.pause(sim.peer(1));
  await sim.runForAsync(20_000);
  await after(15_000, a.publish("news", "lost"));
  expect(await after(50, a.publish("news", "lost too"))).toBe(0);
  sim.resume(sim.peer(1));
  await sim.runForAsync(10_000);
  expect(await after(50, a.publish("news", "later"))).toBe(1);
  expect([gaps, got]).toEqual([{ "declared-failed": false, "not-retained": true }, ["later"]]);
});

test("`publish` counts a failed subscriber that still gets the message, but not one that has crashed", async () => {
  const { sim, a, b, c, got, after } = await cluster();
  await after(50, Promise.all([b.subscribe("news"), c.subscribe("news")]));
  sim.pause(sim.peer(1));
  sim.crash(sim.peer(2));
  while (sim.peer(0).peer.members().size > 1) await sim.runForAsync(1_000);
  expect(await after(100, a.publish("news", "late"))).toBe(1);
  sim.resume(sim.peer(1));
  await sim.runForAsync(10_000);
  expect(got).toEqual(["late"]);
});

test("the pub/sub client's `quit` delivers the messages in flight even if a listener throws, and `disconnect` drops them", async () => {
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

test("`psubscribe` handles a pattern with 2,000 wildcards without hanging, and rejects a pattern of more than 4,096 characters", async () => {
  const { a, after } = await cluster();
  await after(
    50,
    a.psubscribe(`${"a*".repeat(2_000)}b`, "?".repeat(4_096), `[${"\\a-".repeat(1_000)}`),
  );
  expect(await after(50, a.publish("a".repeat(4_096), ""))).toBe(1);
  await expect(a.psubscribe("?".repeat(4_097))).rejects.toHaveProperty("code", "INVALID_VALUE");
});

test("the pub/sub client names the gossip equivalent when it rejects an unsupported Redis command, and ends when its peer stops", async () => {
  const { sim, a, after } = await cluster();
  await expect(a.get("key")).rejects.toThrow("peer.store(name).get");
  await after(50, sim.peer(0).peer.stop());
  expect(a.status).toBe("end");
  const [error] = await once(a.duplicate(), "error");
  expect(error.code).toBe("STOPPED");
});

test("`peer.leave()` delivers the pub/sub messages that were published just before it was called", async () => {
  const { sim, a, b, got, after } = await cluster();
  await after(50, b.subscribe("news"));
  await after(50, a.publish("news", "first"));
  await a.publish("news", "last");
  await after(1_000, sim.peer(0).peer.leave());
  expect(got).toEqual(["first", "last"]);
});

test("a lagging member slows the pub/sub client's `publish` only on the channels that the member subscribes to", async () => {
  const { sim, a, b, c, got, after } = await cluster();
  await after(50, Promise.all([b.subscribe("quiet"), c.subscribe("busy")]));
  await after(50, a.publish("quiet", "1"));
  sim.pause(sim.peer(2));
  void a.publish("busy", Buffer.alloc(20_000_000));
  expect(await after(200, a.publish("busy", "small"))).toBe("pending");
  expect([await after(200, a.publish("quiet", "2")), got]).toEqual([1, ["1", "2"]]);
});

test("a peer that leaves right after joining still delivers the pub/sub message that it has just published", async () => {
  const { sim, b, got, after } = await cluster();
  await after(50, b.subscribe("news"));
  sim.restart(sim.peer(2));
  const { peer } = sim.peer(2);
  await after(3_000, peer.ready());
  void pubSubClient(peer).publish("news", "last");
  await after(1_000, peer.leave());
  expect(got).toEqual(["last"]);
});

test("a pub/sub `subscribe` does not resolve before an earlier `unsubscribe` on the same client, even with high network latency", async () => {
  const { b, after } = await cluster({ network: { latency: { oneWayMs: 150, jitterMs: 0 } } });
  const first = Promise.race([b.unsubscribe("news"), b.subscribe("news")]);
  expect([await after(290, first), await after(500, first)]).toEqual(["pending", 0]);
});

/**
 * Subscribes client `b` while the peer of client `a` is paused, so that the subscribe completes without that peer's
 * acknowledgement. Beforehand, `a` publishes one message. `b` must not receive that message, or report it as a gap.
 */
async function subscribePastPausedMember({
  peers = 3,
  method = "subscribe",
  name = "job:1",
  pausedMs = 0,
}) {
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

testEach({
  quick: [
    [{}, "job:1", 1],
    [{}, "other", 0],
    [{ method: "psubscribe", name: "job:*" }, "job:2", 1],
    [{ method: "psubscribe", name: "job:*" }, "other", 0],
    [{ pausedMs: 20_000 }, "job:1", 1],
    [{ pausedMs: 20_000 }, "other", 0],
  ],
  slow: [
    [{ peers: 16 }, "job:1", 1],
    [{ peers: 40 }, "job:1", 1],
  ],
})(
  "when a paused member that missed a pub/sub subscription resumes, the subscriber gets a gap if that member published on a subscribed channel (setup %j, channel %s, %i gaps)",
  async (options, channel, count) => {
    const { sim, a, gaps, got, publisher } = await subscribePastPausedMember(options);
    void a.publish(channel, "lost");
    sim.resume(publisher);
    await sim.runForAsync(8_000);
    expect([gaps, got]).toEqual([Array(count).fill(publisher.address), []]);
  },
);

test("a pub/sub subscriber gets a gap event if a paused member never acknowledges the subscription", async () => {
  const { sim, gaps, publisher } = await subscribePastPausedMember({});
  await sim.runForAsync(30_000);
  expect(gaps).toEqual([publisher.address]);
});

test("a pub/sub subscriber sends no request about missed messages to a member that starts after the subscription", async () => {
  const { sim, b, after } = await cluster();
  await after(1_000, [b.subscribe("news"), sim.peer(2).peer.leave()]);
  const before = sim.peer(1).peer.stats().requestsSent;
  sim.restart(sim.peer(2));
  await sim.runForAsync(5_000);
  expect(sim.peer(1).peer.stats().requestsSent).toEqual(before);
});

test("`peer.leave()` cancels a pub/sub subscriber's pending request that asks a paused member which messages the subscriber missed", async () => {
  const { sim, after, gaps } = await subscribePastPausedMember({});
  const { peer } = sim.peer(1);
  await after(10, peer.leave());
  expect([peer.stats().requestsSent.cancelled, gaps]).toEqual([1, []]);
});

test("concurrent pub/sub subscribes at 12 members each complete within 10 ms", {
  tags: "slow",
}, async () => {
  const { sim, after } = await cluster({ peers: 12 });
  const clients = sim.peers.map(({ peer }) => pubSubClient(peer));
  for (const channel of "abc") {
    const subscribed = Promise.all(clients.map((client) => client.subscribe(channel)));
    expect(await after(10, subscribed)).toHaveLength(12);
  }
});

test("a pub/sub channel's messages reach only the subscribing members, and are counted under the topic gossip/pubsub/all", async () => {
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

test("a new pub/sub subscriber gets a gap event for a paused member whose client cannot say what it missed, but none for a member without pub/sub", async () => {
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

test("while its peer reaches no seed, a client stays connecting and its calls fail with NOT_READY; it works once the seed is up", async () => {
  const sim = new Simulator({ seed: 1, peers: 2, start: "seeded" });
  sim.crash(sim.peer(0));
  const client = pubSubClient(sim.peer(1).peer);
  const calls = Promise.allSettled([client.publish("news", "hello"), client.ping()]);
  await sim.runForAsync(31_000);
  expect((await calls).map(({ reason }) => reason.code)).toEqual(["NOT_READY", "NOT_READY"]);
  expect(client.status).toBe("connecting");
  sim.restart(sim.peer(0));
  await sim.runForAsync(60_000);
  expect([client.status, await client.ping()]).toEqual(["ready", "PONG"]);
});
