// Tests topic delivery over real connections: topics without retention, patterns, headers, codecs and backpressure.

import { getEventListeners } from "node:events";
import type { Subscription, TopicEvent } from "gossip";
import { describe, expect, test } from "vitest";
import { unusedAddress } from "../support/hosts.js";
import { startCluster, startPeer } from "../support/peers.js";

const ONE = Uint8Array.of(1);
const withCode = (code: string) => expect.objectContaining({ code });

async function take<Value>(subscription: Subscription<Value>, count: number) {
  const events: TopicEvent<Value>[] = [];
  while (events.length < count) events.push((await subscription.next()).value as TopicEvent<Value>);
  return events;
}

describe.each([true, false])("a topic with retain: %s", (retain) => {
  test("a burst of topic.send() calls that exceeds the publish queue is delivered completely and in order", async () => {
    const [publisher, reader] = await startCluster(2, {
      limits: { maxPublishQueueBytes: 200_000 },
    });
    const subscription = reader.topic("rows").subscribe();
    await subscription.ready();
    const rows = publisher.topic("rows", { retain });
    const sent = Array.from({ length: 2_000 }, (_, index) =>
      rows.send(new Uint8Array(1_000).fill(index)),
    );
    const events = await take(subscription, 2_000);
    expect(events.map(({ id }) => id)).toEqual(await Promise.all(sent));
    expect(events.every(({ value }, index) => value?.[999] === index % 256)).toBe(true);
  });

  test("each message in a burst on a topic carries an up-to-date cursor, and one subscriber cannot modify another subscriber's bytes", async () => {
    const [publisher, reader] = await startCluster(2);
    const [first, second] = [reader.topic("rows").subscribe(), reader.topic("rows").subscribe()];
    await first.ready();
    for (let index = 0; index < 1_500; index += 1) {
      (index === 700 ? reader : publisher)
        .topic("rows", { retain })
        .publish(new Uint8Array(100).fill(7));
    }
    for (let index = 0; index < 1_500; index += 1) {
      const [event] = await take(first, 1);
      expect({ ...event }.cursor).toBe(first.cursor);
      if (retain) expect(event?.value?.buffer.byteLength).toBe(100);
      event?.value?.fill(0);
    }
    const values = (await take(second, 1_500)).map(({ value }) => value?.join(""));
    expect(new Set(values)).toEqual(new Set(["7".repeat(100)]));
  });

  test("a topic message reaches its subscriber once flush() has resolved, even if the publisher then crashes", async () => {
    const [publisher, reader] = await startCluster(2);
    const subscription = reader.subscribe("room.*");
    expect(await subscription.ready()).toEqual({ unsupported: [] });
    for (const name of ["room", "room.a.b", "room.a"]) {
      publisher.topic(name, { retain }).publish(new Uint8Array(60_000), { headers: { name } });
    }
    expect(await publisher.flush()).toEqual({ unsupported: [] });
    await publisher.stop();
    const [event] = await take(subscription, 1);
    expect({ ...event }).toMatchObject({
      type: "message",
      topic: "room.a",
      headers: { name: "room.a" },
    });
  });

  test("a short-lived peer that publishes before it has joined, and then leaves, delivers all its topic messages", async () => {
    const service = await startPeer();
    const subscription = service.topic("deploys").subscribe();
    const job = await startPeer({ seeds: [service.address] });
    const deploys = job.topic("deploys", { retain });
    const ids = Array.from({ length: 1_000 }, () => deploys.publish(new Uint8Array(100)));
    const left = job.leave();
    expect(() => deploys.publish(ONE)).toThrow(withCode("STOPPED"));
    await left;
    expect((await take(subscription, 1_000)).map(({ id }) => id)).toEqual(ids);
  });
});

test("leave() resolves even if it cannot deliver the peer's published messages, and logs how many were undelivered", async () => {
  const gone = await unusedAddress();
  const warnings: string[] = [];
  const warn = (_: unknown, message: string) => void warnings.push(message);
  const logger = { debug() {}, info() {}, warn, error: warn };
  const job = await startPeer({ seeds: [gone], leaveTimeoutMs: 100, logger });
  job.topic("deploys").publish(ONE);
  await expect(job.flush({ timeoutMs: 10 })).rejects.toEqual(withCode("NOT_READY"));
  await job.leave();
  expect(warnings.join()).toContain("left with 1 published messages");
});

test("a topic's custom codec replaces JSON, and an error in the codec affects only that message", async () => {
  const peer = await startPeer();
  const codec = {
    encode: (date: Date) => Buffer.from(date.toISOString()),
    decode: (bytes: Uint8Array) => new Date(new Date(Buffer.from(bytes).toString()).toISOString()),
  };
  const dates = peer.topic("dates", { codec });
  const subscription = dates.subscribe();
  expect(() => dates.publish(new Date(Number.NaN))).toThrow(withCode("INVALID_VALUE"));
  peer.topic("dates").publish(ONE);
  dates.publish(new Date(7));
  expect(await take(subscription, 2)).toMatchObject([{ type: "invalid" }, { value: new Date(7) }]);
});

test("topics reject a malformed subscription pattern, oversized headers, and a cursor from another topic", async () => {
  const peer = await startPeer();
  const { cursor } = peer.topic("a").subscribe();
  const headers = { long: "x".repeat(10_000) };
  expect(() => peer.subscribe("a.>.b")).toThrow(withCode("INVALID_OPTION"));
  expect(() => peer.topic("b").subscribe({ from: cursor })).toThrow("another topic");
  await expect(peer.topic("a").send(ONE, { headers })).rejects.toEqual(withCode("INVALID_OPTION"));
  const id = peer.topic("a").publish(ONE);
  expect(await take(peer.topic("a").subscribe({ from: cursor }), 1)).toMatchObject([{ id }]);
});

test("many topic subscriptions with the same abort signal add only one listener to that signal", async () => {
  const peer = await startPeer();
  const stop = new AbortController();
  const reads = Array.from({ length: 50 }, (_, room) =>
    peer.topic(`room.${room}`).subscribe({ signal: stop.signal }).next(),
  );
  expect(getEventListeners(stop.signal, "abort")).toHaveLength(1);
  stop.abort();
  expect((await Promise.all(reads)).every(({ done }) => done)).toBe(true);
});

test("a running request handler can still open a topic and publish while its peer's leave() waits for it", async () => {
  const [server, client] = await startCluster(2);
  const subscription = client.topic("done").subscribe();
  server.handle("work", {}, async () => {
    await Promise.resolve();
    void server.leave();
    return await server.topic("done").send(ONE);
  });
  const id = await client.request(server.address, "work");
  expect(await take(subscription, 1)).toMatchObject([{ id }]);
});

test("a peer delivers a topic message to its local subscriber before it forwards the message to other members", async () => {
  const [publisher, ...readers] = await startCluster(3);
  const subscriptions = readers.map((reader) => reader.topic("news").subscribe());
  await Promise.all(subscriptions.map((subscription) => subscription.ready()));
  const sentBytes = (peer) => peer.stats().bytesOut.messages;
  const sentAtDelivery = subscriptions.map(async (subscription, index) => {
    await subscription.next();
    return sentBytes(readers[index]);
  });
  publisher.topic("news").publish(new Uint8Array(4_000));
  expect(Math.max(...(await Promise.all(sentAtDelivery)))).toBeLessThan(4_000);
  await expect.poll(() => Math.max(...readers.map(sentBytes))).toBeGreaterThan(4_000);
});
