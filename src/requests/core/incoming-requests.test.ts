import { describe, expect, test } from "vitest";
import {
  GENERATION,
  LoneMessagesCore,
  OTHER,
  OWN,
  requestOf,
} from "../../../test/support/lone-messages-core.js";
import { MAX_HANDLER_BYTES, MAX_KEPT_ANSWER_BYTES } from "./incoming-requests.js";
import type { Outcome } from "./message.js";
import { ANSWER_KEPT_MS, LATE_COPY_MS } from "./message-timing.js";

const ANSWERED: Outcome = {
  type: "answered",
  payload: { encoding: "bytes", data: Uint8Array.of(7) },
};

/** Creates a core that has a handler named "task" and a link to one other member. */
function serving(bounds = { concurrency: 16, maxWaiting: 16 }): LoneMessagesCore {
  const lone = new LoneMessagesCore();
  lone.core.requests.incoming.addHandler("task", bounds);
  lone.link();
  return lone;
}

/** Returns the `serveId` of each request that `effects` passes to an application handler. */
function served(effects): number[] {
  return effects.flatMap((effect) => (effect.type === "serve" ? [effect.served.serveId] : []));
}

/** Returns the answers that `effects` sends, each as a pair of request id and outcome type. */
function sent(effects): unknown[] {
  return effects.flatMap((effect) => {
    if (effect.type !== "send" || effect.message.type !== "answers") return [];
    const { id, answers } = effect.message;
    return answers.map(({ outcome }) => [id, outcome.type]);
  });
}

function answer(lone: LoneMessagesCore, serveId: number, outcome = ANSWERED) {
  lone.core.requests.incoming.onAnswered(serveId, outcome, lone.now);
  return lone.core.effects(lone.now);
}

const THIRD = "10.0.0.3:7946";
const { process } = requestOf(1);

describe("a request to one member", () => {
  test("a request is answered over the link on which it arrived, even if a newer link to the requester exists", () => {
    const lone = serving();
    lone.link(2);
    const [serveId = 0] = served(lone.hear(requestOf(1), 1));
    expect(answer(lone, serveId)).toMatchObject([{ type: "send", linkId: 1 }]);
    expect(lone.hear(requestOf(1), 2)).toMatchObject([{ type: "send", linkId: 2 }]);
  });
});

describe("requests that their sender has abandoned", () => {
  test("a requester resends a cancellation on a new link, and a request that arrives after its cancellation does not run", () => {
    const asker = new LoneMessagesCore();
    asker.link();
    const { id } = asker.ask([OTHER]);
    asker.core.requests.outgoing.cancel(id, asker.now);
    asker.core.effects(asker.now);
    const message = { type: "cancel", process: 1, id };
    expect(asker.link(2)).toContainEqual({ type: "send", linkId: 2, message });

    const lone = serving();
    lone.link(2);
    lone.hear({ type: "cancel", process, id: 1 }, 2);
    expect(served(lone.hear(requestOf(1)))).toEqual([]);
  });

  test("the serving member forgets a cancelled request after about a minute, even if the request's timeout is longer", () => {
    const lone = serving();
    for (let id = 1; id <= 3; id += 1) {
      const [serveId = 0] = served(lone.hear(requestOf(id, { timeoutMs: 3_600_000 })));
      lone.hear({ type: "cancel", process, id });
      answer(lone, serveId);
    }
    expect(lone.core.requests.incoming.size).toBe(3);
    lone.wait(ANSWER_KEPT_MS + LATE_COPY_MS);
    expect(lone.core.requests.incoming.size).toBe(0);
  });

  test("requests count towards their sender's maxRequestsPerMember, even if each carries a different process id", () => {
    const lone = new LoneMessagesCore({ maxRequestsPerMember: 2 });
    lone.core.requests.incoming.addHandler("task", { concurrency: 16, maxWaiting: 16 });
    lone.link();
    const hear = (id: number) => lone.hear(requestOf(id, { process: 10 + id }));
    expect([1, 2, 3].map((id) => served(hear(id)).length)).toEqual([1, 1, 0]);
  });
});

describe("an incoming request", () => {
  test("a duplicate of a request does not run the handler again, and gets the cached answer", () => {
    const lone = serving();
    const [serveId = 0] = served(lone.hear(requestOf(1)));
    expect(lone.hear(requestOf(1))).toEqual([]);
    expect(sent(answer(lone, serveId))).toEqual([[1, "answered"]]);
    expect(sent(lone.hear(requestOf(1)))).toEqual([[1, "answered"]]);
  });

  test("a request does not run again when a duplicate arrives shortly after its deadline", () => {
    const lone = serving();
    answer(lone, served(lone.hear(requestOf(1, { timeoutMs: 3_000 })))[0] ?? 0);
    lone.wait(3_000 + LATE_COPY_MS / 2);
    expect(served(lone.hear(requestOf(1, { timeoutMs: 2_000 })))).toEqual([]);
  });

  test("a request is answered over a new link if the link on which it arrived has closed", () => {
    const lone = serving();
    const [serveId = 0] = served(lone.hear(requestOf(1)));
    lone.tell("onLinkOver", 1);
    lone.link(2);
    const effects = answer(lone, serveId);
    expect(effects).toEqual([expect.objectContaining({ type: "send", linkId: 2 })]);
  });

  test("the serving member remembers an answered request with a long timeout until the requester acknowledges the answer, or for about a minute", () => {
    const lone = serving();
    const timeoutMs = 2 * ANSWER_KEPT_MS;
    for (const id of [1, 2]) answer(lone, served(lone.hear(requestOf(id, { timeoutMs })))[0] ?? 0);
    expect(lone.core.requests.incoming.size).toBe(2);
    lone.hear(requestOf(3, { ended: [1], timeoutMs }));
    expect(lone.core.requests.incoming.size).toBe(2);
    lone.wait(ANSWER_KEPT_MS + LATE_COPY_MS - 1);
    expect(lone.core.requests.incoming.size).toBe(2);
    lone.wait(1_000);
    expect(lone.core.requests.incoming.size).toBe(1);
  });

  test("a request that is cancelled while it is queued for its handler does not run", () => {
    const lone = serving({ concurrency: 1, maxWaiting: 1 });
    const [first = 0] = served(lone.hear(requestOf(1)));
    lone.hear(requestOf(2));
    lone.hear({ type: "cancel", process: requestOf(2).process, id: 2 });
    expect(served(answer(lone, first))).toEqual([]);
    expect(served(lone.hear(requestOf(2)))).toEqual([]);
  });

  test("a request that times out while it is queued for its handler does not run", () => {
    const lone = serving({ concurrency: 1, maxWaiting: 2 });
    const [first = 0] = served(lone.hear(requestOf(1)));
    lone.hear(requestOf(2, { timeoutMs: 100 }));
    lone.hear(requestOf(3));
    lone.now += 100;
    expect(served(answer(lone, first))).toEqual([first + 2]);
  });

  test("a running request handler is aborted when the requester cancels or leaves, or when the request times out", () => {
    const aborted = (end: (lone: LoneMessagesCore) => unknown[]) => {
      const lone = serving();
      const [serveId] = served(lone.hear(requestOf(1, { timeoutMs: 5_000 })));
      const effects = end(lone);
      expect(effects).toEqual([{ type: "abort", serveId, reason: expect.any(String) }]);
    };
    aborted((lone) => lone.hear({ type: "cancel", process: requestOf(1).process, id: 1 }));
    aborted((lone) => lone.tell("onFact", { type: "member-dead", address: OTHER, status: "left" }));
    aborted((lone) => lone.wait(5_000));
  });

  test("a cancelled request counts towards its handler's concurrency limit until the handler finishes", () => {
    const lone = serving({ concurrency: 1, maxWaiting: 1 });
    const [first = 0] = served(lone.hear(requestOf(1)));
    lone.hear({ type: "cancel", process: requestOf(1).process, id: 1 });
    expect(served(lone.hear(requestOf(2)))).toEqual([]);
    const effects = answer(lone, first);
    expect(sent(effects)).toEqual([]);
    expect(served(effects)).toHaveLength(1);
  });

  test("a restarted member answers a retransmitted request from before its restart with `restarted`, and does not run it", () => {
    const lone = serving();
    const hop = { address: OWN, below: 0, relaysOnly: false };
    const repeated = (id: number, generation: number) =>
      lone.hear(requestOf(id, { route: [{ ...hop, generation }] }));
    expect(sent(repeated(1, GENERATION - 1))).toEqual([[1, "restarted"]]);
    expect(served(repeated(2, GENERATION))).toHaveLength(1);
  });

  test("a request that is still queued when its handler is removed is answered with no-handler", () => {
    const lone = serving({ concurrency: 1, maxWaiting: 1 });
    const [first = 0] = served(lone.hear(requestOf(1)));
    lone.hear(requestOf(2));
    lone.core.requests.incoming.deleteHandler("task", lone.now);
    expect(sent(lone.core.effects(lone.now))).toEqual([[2, "no-handler"]]);
    expect(sent(answer(lone, first))).toEqual([[1, "answered"]]);
  });
});

describe("when one member's requests fill all capacity", () => {
  /**
   * Delivers four requests from one member, which fill the handler's queue, and then one request from a second member.
   * Returns the effects of that last request.
   */
  function askedByBoth(lone: LoneMessagesCore) {
    lone.link(2, THIRD);
    for (let id = 1; id <= 4; id += 1) lone.hear(requestOf(id));
    return lone.hear(requestOf(100), 2);
  }

  test("when one member has filled a handler's queue, a request from a different member evicts the newest queued request", () => {
    const lone = serving({ concurrency: 1, maxWaiting: 3 });
    expect(sent(askedByBoth(lone))).toEqual([[4, "refused"]]);
    expect(sent(lone.hear(requestOf(5)))).toEqual([[5, "refused"]]);
  });

  test("a new request evicts a cached answer and runs when another member's unacknowledged answers have used up maxRequests", () => {
    const lone = new LoneMessagesCore({ maxRequests: 3 });
    lone.core.requests.incoming.addHandler("task", { concurrency: 16, maxWaiting: 16 });
    lone.link();
    lone.link(2, THIRD);
    for (let id = 1; id <= 3; id += 1) answer(lone, served(lone.hear(requestOf(id)))[0] ?? 0);
    expect(served(lone.hear(requestOf(100), 2))).toHaveLength(1);
    expect(lone.core.requests.incoming.size).toBe(3);
  });
});

test("the oldest cached answer is evicted at the byte limit, and a duplicate of its request then fails instead of running again", () => {
  const data = new Uint8Array(MAX_KEPT_ANSWER_BYTES / 4);
  const large: Outcome = { type: "answered", payload: { encoding: "bytes", data } };
  const lone = serving();
  for (let id = 1; id <= 5; id += 1) {
    answer(lone, served(lone.hear(requestOf(id)))[0] ?? 0, large);
  }
  expect(sent(lone.hear(requestOf(1)))).toEqual([[1, "handler-failed"]]);
  expect(sent(lone.hear(requestOf(2)))).toEqual([[2, "answered"]]);
});

test("a queued request that timed out while the machine was suspended does not run", () => {
  const lone = serving({ concurrency: 1, maxWaiting: 1 });
  const [running = 0] = served(lone.hear(requestOf(1)));
  lone.hear(requestOf(3));
  lone.core.onFact({ type: "clock-stepped", byMs: 60_000 }, lone.now);
  expect(served(answer(lone, running))).toEqual([]);
});

test("a request is refused as busy if its handler is at its concurrency limit and maxWaiting is 0", () => {
  const lone = serving({ concurrency: 1, maxWaiting: 0 });
  lone.hear(requestOf(1));
  expect(JSON.stringify(lone.hear(requestOf(3)))).toContain('"busy"');
});

test("a duplicate of a refused request is refused again, even after capacity has become free", () => {
  const lone = serving({ concurrency: 1, maxWaiting: 0 });
  const [running = 0] = served(lone.hear(requestOf(2)));
  lone.hear(requestOf(4));
  answer(lone, running);
  expect(sent(lone.hear(requestOf(4)))).toEqual([[4, "refused"]]);
});

test("a request handler refuses requests when its pending payloads reach the byte limit, while another handler still accepts requests", () => {
  const lone = serving({ concurrency: 1, maxWaiting: Number.POSITIVE_INFINITY });
  lone.core.requests.incoming.addHandler("other", { concurrency: 1, maxWaiting: 0 });
  const payload = { encoding: "bytes", data: new Uint8Array(65_536) } as const;
  const count = MAX_HANDLER_BYTES / payload.data.length;
  for (let index = 1; index <= count; index++) lone.hear(requestOf(2 * index, { payload }));
  expect(sent(lone.hear(requestOf(1)))).toEqual([[1, "refused"]]);
  expect(served(lone.hear(requestOf(3, { name: "other" })))).toHaveLength(1);
});
