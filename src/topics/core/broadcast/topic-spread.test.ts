// Tests which links carry the messages of a topic log, and which carry only announcements of them.

import { expect, test } from "vitest";
import { LoneMessagesCore, OTHER, runOf } from "../../../../test/support/lone-messages-core.js";
import { BOB } from "../../../../test/support/lone-parts.js";
import { OWN_CAPABILITIES } from "../../../base/core/capabilities.js";
import type { TopicFrame } from "../model/topic-frames.js";
import {
  ANSWER_TIMEOUT_MS,
  BUSY_ANSWER_TIMEOUT_MS,
  GRAFT_DELAY_MS,
  LATE_TIMER_MS,
  SMALL_BYTES,
} from "../model/topic-timing.js";
import { DEFAULT_RETENTION } from "../state/topic-log.js";
import { BEACON } from "./push-pacer.js";

const LARGE = { encoding: "bytes", payload: new Uint8Array(SMALL_BYTES + 1) } as const;

/** Creates the messaging state machine of a single peer with two scripted neighbours, on links 1 and 2. */
function linked(): LoneMessagesCore {
  const lone = new LoneMessagesCore();
  lone.statuses.set(BOB, "live");
  lone.neighbours = new Set([OTHER, BOB]);
  lone.link(1, OTHER, OWN_CAPABILITIES);
  lone.link(2, BOB, OWN_CAPABILITIES);
  return lone;
}

function linksWith(type: TopicFrame["type"], effects): number[] {
  return effects.flatMap((effect) =>
    effect.type === "send" && effect.message.type === type ? [effect.linkId] : [],
  );
}

test("a peer requests a publisher's topic messages from another neighbour when the link that has been delivering them closes", () => {
  const lone = linked();
  lone.hear({
    type: "topic-messages",
    runs: [runOf({ messages: [{ clock: 1, ageMs: 0, ...LARGE }] })],
  });
  expect(linksWith("topic-request", lone.tell("onLinkOver", 1))).toEqual([2]);
});

test("a publisher immediately pushes a large message to both of its neighbours instead of only announcing it", () => {
  const lone = linked();
  lone.publish("t", LARGE, DEFAULT_RETENTION);
  expect(linksWith("topic-messages", lone.core.effects(lone.now))).toEqual([1, 2]);
});

const BEACON_CONFIRMED = { type: "topic-confirm", id: BEACON.id } as const;
const SMALL = { encoding: "bytes", payload: Uint8Array.of(1) } as const;

/**
 * Publishes or relays `count` messages through `addMessage`, `pauseMs` apart. Returns, for each message, how many
 * message frames the peer sent on link 2. The neighbour on that link confirms each beacon at once.
 */
function framesAfterEach(count, pauseMs, addMessage): number[] {
  const lone = linked();
  return Array.from({ length: count }, (_, index) => {
    const effects = [...lone.wait(pauseMs), ...addMessage(lone, index + 1)];
    if (linksWith("topic-check", effects).includes(2)) lone.hear(BEACON_CONFIRMED, 2);
    return linksWith("topic-messages", effects).filter((linkId) => linkId === 2).length;
  });
}

function publishSmall(lone) {
  lone.publish("t", SMALL, DEFAULT_RETENTION);
  return lone.core.effects(lone.now);
}

function relaySmall(lone, first) {
  return lone.hear({ type: "topic-messages", runs: [runOf({ first })] });
}

test.each([
  ["a publisher", 1, publishSmall],
  ["a relaying peer", 3, relaySmall],
])(
  "%s sends each topic message immediately when the messages are %i ms apart",
  (_, pauseMs, addMessage) => {
    expect(framesAfterEach(400, pauseMs, addMessage)).toEqual(Array(400).fill(1));
  },
);

test.each([
  ["a publisher", 0.1, publishSmall],
  ["a relaying peer", 0.6, relaySmall],
])("%s batches topic messages when they are %d ms apart", (_, pauseMs, addMessage) => {
  const steady = framesAfterEach(600, pauseMs, addMessage).slice(-300);
  expect(steady.filter(Boolean).length).toBeGreaterThan(0);
  expect(steady.filter(Boolean).length).toBeLessThan(steady.length / 4);
});

test("a link outside the broadcast tree carries no redundant copies while it is saturated", () => {
  const lone = linked();
  // The neighbour confirms the first beacon at once, and leaves the second one unconfirmed.
  for (let sequence = 1; sequence <= 20; sequence += 1) {
    relaySmall(lone, sequence);
    if (sequence === 2) lone.hear(BEACON_CONFIRMED, 2);
  }
  lone.wait(100);
  lone.hear({ type: "topic-prune", logs: [runOf()] }, 2);
  expect(linksWith("topic-messages", relaySmall(lone, 21))).toEqual([]);
  lone.hear(BEACON_CONFIRMED, 2);
  lone.wait(100);
  expect(linksWith("topic-messages", relaySmall(lone, 22))).toEqual([2]);
});

test("a message that arrives through a relay is not sent back to its publisher", () => {
  const effects = linked().hear({ type: "topic-messages", runs: [runOf()] }, 2);
  expect([linksWith("topic-messages", effects), linksWith("topic-heads", effects)]).toEqual([
    [],
    [],
  ]);
});

test("a peer learns the age of a publisher's first topic message from a neighbour's announcement only if the neighbour has already dropped that message", () => {
  const births = [1, 2].map((base) => {
    const lone = linked();
    lone.hear({
      type: "topic-heads",
      heads: [{ ...runOf({ base, bornAgeMs: 400 }), head: 3 }],
      isUrgent: false,
      isAsking: false,
    });
    return lone.core.topics.table.find(runOf())?.log.bornAtMs;
  });
  expect(births).toEqual([undefined, linked().now - 400]);
});

test("a peer asks a second neighbour that delivers a duplicate topic message to stop forwarding, but does not ask the neighbour that delivered the first copy", () => {
  const lone = linked();
  const frame = { type: "topic-messages", runs: [runOf()] } as const;
  lone.hear(frame, 1);
  expect(linksWith("topic-prune", lone.hear(frame, 1))).toEqual([]);
  expect(linksWith("topic-prune", lone.hear(frame, 2))).toEqual([2]);
});

test("a peer that receives a burst directly from a publisher asks a relay to stop forwarding that publisher's messages, even if they are not duplicates", () => {
  const lone = linked();
  const messages = Array.from({ length: 5 }, () => ({ clock: 1, ageMs: 0, ...LARGE }));
  const burst = (first: number) =>
    ({ type: "topic-messages", runs: [runOf({ messages, first })] }) as const;
  lone.hear(burst(1), 1);
  expect(linksWith("topic-prune", lone.hear(burst(6), 2))).toEqual([2]);
});

test("on a new link, a relaying peer only announces a large topic message, and sends the message when the neighbour requests it", () => {
  const lone = linked();
  const effects = lone.hear({
    type: "topic-messages",
    runs: [runOf({ messages: [{ clock: 1, ageMs: 0, ...LARGE }] })],
  });
  expect([linksWith("topic-messages", effects), linksWith("topic-heads", effects)]).toEqual([
    [],
    [2],
  ]);
  const asked = lone.hear({ type: "topic-request", wanted: [{ ...runOf(), from: 1 }] }, 2);
  expect(linksWith("topic-messages", asked)).toEqual([2]);
});

function requestFrom(lone, from) {
  const effects = lone.hear({ type: "topic-request", wanted: [{ ...runOf(), from }] }, 2);
  return effects.flatMap(({ message }) => message?.runs ?? []).map(({ first }) => first);
}

test("requested messages that are in flight are sent again only if the request is repeated", () => {
  const lone = linked();
  for (const sequence of [1, 2, 3]) relaySmall(lone, sequence);
  expect([1, 2, 3, 3].map((from) => requestFrom(lone, from))).toEqual([[1], [], [], [3]]);
});

test("a saturated link sends messages in flight again only at the third request", () => {
  const lone = linked();
  // The neighbour leaves the first beacon unconfirmed.
  for (const sequence of [1, 2]) relaySmall(lone, sequence);
  lone.wait(100);
  relaySmall(lone, 3);
  expect([3, 3, 3].map((from) => requestFrom(lone, from))).toEqual([[], [], [3]]);
});

function headAt(head: number): TopicFrame {
  return { type: "topic-heads", heads: [{ ...runOf(), head }], isUrgent: true, isAsking: false };
}

test("a peer postpones requesting missing topic messages from one neighbour while another neighbour is sending it a burst", () => {
  const lone = linked();
  const messages = Array.from({ length: 5 }, () => ({ clock: 1, ageMs: 0, ...LARGE }));
  lone.hear({ type: "topic-messages", runs: [runOf({ messages })] }, 1);
  expect(linksWith("topic-request", lone.hear(headAt(100), 2))).toEqual([]);
  expect(linksWith("topic-request", lone.wait(GRAFT_DELAY_MS))).toEqual([]);
  expect(linksWith("topic-request", lone.wait(ANSWER_TIMEOUT_MS - GRAFT_DELAY_MS))).toEqual([2]);
});

test.each([
  ["after the normal timeout, if the peer's timer fires on time", 0, [2]],
  ["only after a longer timeout, if the peer's timer fires late", LATE_TIMER_MS + 1, []],
])(
  "a peer that gets no answer to its request for missing topic messages asks another neighbour %s",
  (_, lateMs, asked) => {
    const lone = linked();
    expect(linksWith("topic-request", lone.hear(headAt(3), 1))).toEqual([1]);
    lone.hear(headAt(3), 2);
    expect(linksWith("topic-request", lone.wait(ANSWER_TIMEOUT_MS + lateMs))).toEqual(asked);
    expect(linksWith("topic-request", lone.wait(BUSY_ANSWER_TIMEOUT_MS))).toHaveLength(1);
  },
);

test("a topic log copies the bytes of a small received batch, so that it does not keep the whole received frame in memory", () => {
  const lone = linked();
  const run = runOf();
  const batches = run.batches.map(({ entries, ageMs }) => {
    const bytes = new Uint8Array(60_000).subarray(10, 10 + entries.bytes.length);
    bytes.set(entries.bytes);
    return { entries: { ...entries, bytes }, ageMs };
  });
  lone.hear({ type: "topic-messages", runs: [{ ...run, batches }] });
  expect(lone.core.topics.table.find(run)?.log.batchAt(1)?.bytes.buffer.byteLength).toBe(3);
});
