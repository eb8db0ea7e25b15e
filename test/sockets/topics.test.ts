// Tests topics between peers, over real connections.

import { GossipError, type Peer, type Subscription, type TopicEvent } from "gossip";
import * as v from "valibot";
import { describe, expect, test } from "vitest";
import { startCluster, startPeer } from "../support/peers.js";

const Price = v.object({ sku: v.string(), cents: v.number() });
const RETAIN = { messages: 1_000, bytes: 1 << 20, forMs: 600_000 };

/** Reads the next `count` events of a subscription, or fewer if it ends. */
async function take<Value>(
  subscription: Subscription<Value>,
  count: number,
): Promise<TopicEvent<Value>[]> {
  const events: TopicEvent<Value>[] = [];
  while (events.length < count) {
    const { value, done } = await subscription.next();
    if (done === true) break;
    events.push(value);
  }
  return events;
}

async function valuesOf<Value>(subscription: Subscription<Value>, count: number) {
  return (await take(subscription, count)).map((event) => event.value);
}

function numbers(count: number, from = 0): number[] {
  return Array.from({ length: count }, (_, index) => from + index);
}

/** Opens the topic `numbers` at a peer. */
function numbersAt(peer: Peer, retain = RETAIN) {
  return peer.topic("numbers", { schema: v.number(), retain });
}

describe("a topic", () => {
  test("a topic delivers each message with its publisher, ID, cursor and clock", async () => {
    const [publisher, peer] = await startCluster(2);
    const subscription = peer?.topic("prices", { schema: Price }).subscribe({ from: "now" });
    const prices = publisher.topic("prices", { schema: Price });
    const id = prices.publish({ sku: "a", cents: 120 });
    const [message] = await take(subscription as Subscription<unknown>, 1);
    expect(message).toEqual({
      type: "message",
      topic: "prices",
      value: { sku: "a", cents: 120 },
      from: publisher.address,
      id,
      cursor: expect.any(String),
      clock: expect.any(Number),
    });
  });

  test("a topic without a schema carries raw bytes, up to limits.maxPayloadBytes", async () => {
    const limits = { maxPayloadBytes: 1_048_576 };
    const [publisher, peer] = await startCluster(2, { limits });
    const subscription = peer?.topic("files").subscribe() as Subscription<Uint8Array>;
    const file = new Uint8Array(1_048_576).map((_, index) => index * 7);
    publisher.topic("files").publish(file);
    const [message] = await take(subscription, 1);
    expect(Buffer.from(message?.value ?? []).equals(file)).toBe(true);
    const tooLong = () => publisher.topic("files").publish(new Uint8Array(1_048_577));
    expect(tooLong).toThrow(expect.objectContaining({ code: "INVALID_VALUE" }));
  });

  test("a topic subscription can be resumed from a cursor, even at another peer", async () => {
    const [publisher, peer] = await startCluster(2);
    const topic = numbersAt(publisher);
    for (const number of numbers(10)) topic.publish(number);
    const events = await take(topic.subscribe({ from: "retained" }), 4);
    const cursor = events.at(-1)?.cursor ?? "";
    const next = numbersAt(peer ?? publisher).subscribe({ from: cursor });
    expect(await valuesOf(next, 6)).toEqual(numbers(6, 4));
    expect(() => topic.subscribe({ from: "yesterday" })).toThrow(GossipError);
  });

  test("a topic refuses to publish a value that fails its schema, and marks such messages from other peers as invalid", async () => {
    const [publisher, peer] = await startCluster(2);
    const topic = peer?.topic("prices", { schema: Price });
    const subscription = topic?.subscribe() as Subscription<unknown>;
    const refused = () => topic?.publish({ sku: "a" } as never);
    expect(refused).toThrow(expect.objectContaining({ code: "INVALID_VALUE" }));
    publisher.topic("prices", { schema: v.string() }).publish("free");
    publisher.topic("prices").publish(Uint8Array.of(1));
    publisher.topic("prices", { schema: Price }).publish({ sku: "b", cents: 1 });
    const events = await take(subscription, 3);
    expect(events.map(({ type }) => type)).toEqual(["invalid", "invalid", "message"]);
    expect(events[0]).toMatchObject({ from: publisher.address, reason: expect.any(String) });
  });

  test("a topic subscription ends when the reader breaks out of its loop, its signal aborts, or the peer stops", async () => {
    const peer = await startPeer();
    const topic = numbersAt(peer);
    const controller = new AbortController();
    const aborted = topic.subscribe({ signal: controller.signal });
    const left = topic.subscribe();
    const stopped = topic.subscribe();
    const waiting = aborted.next();
    controller.abort();
    expect(await waiting).toEqual({ done: true, value: undefined });
    topic.publish(1);
    for await (const { value } of left) {
      expect(value).toBe(1);
      break;
    }
    expect(await left.next()).toEqual({ done: true, value: undefined });
    await peer.stop();
    expect(await valuesOf(stopped, 2)).toEqual([1]);
    expect(() => topic.publish(2)).toThrow(expect.objectContaining({ code: "STOPPED" }));
    expect(() => topic.subscribe()).toThrow(expect.objectContaining({ code: "STOPPED" }));
  });

  test("topic.publish() throws TOO_MANY_MESSAGES beyond limits.maxPublishedPerSecond", async () => {
    const peer = await startPeer({ limits: { maxPublishedPerSecond: 3 } });
    const topic = numbersAt(peer);
    for (const number of numbers(3)) topic.publish(number);
    expect(() => topic.publish(4)).toThrow(expect.objectContaining({ code: "TOO_MANY_MESSAGES" }));
  });

  test("topic.publish() throws TOO_MANY_MESSAGES when the publish queue is full, and all accepted messages are delivered", async () => {
    const [publisher, peer] = await startCluster(2);
    const subscription = (peer ?? publisher).topic("files").subscribe();
    const files = publisher.topic("files");
    let count = 0;
    const publishAll = (): void => {
      for (; count < 1_000; count += 1) files.publish(new Uint8Array(60_000));
    };
    expect(publishAll).toThrow(expect.objectContaining({ code: "TOO_MANY_MESSAGES" }));
    expect(count * 60_000).toBeGreaterThan(16 * 1_024 * 1_024);
    const events = await take(subscription as Subscription<unknown>, count);
    expect(events.filter(({ type }) => type === "message")).toHaveLength(count);
  });

  test("peer.topic() throws on a peer that uses the legacy protocol", async () => {
    const peer = await startPeer({ failureDetection: "immediate" });
    expect(() => peer.topic("any")).toThrow(expect.objectContaining({ code: "INVALID_OPTION" }));
  });
});
