import { beforeEach, describe, expect, test } from "vitest";
import {
  LoneMessagesCore,
  OTHER,
  OWN,
  requestOf,
} from "../../../test/support/lone-messages-core.js";
import type { Message } from "../../mesh/core/service.js";
import type { Answer, Hop, Outcome } from "./message.js";
import { ANSWERS_FLUSH_MS } from "./message-timing.js";
import { MAX_WAITING_ANSWER_BYTES } from "./relayed-questions.js";

const CHILD = "10.0.0.3:7946";
const BELOW = "10.0.0.4:7946";
const SECOND = "10.0.0.5:7946";
const PROCESS = requestOf(1).process;

function hop(address: string, below = 0, relaysOnly = false): Hop {
  return { address, below, relaysOnly, generation: 0 };
}

/** A route on which this peer relays to two children. The first child has one child of its own. */
const ROUTE = [hop(OWN, 3, true), hop(CHILD, 1), hop(BELOW), hop(SECOND)];

function answered(address: string, bytes = 1): Answer {
  const outcome: Outcome = {
    type: "answered",
    payload: { encoding: "bytes", data: new Uint8Array(bytes) },
  };
  return { address, outcome };
}

function answersOf(...answers: readonly Answer[]): Message {
  return { type: "answers", process: PROCESS, id: 1, answers };
}

/** Returns the messages that `effects` sends on a link. Link 1 leads to the requester. */
function sentOn(linkId: number, effects): Message[] {
  return effects.flatMap((effect) =>
    effect.type === "send" && effect.linkId === linkId ? [effect.message] : [],
  );
}

/** Returns the answers that `effects` sends back to the requester, grouped by frame. */
function told(effects): string[][] {
  return sentOn(1, effects).map((message) =>
    message.type === "answers"
      ? message.answers.map(({ address, outcome }) => `${address} ${outcome.type}`)
      : [],
  );
}

describe("a question that this peer relays", () => {
  let lone = new LoneMessagesCore();

  beforeEach(() => {
    lone = new LoneMessagesCore();
    lone.link(1, OTHER);
    lone.link(3, CHILD);
    lone.link(5, SECOND);
  });

  test("a relay forwards a request to each child in the routing tree, with that child's part of the route and the requester's address", () => {
    const effects = lone.hear(requestOf(1, { route: ROUTE }));
    expect(sentOn(3, effects)).toMatchObject([
      { asker: OTHER, route: [hop(CHILD, 1), hop(BELOW)] },
    ]);
    expect(sentOn(5, effects)).toMatchObject([{ asker: OTHER, route: [hop(SECOND)] }]);
  });

  test("a relay combines its own answer and those of its subtree into one frame, sent when the last answer arrives", () => {
    lone.core.requests.incoming.addHandler("task", { concurrency: 1, maxWaiting: 0 });
    const effects = lone.hear(requestOf(1, { route: [hop(OWN, 3), ...ROUTE.slice(1)] }));
    const serve = effects.find(({ type }) => type === "serve");
    lone.core.requests.incoming.onAnswered(
      serve?.type === "serve" ? serve.served.serveId : 0,
      answered("").outcome,
      lone.now,
    );
    expect(told(lone.core.effects(lone.now))).toEqual([]);
    expect(told(lone.hear(answersOf(answered(""), answered(BELOW)), 3))).toEqual([]);
    expect(told(lone.hear(answersOf(answered("")), 5))).toEqual([
      [`${OWN} answered`, `${CHILD} answered`, `${BELOW} answered`, `${SECOND} answered`],
    ]);
    expect(lone.core.requests.relayed.size).toBe(0);
  });

  test("a relay returns the answers received so far after ANSWERS_FLUSH_MS, without waiting for slow members", () => {
    lone.hear(requestOf(1, { route: ROUTE }));
    lone.hear(answersOf(answered("")), 5);
    expect(told(lone.wait(ANSWERS_FLUSH_MS - 1))).toEqual([]);
    expect(told(lone.wait(1))).toEqual([[`${SECOND} answered`]]);
    expect(lone.core.requests.relayed.size).toBe(1);
  });

  test("a relay flushes its buffered answers early if one more answer would take the buffer above MAX_WAITING_ANSWER_BYTES", () => {
    lone.hear(requestOf(1, { route: ROUTE }));
    lone.hear(answersOf(answered("", MAX_WAITING_ANSWER_BYTES)), 5);
    expect(told(lone.hear(answersOf(answered(BELOW)), 3))).toEqual([[`${SECOND} answered`]]);
  });

  test("a relay reports a child in the routing tree as lost if the link to that child is missing or breaks", () => {
    lone.tell("onLinkOver", 5);
    lone.hear(requestOf(1, { route: ROUTE }));
    expect(told(lone.wait(ANSWERS_FLUSH_MS))).toEqual([[`${SECOND} lost`]]);
    expect(told(lone.tell("onLinkOver", 3))).toEqual([[`${CHILD} lost`]]);
    expect(lone.core.requests.relayed.size).toBe(0);
  });

  test("a relay does not forward a request to a next hop whose send buffer is full, and reports that hop as lost", () => {
    lone.tell("onLinkFull", 5, true);
    expect(sentOn(5, lone.hear(requestOf(1, { route: ROUTE })))).toEqual([]);
    expect(told(lone.wait(ANSWERS_FLUSH_MS))).toEqual([[`${SECOND} lost`]]);
  });

  test("a relay ignores answers that a child in the routing tree sends for members outside its subtree", () => {
    lone.hear(requestOf(1, { route: ROUTE }));
    lone.hear(answersOf(answered(CHILD), answered("10.9.9.9:1"), answered(SECOND)), 5);
    expect(told(lone.wait(ANSWERS_FLUSH_MS))).toEqual([[`${SECOND} answered`]]);
  });

  test("a relay forwards the cancellation of a request only to the children in the routing tree that have not answered", () => {
    lone.hear(requestOf(1, { route: ROUTE }));
    lone.hear(answersOf(answered("")), 5);
    const cancel = { type: "cancel", process: PROCESS, id: 1 } as const;
    const effects = lone.hear(cancel);
    expect([sentOn(3, effects), sentOn(5, effects)]).toEqual([[cancel], []]);
    expect(lone.core.requests.relayed.size).toBe(0);
  });

  test("a relay forgets a request when the request times out", () => {
    lone.hear(requestOf(1, { route: ROUTE, timeoutMs: 500 }));
    lone.wait(500);
    expect(lone.core.requests.relayed.size).toBe(0);
  });

  test("a relay that has reached maxRequests forwards no further request, and reports the next hops of that request as lost", () => {
    lone = new LoneMessagesCore({ maxRequests: 1 });
    for (const [linkId, address] of [OTHER, "", CHILD, "", SECOND].entries()) {
      if (address !== "") lone.link(linkId + 1, address);
    }
    lone.hear(requestOf(1, { route: ROUTE }));
    expect(told(lone.hear(requestOf(2, { route: ROUTE })))).toEqual([
      [`${CHILD} lost`, `${SECOND} lost`],
    ]);
  });

  test("a relayed request counts towards its sender's maxRequestsPerMember limit, with extra weight if its route is long", () => {
    lone = new LoneMessagesCore({ maxRequestsPerMember: 4 });
    lone.link(1, OTHER);
    lone.link(2, BELOW);
    lone.link(3, CHILD);
    const isHandedOn = (id: number, linkId: number, hops: number): boolean => {
      const others = Array.from({ length: hops }, (_, index) => hop(`10.0.1.1:${index + 1}`));
      const route = [hop(OWN, hops + 1, true), hop(CHILD, hops), ...others];
      return sentOn(3, lone.hear(requestOf(id, { route }), linkId)).length > 0;
    };
    expect([isHandedOn(2, 1, 250), isHandedOn(4, 1, 0)]).toEqual([true, true]);
    expect([isHandedOn(6, 1, 0), isHandedOn(6, 2, 0)]).toEqual([false, true]);
    lone.wait(10_000);
    expect(isHandedOn(8, 1, 250)).toBe(true);
  });

  test("a relay counts the requests of all senders towards maxRequests, with extra weight for a long route", () => {
    lone = new LoneMessagesCore({ maxRequests: 6 });
    lone.link(3, CHILD);
    const isHandedOn = (linkId: number, hops: number): boolean => {
      lone.link(linkId, `10.0.2.${linkId}:7946`);
      const others = Array.from({ length: hops }, (_, index) => hop(`10.0.1.1:${index + 1}`));
      const route = [hop(OWN, hops + 1, true), hop(CHILD, hops), ...others];
      return sentOn(3, lone.hear(requestOf(2, { route }), linkId)).length > 0;
    };
    expect([4, 5, 6].map((linkId) => isHandedOn(linkId, 250))).toEqual([true, true, false]);
    lone.wait(10_000);
    expect(isHandedOn(7, 250)).toBe(true);
  });

  test("a relay sends its own answer without batching delay if it has also received the same request directly from the requester", () => {
    lone.core.requests.incoming.addHandler("task", { concurrency: 1, maxWaiting: 0 });
    const effects = lone.hear(requestOf(1, { route: [hop(OWN, 3), ...ROUTE.slice(1)] }));
    const serve = effects.find(({ type }) => type === "serve");
    lone.hear(requestOf(1));
    lone.core.requests.incoming.onAnswered(
      serve?.type === "serve" ? serve.served.serveId : 0,
      answered("").outcome,
      lone.now,
    );
    expect(told(lone.core.effects(lone.now))).toEqual([[" answered"]]);
  });
});

function relaying(lone = new LoneMessagesCore()): LoneMessagesCore {
  lone.link(1, OTHER);
  lone.link(3, CHILD);
  lone.link(5, SECOND);
  lone.hear(requestOf(1, { route: ROUTE }));
  return lone;
}

test("a relay forgets a partly answered request at the request's deadline", () => {
  const lone = relaying();
  lone.hear(answersOf(answered("")), 5);
  lone.wait(ANSWERS_FLUSH_MS);
  lone.wait(requestOf(1).timeoutMs);
  expect(lone.core.requests.relayed.size).toBe(0);
});

test("a relay returns two answers in one frame if together they have exactly MAX_WAITING_ANSWER_BYTES", () => {
  const lone = relaying();
  const rest = MAX_WAITING_ANSWER_BYTES - SECOND.length - BELOW.length - 1;
  lone.hear(answersOf(answered("", rest)), 5);
  lone.hear(answersOf(answered(BELOW)), 3);
  expect(told(lone.wait(ANSWERS_FLUSH_MS))).toEqual([[`${SECOND} answered`, `${BELOW} answered`]]);
});

test("a relayed request that completes frees exactly one slot of its sender's maxRequestsPerMember", () => {
  const lone = relaying(new LoneMessagesCore({ maxRequestsPerMember: 2 }));
  lone.hear(requestOf(2, { route: ROUTE }));
  lone.hear(answersOf(answered(""), answered(BELOW)), 3);
  lone.hear(answersOf(answered("")), 5);
  expect([4, 6].map((id) => sentOn(5, lone.hear(requestOf(id, { route: ROUTE }))).length)).toEqual([
    1, 0,
  ]);
});
