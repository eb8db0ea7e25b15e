// Tests the pub/sub client together with the real `ChannelHub`, which routes the messages of all clients of a peer.

import { expect, test, vi } from "vitest";
import { ScriptedPeer } from "../../../test/support/pubsub-peer.js";
import { encodeMessage } from "../../pubsub/channel-messages.js";
import { piecesOf } from "../../topics/pieces.js";
import { pubSubClient } from "../pubsub.js";
import { unsupportedCommands } from "./other-commands.js";

const LIFE = ["connect", "ready", "error", "close", "end"];
const BUFFERS = ["messageBuffer", "pmessageBuffer"];
const LOGGED = "a call or listener of a pub/sub client";

function eventsOf(client, types) {
  const events = [];
  for (const type of types) client.on(type, (...parts) => events.push([type, ...parts].join(" ")));
  return events;
}

function rig() {
  const peer = new ScriptedPeer();
  const after = (promise?) => peer.outcomeOf(promise);
  /**
   * Delivers a message on "news" from member `a` in two pieces, with the events in `between` inserted between the
   * pieces.
   */
  const receive = (value, ...between) => {
    const [first, last] = piecesOf(encodeMessage("news", value).bytes, 1, 18).map((piece) => ({
      from: "a",
      value: piece,
    }));
    for (const event of [first, ...between, last]) peer.inbox.write(event);
    return after();
  };
  return { peer, client: pubSubClient(peer), after, receive };
}

test("the pub/sub client ignores a repeated subscription, and its peer announces how many local clients subscribe to each channel", async () => {
  const { peer, client, after } = rig();
  const calls = [
    client.subscribe(["a", "b"], "a", "c"),
    client.psubscribe("p*"),
    client.duplicate().subscribe("a"),
  ];
  expect(await after(Promise.all(calls))).toEqual([3, 4, 1]);
  expect(peer.entries).toEqual({ a: "2", b: "1", c: "1", "p*": "1" });
  expect(await after(client.unsubscribe("b", () => {}))).toBe(3);
  expect(await after(client.unsubscribe(undefined))).toBe(3);
  expect(await after(client.unsubscribe(() => {}))).toBe(1);
  peer.runtime.join.isLearning = true;
  expect(await after(client.punsubscribe())).toBe(0);
  expect(peer.entries).toEqual({ a: "1" });
  expect(peer.registry.confirmed, "once a tick, and not during a join").toHaveBeenCalledTimes(4);
});

test.each(["local", "remote"])(
  "the pub/sub client delivers a %s message to every matching subscription, each with its own copy of the bytes",
  async (origin) => {
    const { peer, client, after, receive } = rig();
    const events = eventsOf(client, ["message", "pmessage", "gap", ...BUFFERS]);
    client.on("messageBuffer", (_, bytes) => bytes.fill(0));
    await after([client.subscribe("news"), client.psubscribe("n*")]);
    peer.hear("a", "channels", "news", 5);
    if (origin === "local") expect(await after(client.publish("news", "x"))).toBe(7);
    else await receive("x");
    expect(events).toEqual([
      "message news x",
      "messageBuffer news x",
      "pmessage n* news x",
      "pmessageBuffer n* news x",
    ]);
  },
);

test("the pub/sub client accepts a 5,000-byte name as a channel, but rejects it as a pattern", async () => {
  const { client, after } = rig();
  const name = "x".repeat(5_000);
  expect(await after(client.psubscribe(name))).toHaveProperty("code", "INVALID_VALUE");
  await after(client.subscribe(name));
  expect(await after(client.publish(name, ""))).toBe(1);
});

test.each([
  ["unsubscribe", ["message news early"]],
  ["quit", ["message news early"]],
  ["disconnect", []],
])(
  "a pub/sub client that calls %s() while a message is in flight emits only these message events: %j",
  async (method, expected) => {
    const { peer, client, after, receive } = rig();
    const events = eventsOf(client, ["message"]);
    await after(client.subscribe("news"));
    void client[method]();
    void client.publish("news", "own");
    await receive("early");
    await receive("late");
    expect([events, peer.entries]).toEqual([expected, {}]);
  },
);

test.each([
  ["quit", ({ client }) => client.quit(), "Connection is closed"],
  ["disconnect", ({ client }) => client.disconnect(), "Connection is closed"],
  ["its peer stops", ({ peer }) => peer.inbox.end(), "stop"],
])(
  "a pub/sub client emits close and end exactly once, and cannot connect again (closed by: %s)",
  async (_, end, words) => {
    const { peer, client, after } = rig();
    const events = eventsOf(client, LIFE);
    expect(client.status).toBe("connecting");
    await after(client.connect());
    expect([client.status, await after(client.ping())]).toEqual(["ready", "PONG"]);
    await after(end({ peer, client }));
    peer.runtime.isStopping = true;
    expect(await after(client.connect())).toMatchObject({
      code: "STOPPED",
      message: expect.stringContaining(words),
    });
    expect([client.status, await after(client.quit())]).toEqual(["end", "OK"]);
    expect(events).toEqual(["connect", "ready", "close", "end"]);
  },
);

test("a pub/sub client does not become ready if it is closed immediately or its peer is stopping", async () => {
  const { peer, client, after } = rig();
  const events = eventsOf(client, LIFE);
  client.disconnect();
  peer.runtime.isStopping = true;
  const lateEvents = eventsOf(pubSubClient(Promise.resolve(peer)), LIFE);
  await after();
  expect(events).toEqual(["close", "end"]);
  expect(lateEvents).toEqual([expect.stringMatching(/^error .*stop/), "close", "end"]);
  expect(() => pubSubClient({})).toThrow("Peer.start");
});

test("quit() on a pub/sub client waits for the last publish to complete", async () => {
  const { peer, client, after } = rig();
  peer.knowsSubscribers = false;
  void client.publish("news", "x");
  expect(await after(client.quit())).toBe("pending");
  peer.knowsSubscribers = true;
  expect(await peer.outcomeOf(client.quit(), 10)).toBe("OK");
});

test("the pub/sub client passes a call's outcome to its callback, and logs listener errors and unsupported commands", async () => {
  const { peer, client, after, receive } = rig();
  const callback = vi.fn();
  await after(client.subscribe("news", "more", callback));
  const error = await after(client.subscribe([], undefined, callback));
  await after(client.set("key", "value", callback));
  expect(error.message).toBe("the list of names is invalid: give at least one");
  expect(callback.mock.calls).toMatchObject([[null, 2], [error], [{ code: "INVALID_OPTION" }]]);
  client.on("message", () => Promise.reject(new Error("rejected")));
  client.on("message", () => {
    throw new Error("thrown");
  });
  await receive("x");
  expect(peer.errors.toSorted()).toEqual([
    `${LOGGED}: rejected`,
    `${LOGGED}: thrown`,
    expect.stringContaining("the command set"),
  ]);
  expect(peer.logger.warn).not.toHaveBeenCalled();
});

test("the pub/sub client logs a failed call that has no callback, and logs nothing for a successful call", async () => {
  const { peer, client, after } = rig();
  await after([client.ping(), client.subscribe()]);
  expect(peer.errors).toEqual([expect.stringContaining("give at least one")]);
});

test("an unsupported Redis command fails with an error that names its replacement, and its method on the pub/sub client can be overwritten", async () => {
  const { client } = rig();
  for (const [name, refuse] of unsupportedCommands())
    expect(refuse, name).toThrow(/has no \w+: use \w/);
  for (const name of ["multi", "pipeline", "scanStream", "defineCommand"])
    expect(() => client[name]()).toThrow(name);
  await expect(client.get("key")).rejects.toThrow("peer.store(name).get");
  for (const name of ["hset", "hincrby", "sadd", "lpush"])
    await expect(client[name]("key")).rejects.toThrow(/\.update .*gossip agent --redis/);
  await expect(client.ttl("key")).rejects.toThrow("peer.store(name).entry");
  expect(Object.assign(client, { get: 1 }).get).toBe(1);
});

test("the pub/sub client refuses an object that would be sent as [object Object], but not strings, buffers, arrays or null", async () => {
  const { client, after } = rig();
  for (const value of [String({}), Buffer.from(String({})), [1], null])
    await after(client.publish("news", value));
  await expect(client.publish("news", {})).rejects.toThrow("JSON.stringify");
});

test.each([
  ["subscribe", 'on("message"'],
  ["psubscribe", 'on("pmessage"'],
])(
  "the pub/sub client warns once if messages arrive for %s(name, callback) and nothing listens",
  async (method, cure) => {
    const { peer, client, after, receive } = rig();
    const callback = vi.fn();
    await after(client[method]("news", callback));
    expect(peer.logger.warn).not.toHaveBeenCalled();
    await receive("first");
    await receive("second");
    expect(callback.mock.calls).toEqual([[null, 1]]);
    expect(peer.logger.warn.mock.calls).toEqual([[{}, expect.stringContaining(cure)]]);
  },
);

test.each([
  ["a message listener", (client, fn) => client.on("message", fn).subscribe("news", fn)],
  ["a buffer listener", (client, fn) => client.on("messageBuffer", fn).subscribe("news", fn)],
  ["a pattern listener", (client, fn) => client.on("pmessage", fn).psubscribe("n*", fn)],
  ["a node-redis listener", (client, fn) => client.subscribe("news", fn, false)],
  ["no callback", (client) => client.subscribe("news")],
])("the pub/sub client does not warn of unheard messages with %s", async (_, subscribe) => {
  const { peer, client, after, receive } = rig();
  await after(subscribe(client, () => {}));
  await receive("first");
  expect(peer.logger.warn).not.toHaveBeenCalled();
});

test.each([
  ["publisher-failed", 0, ["may have missed"], ["message news x"]],
  ["publisher-restarted", 0, [], []],
  ["publisher-restarted", 1, ["have missed"], []],
])(
  "the pub/sub client emits a gap event when its topic reports a gap in the middle of a fragmented message (reason %s, %i missed)",
  async (reason, missed, losses, messages) => {
    const { peer, client, after, receive } = rig();
    const [events, onGap] = [eventsOf(client, ["message"]), vi.fn()];
    await after(client.on("gap", onGap).subscribe("news"));
    await receive("x", { type: "gap", from: "a", missed, reason });
    const gap = { from: "a", isCertain: missed > 0, reason };
    expect([onGap.mock.calls, events]).toEqual([[[gap]], messages]);
    expect(peer.logger.warn.mock.calls).toEqual(
      losses.map((loss) => [gap, `pub/sub clients ${loss} messages (${reason}: a)`, "pub/sub gap"]),
    );
  },
);

test("the pub/sub client emits a gap event with the reason declared-failed after its peer was wrongly declared failed, but only if it has subscriptions", async () => {
  const { peer, client, after } = rig();
  const onGap = vi.fn();
  client.on("gap", onGap);
  await after(peer.ownEvents.write({ type: "self-refuted" }));
  await after(client.subscribe("news"));
  for (const type of ["joined", "left", "self-refuted"])
    await after(peer.ownEvents.write({ type }));
  expect(onGap.mock.calls).toEqual([
    [{ from: "own", isCertain: false, reason: "declared-failed" }],
  ]);
  expect(peer.logger.warn).toHaveBeenCalledOnce();
});

test("the pub/sub client logs an unsupported command exactly once, even if the caller swallows the error", async () => {
  const { peer, client, after } = rig();
  expect(() => client.defineCommand("lock")).toThrow();
  await after([client.call("GET", "key", () => {}), client.pubsub("CHANNELS")]);
  const commands = peer.errors.map((line) => /has no (.+): use/.exec(line)[1]);
  expect(commands).toEqual(["defineCommand", "get", "pubsub channels"]);
});

test("the pub/sub client emits ready in a later event-loop iteration, even if the peer's simulated clock does not advance", async () => {
  const { client } = rig();
  await new Promise(process.nextTick);
  const events = eventsOf(client, LIFE);
  await client.connect();
  expect(events).toEqual(["connect", "ready"]);
});

test("a pub/sub client is ready by the time its first publish resolves", async () => {
  const { client, after } = rig();
  await after(client.publish("news", "first"));
  const fresh = client.duplicate();
  await fresh.publish("news", "second");
  expect(fresh.status).toBe("ready");
});

test("PUBSUB NUMSUB waits until the peer knows the other members' subscriptions, and does not count pattern subscriptions", async () => {
  const { peer, client, after } = rig();
  await after([client.subscribe("é"), client.psubscribe("*"), client.subscribe("news")]);
  peer.knowsSubscribers = false;
  const counts = client.pubsub("NUMSUB", "news", "é", "none");
  expect(await after(counts)).toBe("pending");
  peer.hear("a", "channels", "news", 2);
  peer.knowsSubscribers = true;
  expect(await peer.outcomeOf(counts, 10)).toEqual(["news", 3, "é", 1, "none", 0]);
  expect(await after(client.send_command("PUBSUB", ["numsub", "news"]))).toEqual(["news", 3]);
});

test("a listener passed to subscribe() in the node-redis style receives each message exactly once until it is removed", async () => {
  const { peer, client, after, receive } = rig();
  const [onBytes, onText] = [vi.fn(), vi.fn()];
  await after([client.subscribe("news", onBytes, true), client.subscribe("news", onBytes, true)]);
  await after(client.subscribe(["news"], onText, false));
  await receive("1");
  await after(client.unsubscribe("news", onBytes, true));
  await receive("2");
  await after([client.unsubscribe(), client.subscribe("news")]);
  await receive("3");
  expect(onBytes.mock.calls).toEqual([[Buffer.from("1"), Buffer.from("news")]]);
  expect(onText.mock.calls.flat()).toEqual(["1", "news", "2", "news"]);
  expect(peer.entries).toEqual({ news: "1" });
});
