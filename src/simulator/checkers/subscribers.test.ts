// Tests which sequences of topic events `SubscriberAccount` accepts.

import { expect, test } from "vitest";
import type { TopicEvent } from "../../topics/subscription.js";
import { SubscriberAccount } from "./subscribers.js";

const FROM = "10.0.0.1:7946";

function message(sequence: number, boot = "a"): TopicEvent<unknown> {
  const id = `${FROM}/${boot}/${sequence}`;
  return {
    type: "message",
    value: undefined,
    topic: "t",
    from: FROM,
    id,
    clock: sequence,
    cursor: "",
  };
}

function gap(
  missed: number,
  reason: "not-retained" | "publisher-restarted" = "not-retained",
): TopicEvent<unknown> {
  return {
    type: "gap",
    topic: "t",
    from: FROM,
    missed,
    reason,
    countUnknown: reason === "publisher-restarted",
    cursor: "",
  };
}

test.each([
  ["consecutive messages", [message(1), message(2), message(3)]],
  ["consecutive messages that start at a number above 1", [message(7), message(8)]],
  ["a gap with the exact count of missing messages", [message(1), gap(3), message(5)]],
  [
    "two gaps whose counts add up to the missing messages",
    [message(1), gap(1), gap(2), message(5)],
  ],
  [
    "a publisher restart that a gap announces",
    [message(4), gap(0, "publisher-restarted"), message(1, "b")],
  ],
])(
  "the simulator's subscriber checker accepts a valid sequence of topic events: %s",
  (_, events) => {
    const account = new SubscriberAccount();
    expect(events.map((event) => account.onEvent(event)).filter(Boolean)).toEqual([]);
  },
);

test.each([
  ["a duplicate message", [message(1), message(1)], /was given .*\/1 after number 1/],
  [
    "a publisher restart without a gap",
    [message(4), message(1, "b")],
    /without a gap for the restart/,
  ],
  ["a message that arrives out of order", [message(3), message(2)], /after number 3/],
  ["a missing message without a gap", [message(1), message(3)], /that 0 are missing .* and 1 are/],
  [
    "a gap that reports too few missing messages",
    [message(1), gap(1), message(4)],
    /that 1 are missing .* and 2 are/,
  ],
])(
  "the simulator's subscriber checker rejects an invalid sequence of topic events: %s",
  (_, events, expected) => {
    const account = new SubscriberAccount();
    expect(events.map((event) => account.onEvent(event)).at(-1)).toMatch(expected);
  },
);
