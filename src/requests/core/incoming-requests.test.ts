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

/** A core with a handler and a link to another. */
function serving(bounds = { concurrency: 16, maxWaiting: 16 }): LoneMessagesCore {
  const lone = new LoneMessagesCore();
  lone.core.requests.incoming.addHandler("task", bounds);
  lone.link();
  return lone;
}

/** The ids under which the application must answer. */
function served(effects): number[] {
  return effects.flatMap((effect) => (effect.type === "serve" ? [effect.served.serveId] : []));
}

/** The outcomes that were sent, each with the question's number. */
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
  test("is answered over the link that brought it, because the asker may have closed a newer one", () => {
    const lone = serving();
    lone.link(2);
    const [serveId = 0] = served(lone.hear(requestOf(1), 1));
    expect(answer(lone, serveId)).toMatchObject([{ type: "send", linkId: 1 }]);
    expect(lone.hear(requestOf(1), 2)).toMatchObject([{ type: "send", linkId: 2 }]);
  });

  test("does not reveal its answer to another member that uses the same id", () => {
    const lone = serving();
    lone.link(2, THIRD);
    answer(lone, served(lone.hear(requestOf(1)))[0] ?? 0);
    const effects = lone.hear(requestOf(1), 2);
    expect(sent(effects)).toEqual([]);
    expect(served(effects)).toHaveLength(1);
  });

  test("cannot be cancelled or released by another member", () => {
    const lone = serving();
    lone.link(2, THIRD);
    const [serveId = 0] = served(lone.hear(requestOf(1)));
    expect(lone.hear({ type: "cancel", process, id: 1 }, 2)).toEqual([]);
    answer(lone, serveId);
    lone.hear(requestOf(3, { ended: [1] }), 2);
    expect(served(lone.hear(requestOf(1)))).toEqual([]);
  });
});

describe("requests that the asker no longer waits for", () => {
  test("do not run if their cancel overtakes them on a new link", () => {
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

  test("are held for at most a minute, whatever their timeout", () => {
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

  test("count against their asker, whatever process it claims to be", () => {
    const lone = new LoneMessagesCore({ maxRequestsPerMember: 2 });
    lone.core.requests.incoming.addHandler("task", { concurrency: 16, maxWaiting: 16 });
    lone.link();
    const hear = (id: number) => lone.hear(requestOf(id, { process: 10 + id }));
    expect([1, 2, 3].map((id) => served(hear(id)).length)).toEqual([1, 1, 0]);
  });
});

describe("an incoming request", () => {
  test("runs once however often it arrives, and its answer is repeated", () => {
    const lone = serving();
    const [serveId = 0] = served(lone.hear(requestOf(1)));
    expect(lone.hear(requestOf(1))).toEqual([]);
    expect(sent(answer(lone, serveId))).toEqual([[1, "answered"]]);
    expect(sent(lone.hear(requestOf(1)))).toEqual([[1, "answered"]]);
  });

  test("does not run again when a copy arrives after its deadline", () => {
    const lone = serving();
    answer(lone, served(lone.hear(requestOf(1, { timeoutMs: 3_000 })))[0] ?? 0);
    lone.wait(3_000 + LATE_COPY_MS / 2);
    expect(served(lone.hear(requestOf(1, { timeoutMs: 2_000 })))).toEqual([]);
  });

  test("is answered over the link that exists when the answer is ready", () => {
    const lone = serving();
    const [serveId = 0] = served(lone.hear(requestOf(1)));
    lone.tell("onLinkOver", 1);
    lone.link(2);
    const effects = answer(lone, serveId);
    expect(effects).toEqual([expect.objectContaining({ type: "send", linkId: 2 })]);
  });

  test("is held until the asker acknowledges the answer, or for a minute", () => {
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

  test("that is cancelled while queued does not run", () => {
    const lone = serving({ concurrency: 1, maxWaiting: 1 });
    const [first = 0] = served(lone.hear(requestOf(1)));
    lone.hear(requestOf(2));
    lone.hear({ type: "cancel", process: requestOf(2).process, id: 2 });
    expect(served(answer(lone, first))).toEqual([]);
    expect(served(lone.hear(requestOf(2)))).toEqual([]);
  });

  test("that times out while queued does not run", () => {
    const lone = serving({ concurrency: 1, maxWaiting: 2 });
    const [first = 0] = served(lone.hear(requestOf(1)));
    lone.hear(requestOf(2, { timeoutMs: 100 }));
    lone.hear(requestOf(3));
    lone.now += 100;
    expect(served(answer(lone, first))).toEqual([first + 2]);
  });

  test("is aborted when the asker cancels it or dies, or when it times out", () => {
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

  test("keeps its handler slot until the handler finishes, even after it is cancelled", () => {
    const lone = serving({ concurrency: 1, maxWaiting: 1 });
    const [first = 0] = served(lone.hear(requestOf(1)));
    lone.hear({ type: "cancel", process: requestOf(1).process, id: 1 });
    expect(served(lone.hear(requestOf(2)))).toEqual([]);
    const effects = answer(lone, first);
    expect(sent(effects)).toEqual([]);
    expect(served(effects)).toHaveLength(1);
  });

  test("that an earlier boot of this peer may have received does not run", () => {
    const lone = serving();
    const hop = { address: OWN, below: 0, relaysOnly: false };
    const repeated = (id: number, generation: number) =>
      lone.hear(requestOf(id, { route: [{ ...hop, generation }] }));
    expect(sent(repeated(1, GENERATION - 1))).toEqual([[1, "restarted"]]);
    expect(served(repeated(2, GENERATION))).toHaveLength(1);
  });

  test("that is queued when its handler is removed is answered with no-handler", () => {
    const lone = serving({ concurrency: 1, maxWaiting: 1 });
    const [first = 0] = served(lone.hear(requestOf(1)));
    lone.hear(requestOf(2));
    lone.core.requests.incoming.deleteHandler("task", lone.now);
    expect(sent(lone.core.effects(lone.now))).toEqual([[2, "no-handler"]]);
    expect(sent(answer(lone, first))).toEqual([[1, "answered"]]);
  });
});

describe("when one member's requests take all slots", () => {
  /** One member sends far more requests than are served, and a third member sends one. */
  function askedByBoth(lone: LoneMessagesCore) {
    lone.link(2, THIRD);
    for (let id = 1; id <= 4; id += 1) lone.hear(requestOf(id));
    return lone.hear(requestOf(100), 2);
  }

  test("another member's request displaces its latest queued request", () => {
    const lone = serving({ concurrency: 1, maxWaiting: 3 });
    expect(sent(askedByBoth(lone))).toEqual([[4, "refused"]]);
    expect(sent(lone.hear(requestOf(5)))).toEqual([[5, "refused"]]);
  });

  test("another member's request displaces one of its unacknowledged answers", () => {
    const lone = new LoneMessagesCore({ maxRequests: 3 });
    lone.core.requests.incoming.addHandler("task", { concurrency: 16, maxWaiting: 16 });
    lone.link();
    lone.link(2, THIRD);
    for (let id = 1; id <= 3; id += 1) answer(lone, served(lone.hear(requestOf(id)))[0] ?? 0);
    expect(served(lone.hear(requestOf(100), 2))).toHaveLength(1);
    expect(lone.core.requests.incoming.size).toBe(3);
  });
});

test("the oldest answers are dropped over the byte limit, and their requests do not run again", () => {
  const data = new Uint8Array(MAX_KEPT_ANSWER_BYTES / 4);
  const large: Outcome = { type: "answered", payload: { encoding: "bytes", data } };
  const lone = serving();
  for (let id = 1; id <= 5; id += 1) {
    answer(lone, served(lone.hear(requestOf(id)))[0] ?? 0, large);
  }
  expect(sent(lone.hear(requestOf(1)))).toEqual([[1, "handler-failed"]]);
  expect(sent(lone.hear(requestOf(2)))).toEqual([[2, "answered"]]);
});

test("a queued request that timed out during a sleep does not run", () => {
  const lone = serving({ concurrency: 1, maxWaiting: 1 });
  const [running = 0] = served(lone.hear(requestOf(1)));
  lone.hear(requestOf(3));
  lone.core.onFact({ type: "clock-stepped", byMs: 60_000 }, lone.now);
  expect(served(answer(lone, running))).toEqual([]);
});

test("a request that finds the handler's queue full is refused as busy", () => {
  const lone = serving({ concurrency: 1, maxWaiting: 0 });
  lone.hear(requestOf(1));
  expect(JSON.stringify(lone.hear(requestOf(3)))).toContain('"busy"');
});

test("a second copy of a refused request does not run", () => {
  const lone = serving({ concurrency: 1, maxWaiting: 0 });
  const [running = 0] = served(lone.hear(requestOf(2)));
  lone.hear(requestOf(4));
  answer(lone, running);
  expect(sent(lone.hear(requestOf(4)))).toEqual([[4, "refused"]]);
});

test("the requests of one handler are bounded in bytes, without blocking other handlers", () => {
  const lone = serving({ concurrency: 1, maxWaiting: Number.POSITIVE_INFINITY });
  lone.core.requests.incoming.addHandler("other", { concurrency: 1, maxWaiting: 0 });
  const payload = { encoding: "bytes", data: new Uint8Array(65_536) } as const;
  const count = MAX_HANDLER_BYTES / payload.data.length;
  for (let index = 1; index <= count; index++) lone.hear(requestOf(2 * index, { payload }));
  expect(sent(lone.hear(requestOf(1)))).toEqual([[1, "refused"]]);
  expect(served(lone.hear(requestOf(3, { name: "other" })))).toHaveLength(1);
});
