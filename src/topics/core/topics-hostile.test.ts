// Tests how a peer handles malicious topic frames from another member.

import { expect, it } from "vitest";
import {
  LoneMessagesCore,
  OTHER,
  OWN,
  type PlainMessage,
  runOf,
} from "../../../test/support/lone-messages-core.js";
import { heardBy, MessagesNet } from "../../../test/support/messages-net.js";
import type { TopicFrame, TopicRun } from "./model/topic-frames.js";
import { ANSWER_TIMEOUT_MS, HEAD_KEPT_MS } from "./model/topic-timing.js";
import { DEFAULT_RETENTION } from "./state/topic-log.js";

const THIRD = "10.0.0.3:7946";
const ENDLESS = { messages: 2 ** 50, bytes: 2 ** 50, forMs: 2 ** 50 };

function messages(...runs: readonly TopicRun[]): TopicFrame {
  return { type: "topic-messages", runs };
}

function rejectionsIn(effects): string[] {
  return effects.flatMap((effect) => {
    return effect.type === "rejected" ? [effect.rejection.reason] : [];
  });
}

it("a peer stays within maxTopics when a member sends messages on 100,000 topics, and keeps delivering a topic that has a local subscriber", () => {
  const lone = new LoneMessagesCore({ maxTopics: 1_024 });
  lone.link();
  lone.hear(messages(runOf({ topic: "prices" })));
  const reader = lone.subscribe("prices", "retained");
  for (let first = 0; first < 100_000; first += 1_000) {
    const runs = Array.from({ length: 1_000 }, (_, index) => runOf({ topic: `t${first + index}` }));
    const reasons = rejectionsIn(lone.hear(messages(...runs)));
    if (first > 2_000) expect(reasons).toHaveLength(1_000);
  }
  expect(lone.core.topics.table.topicCount).toBe(1_024);
  lone.hear(messages(runOf({ topic: "prices", first: 2 })));
  expect([reader.take(), reader.take()]).toMatchObject([{ type: "message" }, { type: "message" }]);
});

it("a peer whose table of topic logs is full admits a new publisher by evicting a log of the publisher that filled the table", () => {
  const lone = new LoneMessagesCore({ maxPublishers: 100 });
  lone.statuses.set(THIRD, "live");
  lone.link();
  lone.link(2, THIRD);
  for (let topic = 0; topic < 200; topic += 1) lone.hear(messages(runOf({ topic: `t${topic}` })));
  const reader = lone.subscribe("prices", "retained");
  const run = runOf({ topic: "prices", origin: THIRD });
  expect(rejectionsIn(lone.hear(messages(run), 2))).toEqual(["too-many-publishers"]);
  expect(reader.take()).toMatchObject({ type: "message" });
  expect(lone.core.topics.table.size).toBe(100);
});

it("a publisher that is not a member cannot evict a member's log from a full table of topic logs", () => {
  const lone = new LoneMessagesCore({ maxPublishers: 2 });
  lone.link();
  for (const topic of ["a", "b"]) lone.hear(messages(runOf({ topic })));
  const run = runOf({ topic: "a", origin: "10.9.9.9:7946" });
  expect(rejectionsIn(lone.hear(messages(run)))).toEqual(["too-many-publishers"]);
  expect([...lone.core.topics.table.all()].map(({ id }) => id.origin)).toEqual([OTHER, OTHER]);
});

it("a peer rejects a huge jump in a topic's sequence numbers when a relay sends it, but accepts the jump from the publisher itself", () => {
  const lone = new LoneMessagesCore();
  lone.link();
  const origin = "10.0.0.3:7946";
  lone.hear(messages(runOf({ origin }), runOf()));
  const first = 2 ** 50;
  expect(rejectionsIn(lone.hear(messages(runOf({ origin, first }))))).toEqual([
    "sequence-out-of-range",
  ]);
  expect(rejectionsIn(lone.hear(messages(runOf({ origin: OTHER, first }))))).toEqual([]);
});

it("a subscriber gets a gap and then the message when the first message from a new publisher has a very high sequence number", () => {
  const lone = new LoneMessagesCore();
  lone.link();
  const reader = lone.subscribe("t", "retained");
  const first = 2 ** 50;
  lone.hear(messages(runOf({ first, base: first })));
  expect(reader.take()).toMatchObject({ type: "gap", missed: first - 1 });
  expect(reader.take()).toMatchObject({ type: "message", message: { sequence: first } });
});

/** Builds `count` messages, each with a payload of `bytes` bytes. */
function sentMessages(count: number, bytes: number): PlainMessage[] {
  const message = {
    clock: 1,
    ageMs: 0,
    encoding: "bytes",
    payload: new Uint8Array(bytes),
  } as const;
  return Array.from({ length: count }, () => message);
}

it("topic logs stay within maxRetainedBytes when a member floods a peer with empty or out-of-order messages", () => {
  const lone = new LoneMessagesCore({ maxRetainedBytes: 1_048_576 });
  lone.link();
  const { table } = lone.core.topics;
  for (let first = 1; first < 20_000; first += 1_000) {
    lone.hear(messages(runOf({ first, messages: sentMessages(1_000, 0), retention: ENDLESS })));
  }
  const [held] = table.all();
  expect(held?.log.byteLength).toBeLessThanOrEqual(1_048_576);
  for (let port = 1; port < 20; port += 1) {
    const id = { origin: `10.0.0.3:${port}`, retention: ENDLESS };
    const early = runOf({ ...id, first: 3, messages: sentMessages(10, 65_536) });
    lone.hear(messages(runOf(id), early));
  }
  let bytes = 0;
  for (const { log } of table.all()) bytes += log.byteLength;
  expect(bytes).toBeLessThanOrEqual(1_048_576);
});

it("a peer requests missing topic messages from a second neighbour if the first neighbour responds only with duplicates", () => {
  const lone = new LoneMessagesCore();
  lone.neighbours = new Set([OTHER, THIRD]);
  lone.link();
  lone.link(2, THIRD);
  lone.hear(messages(runOf()));
  const { topic, origin, generation, base, lostAgeMs, bornAgeMs } = runOf();
  const head = { topic, origin, generation, base, lostAgeMs, bornAgeMs, head: 9 };
  const heads = { type: "topic-heads", heads: [head], isUrgent: true, isAsking: false } as const;
  const asked = new Set<number>();
  const note = (effects): void => {
    for (const effect of effects) {
      if (effect.type === "send" && effect.message.type === "topic-request")
        asked.add(effect.linkId);
    }
  };
  note(lone.hear(heads));
  note(lone.hear(heads, 2));
  expect([...asked]).toEqual([1]);
  for (let passedMs = 0; passedMs < 2 * ANSWER_TIMEOUT_MS; passedMs += 100) {
    note(lone.hear(messages(runOf())));
    note(lone.wait(100));
  }
  expect([...asked]).toEqual([1, 2]);
});

it("a peer answers only a few of 1,000 mismatching topic hashes that a neighbour sends at once", () => {
  const lone = new LoneMessagesCore();
  lone.link();
  lone.hear(messages(runOf()));
  let told = 0;
  for (let hash = 1; hash <= 1_000; hash += 1) {
    told += lone.hear({ type: "topics-hash", hash }).filter(({ type }) => type === "send").length;
  }
  expect(told).toBeGreaterThan(0);
  expect(told).toBeLessThan(50);
});

it("a peer accepts topic messages from a live member that is not its neighbour, both before and after that member reconnects", () => {
  const lone = new LoneMessagesCore();
  lone.statuses.set(THIRD, "live");
  const hearsOf = (topic: string): boolean => {
    lone.link(2, THIRD);
    lone.hear(messages(runOf({ topic })), 2);
    lone.tell("onLinkOver", 2);
    lone.wait(60_000);
    return lone.core.topics.table.of(topic).length > 0;
  };
  expect([hearsOf("a"), hearsOf("b")]).toEqual([true, true]);
});

it("a peer rejects topic messages whose publisher generation is far in the future", () => {
  const lone = new LoneMessagesCore();
  lone.link();
  const effects = lone.hear(messages(runOf({ generation: 2 ** 52 })));
  expect(rejectionsIn(effects)).toEqual(["generation-out-of-range"]);
});

it("a peer accepts topic messages with a generation far in the future if the publisher's member record has the same generation", () => {
  const lone = new LoneMessagesCore();
  lone.link();
  const generation = 2 ** 40;
  lone.generations.set(OTHER, generation);
  expect(rejectionsIn(lone.hear(messages(runOf({ generation }))))).toEqual([]);
  expect(lone.core.topics.table.size).toBe(1);
});

it("a publisher starts a new generation of its topic log when another member forges a message in the publisher's name", () => {
  const lone = new LoneMessagesCore();
  lone.link();
  const retention = DEFAULT_RETENTION;
  const value = { encoding: "bytes", payload: Uint8Array.of(7) } as const;
  const before = lone.publish("t", value, retention);
  lone.hear(messages(runOf({ origin: OWN, generation: before.log.generation, first: 2 })));
  const after = lone.publish("t", value, retention);
  expect(after.log.generation).toBeGreaterThan(before.log.generation);
  expect(after.sequence).toBe(1);
});

it("a publisher starts its topic log at a higher generation than that of messages already forged in its name", () => {
  const lone = new LoneMessagesCore();
  lone.link();
  const later = 50_000;
  lone.hear(messages(runOf({ origin: OWN, generation: later })));
  const value = { encoding: "bytes", payload: Uint8Array.of(7) } as const;
  const { log } = lone.publish("t", value, DEFAULT_RETENTION);
  expect(log.generation).toBeGreaterThan(later);
});

it("a publisher keeps at most five generations of its topic log when 50 messages are forged in its name, and later expires the old generations", () => {
  const lone = new LoneMessagesCore();
  lone.link();
  const value = { encoding: "bytes", payload: Uint8Array.of(7) } as const;
  const retention = { messages: 1, bytes: 1, forMs: 1 };
  for (let count = 0; count < 50; count += 1) {
    const { log } = lone.publish("t", value, retention);
    lone.hear(messages(runOf({ origin: OWN, generation: log.generation, first: 2 })));
  }
  expect(lone.core.topics.table.size).toBeLessThan(6);
  for (let passedMs = 0; passedMs <= 2 * HEAD_KEPT_MS; passedMs += 250) {
    lone.wait(250);
    lone.core.topics.update(lone.now);
  }
  expect(lone.core.topics.table.size).toBeLessThan(2);
});

it("a peer lowers the retention of a topic log when the log's publisher asks for it, but not when another member does", () => {
  const lone = new LoneMessagesCore();
  lone.link();
  lone.link(2, THIRD);
  lone.neighbours = new Set([OTHER, THIRD]);
  const least = { messages: 0, bytes: 0, forMs: 0 };
  const kept = (): number => {
    lone.wait(10_000);
    const [held] = lone.core.topics.table.all();
    return (held?.log.head ?? 0) - (held?.log.retainedFirst(lone.now) ?? 0) + 1;
  };
  lone.hear(messages(runOf({ messages: sentMessages(5, 1) })));
  lone.hear(messages(runOf({ first: 6, messages: [], retention: least })), 2);
  expect(kept()).toBe(5);
  lone.hear(messages(runOf({ first: 6, messages: [], retention: least })));
  expect(kept()).toBe(0);
});

function forge(net: MessagesNet, from: number, run: TopicRun): void {
  for (const to of net.nodes[from].pipes.keys()) net.deliver(from, to, messages(run));
}

it("subscribers receive a publisher's next message after another member forged a high sequence number in the publisher's name", () => {
  const net = new MessagesNet(8, "overlay", { seed: 7 });
  const readers = net.nodes.map((_, index) => net.subscribe(index));
  net.publish(0, "a1");
  net.run(100);
  const [own] = net.nodes[0].core.topics.table.all();
  const forged = runOf({ ...own?.id, first: 1_000 });
  forge(net, 5, forged);
  net.run(2_000);
  net.publish(0, "a2");
  net.run(1_000);
  for (const reader of readers) {
    const heard = heardBy(reader);
    expect(heard[0]).toBe("a1");
    expect(heard.at(-1)).toBe("a2");
  }
});

it("subscribers receive the messages that a publisher sends eleven minutes after another member forged higher generations in the publisher's name", () => {
  const net = new MessagesNet(6, "overlay", { seed: 3 });
  const readers = [1, 2, 3].map((index) => net.subscribe(index));
  const { address, generation } = net.nodes[0];
  for (let ahead = 1; ahead <= 6; ahead += 1) {
    forge(net, 5, runOf({ origin: address, generation: generation + ahead * 3_600_000 }));
  }
  net.run(HEAD_KEPT_MS + 60_000);
  for (let count = 0; count < 5; count += 1) {
    net.publish(0, "m");
    net.run(60_000);
  }
  for (const reader of readers)
    expect(heardBy(reader).filter((text) => text === "m")).toHaveLength(5);
});

it("a peer evicts topic logs that another member forged under the peer's own address, to make space for real publishers", () => {
  const lone = new LoneMessagesCore({ maxPublishers: 100 });
  lone.statuses.set(THIRD, "live");
  lone.link();
  for (let topic = 0; topic < 200; topic += 1) {
    lone.hear(messages(runOf({ topic: `t${topic % 90}`, origin: OWN, generation: topic })));
  }
  for (let topic = 0; topic < 20; topic += 1) {
    lone.hear(messages(runOf({ topic: `t${topic}`, origin: THIRD })));
  }
  const heard = [...lone.core.topics.table.all()].filter(({ id }) => id.origin === THIRD);
  expect(heard).toHaveLength(20);
});

it("topic logs stay within about maxRetainedBytes when a member sends messages on 100,000 topics, and a local subscriber still receives its messages", () => {
  const lone = new LoneMessagesCore({ maxRetainedBytes: 1_048_576 });
  lone.link();
  const reader = lone.subscribe("prices", "now");
  for (let first = 0; first < 100_000; first += 1_000) {
    lone.hear(
      messages(
        ...Array.from({ length: 1_000 }, (_, index) => runOf({ topic: `t${first + index}` })),
      ),
    );
  }
  expect(lone.core.topics.table.byteLength).toBeLessThan(1.1 * 1_048_576);
  for (const first of [1, 4]) lone.hear(messages(runOf({ topic: "prices", first })));
  expect(lone.core.topics.table.of("prices")).toEqual([]);
  expect(heardBy(reader)).toEqual(["\u0001", "10.0.0.2:79!2", "\u0001"]);
});
