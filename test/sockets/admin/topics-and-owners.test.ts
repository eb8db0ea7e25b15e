// Tests topics, questions and key owners through the admin service: long polls, statistics, and responses that hit size
// limits.

import { Code } from "@connectrpc/connect";
import { expect, test, vi } from "vitest";
import { eventually } from "../../support/eventually.js";
import { startCluster } from "../../support/peers.js";
import { clientOf, firstOf, serve, startAgent } from "./clients.js";

const topic = "deploys";

test.each([0, 2])(
  "the admin method PollMessages returns each new message of a topic once, in batches of limited size (messages before the first poll: %i)",
  async (before) => {
    const { peer, admin } = await startAgent();
    const client = clientOf(admin, "connect-json");
    const publish = () => peer.topic(topic).publish(new Uint8Array(60_000));
    Array.from({ length: before }, publish);
    let { cursor } = await client.pollMessages({ topic, wait: {} });
    const ids = Array.from({ length: 8 }, publish);
    for (const batch of [ids.slice(0, 5), ids.slice(5), []]) {
      const answer = await client.pollMessages({ topic, from: cursor, wait: {} });
      expect(answer.events.map(({ event }) => event.value)).toMatchObject(
        batch.map((id) => ({ id })),
      );
      cursor = answer.cursor;
    }
  },
);

test("a long-polling GET of the admin service's /v1/messages counts against maxWatchers, and returns the topic's next message", async () => {
  const { peer, admin } = await startAgent({}, { limits: { maxWatchers: 1 } });
  const opened = vi.spyOn(peer, "topic");
  const waiting = fetch(`${admin.url}/v1/messages?topic=${topic}&wait=20s`);
  await eventually(() => expect(opened).toHaveBeenCalled());
  const another = () => clientOf(admin).pollMessages({ topic, wait: {} });
  await expect(another()).rejects.toMatchObject({ code: Code.ResourceExhausted });
  peer.topic(topic).publish(Uint8Array.of(1));
  expect(await (await waiting).json()).toMatchObject({
    events: [{ message: { value: { data: "AQ==" } } }],
  });
  await another();
});

test("the admin service truncates a topic cursor with very many publishers to 512 KiB, and the cursor can still be used to resume", async () => {
  const { peer, admin } = await startAgent();
  const client = clientOf(admin);
  const many = Array.from({ length: 7_000 }, (_, n) => `${"host.".repeat(16)}n${n}:1@1~2`).join();
  peer.topic(topic).publish(Uint8Array.of(1));
  const { cursor } = await client.pollMessages({ topic, from: many });
  expect(cursor.length).toBeLessThanOrEqual(524_288);
  expect(cursor.length).toBeGreaterThan(524_000);
  const id = peer.topic(topic).publish(Uint8Array.of(2));
  const next = await firstOf((options) =>
    client.subscribe({ topic, from: cursor, omitCursors: true }, options),
  );
  expect(next).toMatchObject({ cursor: "", event: { value: { id } } });
});

test("the admin method GetTopic shows a topic's publishers and latest messages even if the peer has no subscriber", async () => {
  const [peer, other = expect.fail()] = await startCluster(2);
  const client = clientOf(await serve(peer));
  for (let n = 0; n < 24; n += 1) other.topic(topic).publish(Uint8Array.of(255));
  other.topic(topic).publish(Buffer.from("€".repeat(200)));
  await eventually(() => expect(peer.topicStats()).toMatchObject([{ messages: 25 }]));
  const { publishers, latest } = await client.getTopic({ topic });
  expect(publishers).toMatchObject([{ address: other.address, messages: 25 }]);
  expect(latest).toHaveLength(20);
  expect(latest.slice(0, 2)).toMatchObject([
    { text: "€".repeat(170), sizeBytes: 600, truncated: true },
    { text: "", truncated: false },
  ]);
  expect((await client.listTopics({})).topics).toMatchObject([
    { name: topic, published: 0, delivered: 0, publishers: 1, retainedMessages: 25 },
  ]);
});

test("the admin method AskAll returns the replies that fit in one response, and counts the omitted replies", async () => {
  const peers = await startCluster(4, { limits: { maxPayloadBytes: 1_048_576 } });
  for (const peer of peers) peer.handle("dump", {}, () => new Uint8Array(1_000_000));
  const { replies, omitted } = await clientOf(await serve(peers[0])).askAll({ name: "dump" });
  expect([replies.length, omitted]).toEqual([3, 1]);
});

test("the admin method GetOwners returns all requested owners of a key, and omits the member info that does not fit in the response", async () => {
  const { peer, admin } = await startAgent();
  peer.updateInfo({ name: "large", metadata: { blob: "x".repeat(60_000) } });
  await peer.ready();
  vi.spyOn(peer, "owners").mockReturnValue(Array(100).fill(peer.owner("k")));
  const { owners } = await clientOf(admin).getOwners({ key: "k", count: 100 });
  expect(owners).toHaveLength(100);
  expect(owners.filter(({ info }) => info !== undefined)).toHaveLength(17);
});

test("the admin method GetKeySpread returns the keys' new owners after a member's weight changes", async () => {
  const [peer] = await startCluster(2);
  const client = clientOf(await serve(peer));
  await eventually(async () =>
    expect(new Set((await client.getKeySpread({})).owners).size).toBe(2),
  );
  peer.updateInfo({ name: "heavy", metadata: { weight: "100" } });
  const { owners } = await client.getKeySpread({});
  expect(owners).toEqual(Array.from({ length: 1_024 }, (_, n) => peer.owner(`key-${n}`)?.address));
});
