// Tests `ChannelSender` together with a real `ChannelDirectory` and a real `InboxWriter`.

import { expect, test } from "vitest";
import { ScriptedPeer } from "../../test/support/pubsub-peer.js";
import { HEAD_KEPT_MS } from "../topics/core/model/topic-timing.js";
import { ChannelDirectory } from "./channel-directory.js";
import { encodeMessage } from "./channel-messages.js";
import { ChannelSender } from "./channel-sender.js";
import { InboxWriter, MESSAGE_OVERHEAD_BYTES } from "./inbox-writer.js";

/** Creates a sender. Member `a` subscribes to channel "a", and member `b` to channel "b". */
function rig(state = {}) {
  const peer = Object.assign(new ScriptedPeer(), state);
  const directory = new ChannelDirectory(peer.context);
  const sender = new ChannelSender(peer.context, directory);
  for (const at of "ab") peer.hear(at, "channels", at, 1);
  const send = (channel, value = channel) => sender.send(encodeMessage(channel, value));
  const flush = () => [...peer.publisher.beforeRelease].map((call) => call());
  return { peer, directory, sender, send, flush };
}

test("consecutive pub/sub messages are sent in one batch only if they have exactly the same receivers", async () => {
  const { peer, send } = rig();
  for (const at of ["a", "b", "own"]) peer.hear(at, "channels", "ab", 2);
  for (const at of "ac") peer.hear(at, "channels", "ac", 1);
  peer.hear("a", "globs", "?c", 1);
  const counts = ["b", "a", "a", "ab", "ac"].map((channel) => send(channel));
  expect(await peer.outcomeOf(Promise.all(counts))).toEqual([1, 1, 1, 4, 3]);
  await peer.outcomeOf(send("b"));
  expect(peer.parcels).toEqual(["b: b", "a: a,a", "a,b: ab", "a,c: ac", "b: b"]);
  expect(peer.errors).toEqual([]);
});

test.each([
  [63, 1, 0],
  [64, 1, 1],
  [2, 8_182, 0],
  [2, 8_183, 1],
])(
  "when %i pub/sub messages of %i bytes each are published in one tick, the number of batches sent immediately is %i",
  (count, bytes, parcels) => {
    const { peer, send } = rig();
    const deferred = [];
    peer.environment.defer = (call) => deferred.push(call);
    for (let left = count; left > 0; left -= 1) void send("a", "x".repeat(bytes));
    expect([peer.parcels.length, deferred.length]).toEqual([parcels, 1]);
  },
);

test("a pub/sub write that waits under backpressure is rejected if its send fails, and a failure with no waiting write is logged", async () => {
  const { peer } = rig();
  peer.backlog = new Promise((_, reject) =>
    peer.environment.setTimer(() => reject(new Error("full")), 5),
  );
  const writer = new InboxWriter(peer.context);
  const write = () => writer.write(["a"], encodeMessage("a", "x").bytes);
  expect(await peer.outcomeOf([write(), write()])).toEqual([undefined, undefined]);
  expect(writer.waitingBytes).toBe(2 * (10 + MESSAGE_OVERHEAD_BYTES));
  expect(await peer.outcomeOf(write(), 5)).toEqual(new Error("full"));
  expect([writer.waitingBytes, peer.errors]).toEqual([0, ["sending pub/sub messages: full"]]);
});

test("a leaving peer sends a pub/sub message immediately, without batching", async () => {
  const { peer, send } = rig({ isEnding: true });
  const sent = send("a");
  expect(peer.parcels).toEqual(["a: a"]);
  expect(await peer.outcomeOf(sent)).toBe(1);
});

test("a publisher buffers pub/sub messages in order until it first learns the subscribers, and does not buffer later messages", async () => {
  const { peer, send } = rig({ knowsSubscribers: false });
  expect(await peer.outcomeOf(send("a", 1), 30)).toBe("pending");
  peer.knowsSubscribers = true;
  expect(await peer.outcomeOf(send("a", 2), 10)).toBe(1);
  peer.knowsSubscribers = false;
  await peer.outcomeOf(send("a", 3));
  expect(peer.parcels).toEqual(["a: 1,2", "a: 3"]);
});

test("a publisher that was alone buffers messages again while the subscribers are unknown, and sends the buffered messages to all members when flushed", async () => {
  const { peer, send, flush } = rig({ members: new Map() });
  await peer.outcomeOf(send("a", 1));
  peer.knowsSubscribers = false;
  void send("a", 2);
  flush();
  peer.members.set("x", "live").set("y", "live");
  flush();
  expect(peer.parcels).toEqual(["a: 1", "x,y: 2"]);
});

test("a publisher rejects new pub/sub messages when more than 512 MiB are buffered, and rejects the buffered messages when the peer stops", async () => {
  const { peer, sender, send } = rig({ knowsSubscribers: false });
  const huge = { channel: "a", bytes: { length: 2 ** 29 - MESSAGE_OVERHEAD_BYTES } };
  const waiting = Promise.all([sender.send(huge), send("a")]);
  expect(() => send("a")).toThrow(expect.objectContaining({ code: "TOO_MANY_MESSAGES" }));
  expect(() => send("a")).toThrow("await publish()");
  peer.runtime.isStopping = true;
  expect(await peer.outcomeOf(waiting, 10)).toHaveProperty("code", "STOPPED");
  expect(await peer.outcomeOf(send("a"), 10)).toHaveProperty("code", "STOPPED");
});

test.each([
  ["failed", HEAD_KEPT_MS - 1, 2],
  ["failed", HEAD_KEPT_MS, 0],
  ["live", 0, 0],
])(
  "a publisher keeps a failed member's subscriptions only until a timeout or a rejoin (status %s after %i ms: %i of 2 kept)",
  (status, ms, count) => {
    const { peer, directory } = rig();
    peer.hear("a", "globs", "a*", 1);
    peer.members.set("a", "failed").set("b", "left");
    for (const at of "ab") peer.hear(at, "channels", at);
    peer.hear("a", "globs", "a*");
    peer.members.set("a", status);
    peer.environment.nowMs = ms;
    expect([directory.match("a").length, directory.match("b")]).toEqual([count, []]);
  },
);

test("a new ChannelDirectory loads the subscriptions that are already in the registry, and ignores patterns that are too long", () => {
  const peer = new ScriptedPeer();
  peer.registry.core.keys = () => [4_096, 4_097].map((length) => "[a".padEnd(length, "a"));
  peer.registry.core.ownersOf = () => [["b", "3"]];
  expect(new ChannelDirectory(peer.context).match("a").map(({ counts }) => [...counts])).toEqual([
    [["gossip/pubsub/b", 3]],
  ]);
});

test("after a stall, a publisher delays messages until it has read incoming subscription changes, unless a flush or a full buffer forces the send", async () => {
  const { peer, send, flush } = rig();
  const afterInput = [];
  peer.environment.afterInput = (call) => afterInput.push(call);
  void send("new", 1);
  peer.hear("b", "channels", "new", 1);
  afterInput.pop()();
  await peer.outcomeOf(send("new", 2), 100);
  void send("new", 3);
  flush();
  expect([peer.parcels.splice(0), afterInput.length]).toEqual([["b: 1,2", "b: 3"], 1]);
  peer.environment.nowMs += 100;
  for (let count = 0; count <= 256; count += 1) void send("a");
  expect(peer.parcels).toHaveLength(4);
});

test("a publisher detects that it learned of a subscription too late for a message, even if it has since published to 2,000 channels", () => {
  const { peer, directory, send } = rig();
  peer.environment.nowMs = 7;
  for (let channel = 0; channel < 2_000; channel += 1) void send(channel);
  peer.hear("a", "channels", "0", 1);
  peer.hear("b", "channels", "b", 2);
  expect([directory.missedAtMs("a"), directory.missedAtMs("b")]).toEqual([7, -Infinity]);
});
