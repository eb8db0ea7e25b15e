import { describe, expect, test } from "vitest";
import { LoneMessagesCore, OTHER, OWN } from "../../../test/support/lone-messages-core.js";
import { OWN_CAPABILITIES } from "../../base/core/capabilities.js";
import { NO_PAYLOAD } from "../../base/core/payload.js";
import type { Answer, Outcome, Request } from "./message.js";
import { ANSWER_KEPT_MS } from "./message-timing.js";
import { MAX_ASKED_BY_OWN_LINK, MAX_ASKED_BYTES } from "./outgoing-requests.js";

const ANSWERED: Outcome = { type: "answered", payload: NO_PAYLOAD };
const LOST: Outcome = { type: "lost" };

/** Returns, for each member, the type of its reply or the reason of its failure, as reported in `effects`. */
function replies(effects): Record<string, string> {
  return Object.fromEntries(
    effects.flatMap((effect) => {
      if (effect.type !== "reply") return [];
      const { reply } = effect;
      return [[reply.from, reply.type === "failed" ? reply.reason : reply.type]];
    }),
  );
}

/** The requests that were sent, by link. */
function requests(effects): Map<number, Request> {
  return new Map(
    effects.flatMap((effect) => {
      if (effect.type !== "send" || effect.message.type !== "request") return [];
      return [[effect.linkId, effect.message] as const];
    }),
  );
}

function answers(id: number, ...given: readonly Answer[]) {
  return { type: "answers" as const, process: 1, id, answers: given };
}

function addressOf(number: number): string {
  return `10.0.1.${number}:7946`;
}

test("the next request to a member carries the id of an earlier, cancelled request, so that the member can discard its state for that id", () => {
  const lone = new LoneMessagesCore();
  lone.link();
  const { id } = lone.ask([OTHER]);
  lone.core.requests.outgoing.cancel(id, lone.now);
  lone.core.effects(lone.now);
  expect(requests(lone.ask([OTHER]).effects).get(1)?.ended).toEqual([id]);
});

test("a peer does not accumulate the cached answers of its requests to itself", () => {
  const lone = new LoneMessagesCore();
  lone.core.requests.incoming.addHandler("task", { concurrency: 1, maxWaiting: 1 });
  for (let count = 0; count < 5; count += 1) {
    for (const effect of lone.ask([OWN]).effects) {
      if (effect.type === "serve")
        lone.core.requests.incoming.onAnswered(effect.served.serveId, ANSWERED, lone.now);
    }
    expect(replies(lone.core.effects(lone.now))).toEqual({ [OWN]: "answered" });
  }
  expect(lone.core.requests.incoming.size).toBe(1);
});

test("a local handler that mutates the payload does not change what other members receive", () => {
  const lone = new LoneMessagesCore();
  lone.core.requests.incoming.addHandler("task", { concurrency: 1, maxWaiting: 1 });
  const data = Uint8Array.of(1);
  const { effects } = lone.ask([OWN, OTHER], { payload: { encoding: "bytes", data } });
  for (const effect of effects)
    if (effect.type === "serve") effect.served.request.payload.data.fill(9);
  expect(requests(lone.link()).get(1)?.payload.data).toEqual(Uint8Array.of(1));
});

test("a request whose deadline passed during a stall is not resent on a new link, and fails with timed-out", () => {
  const lone = new LoneMessagesCore();
  lone.link();
  lone.ask([OTHER]);
  lone.now += 10_000;
  const late = [...lone.tell("onLinkOver", 1), ...lone.link(2)];
  expect(requests(late).size).toBe(0);
  expect(replies(lone.wait(0))).toEqual({ [OTHER]: "timed-out" });
});

test("a request that was sent before a long suspension of the process is not resent, because the receiver may have forgotten running it", () => {
  const lone = new LoneMessagesCore();
  lone.link();
  lone.ask([OTHER]);
  lone.core.onFact({ type: "clock-stepped", byMs: ANSWER_KEPT_MS }, 0);
  const late = [...lone.tell("onLinkOver", 1), ...lone.link(2)];
  expect(requests(late).size).toBe(0);
  expect(requests(lone.ask([OTHER]).effects).size).toBe(1);
  expect(replies(lone.wait(10_000))).toEqual({ [OTHER]: "timed-out" });
});

describe("a request to one member", () => {
  test("a request to a member without a link causes a link to be opened, and is sent when the link is ready", () => {
    const lone = new LoneMessagesCore();
    expect(lone.ask([OTHER]).effects).toEqual([]);
    expect(lone.wait(0)).toEqual([{ type: "use-link", address: OTHER, isAwaited: true }]);
    expect(requests(lone.link())).toHaveLength(1);
  });

  test("a request that is retried on a new link carries the recipient's generation number from the time of the first attempt", () => {
    const lone = new LoneMessagesCore();
    lone.link();
    expect(requests(lone.ask([OTHER]).effects).get(1)?.route[0]?.generation).toBe(0);
    lone.tell("onLinkOver", 1);
    const again = requests(lone.link(2)).get(2);
    expect(again?.route[0]?.generation).toBe(lone.generations.get(OTHER));
  });

  test("a request gets exactly one reply, and answers that come from another member or carry the wrong id are ignored", () => {
    const lone = new LoneMessagesCore();
    lone.link();
    lone.link(3, addressOf(3));
    const { id } = lone.ask([OTHER]);
    const forged = answers(id, { address: OTHER, outcome: ANSWERED });
    expect(lone.hear(forged, 3)).toEqual([]);
    expect(lone.hear({ ...answers(id, { address: "", outcome: ANSWERED }), process: 9 })).toEqual(
      [],
    );
    expect(lone.hear(answers(id + 1, { address: "", outcome: ANSWERED }))).toEqual([]);
    const answered = answers(id, { address: "", outcome: ANSWERED });
    expect(replies(lone.hear(answered))).toEqual({ [OTHER]: "answered" });
    expect(lone.hear(answered)).toEqual([]);
    expect(lone.core.requests.outgoing.size).toBe(0);
  });

  test("an unanswered request fails with not-sent if it was never sent, and otherwise with timed-out, member-left or member-failed", () => {
    const failure = (isLinked: boolean, end: (lone: LoneMessagesCore) => unknown[]) => {
      const lone = new LoneMessagesCore();
      if (isLinked) lone.link();
      lone.ask([OTHER], { timeoutMs: 100 });
      return replies(end(lone))[OTHER];
    };
    const dead = (status: "failed" | "left") => (lone: LoneMessagesCore) =>
      lone.tell("onFact", { type: "member-dead", address: OTHER, status });
    const timeOut = (lone: LoneMessagesCore) => lone.wait(100);
    expect([failure(false, timeOut), failure(true, timeOut)]).toEqual(["not-sent", "timed-out"]);
    expect([failure(false, dead("left")), failure(true, dead("left"))]).toEqual([
      "not-sent",
      "member-left",
    ]);
    expect(failure(true, dead("failed"))).toBe("member-failed");
  });

  test("a request fails immediately if the recipient is unknown, has failed or is a legacy peer, or if a request to self has no handler", () => {
    const lone = new LoneMessagesCore();
    lone.statuses.set(addressOf(3), "legacy");
    lone.statuses.set(addressOf(4), "failed");
    const { effects } = lone.ask([3, 4, 6].map(addressOf).concat(OWN));
    expect(replies(effects)).toEqual({
      [addressOf(3)]: "unsupported",
      [addressOf(4)]: "not-sent",
      [addressOf(6)]: "not-sent",
      [OWN]: "no-handler",
    });
  });

  test("a request fails with not-sent if maxRequests requests are already pending", () => {
    const lone = new LoneMessagesCore({ maxRequests: 2 });
    lone.link();
    for (let count = 0; count < 2; count += 1)
      expect(replies(lone.ask([OTHER]).effects)).toEqual({});
    expect(replies(lone.ask([OTHER]).effects)).toEqual({ [OTHER]: "not-sent" });
  });

  test("when the caller cancels a request, the peer sends a cancel to the recipient and ignores a late answer", () => {
    const lone = new LoneMessagesCore();
    lone.link();
    const { id } = lone.ask([OTHER]);
    lone.core.requests.outgoing.cancel(id, lone.now);
    const message = { type: "cancel", process: 1, id };
    expect(lone.core.effects(lone.now)).toEqual([{ type: "send", linkId: 1, message }]);
    expect(lone.hear(answers(id, { address: "", outcome: ANSWERED }))).toEqual([]);
  });

  test("a request that times out is cancelled at each recipient, including this peer's own handler", () => {
    const lone = new LoneMessagesCore();
    lone.core.requests.incoming.addHandler("task", { concurrency: 1, maxWaiting: 1 });
    lone.link();
    const { id, effects } = lone.ask([OWN, OTHER], { timeoutMs: 100 });
    const serveId = effects.flatMap((effect) =>
      effect.type === "serve" ? effect.served.serveId : [],
    )[0];
    const after = lone.wait(100);
    const message = { type: "cancel", process: 1, id };
    expect(after).toContainEqual({ type: "send", linkId: 1, message });
    expect(after).toContainEqual({ type: "abort", serveId, reason: expect.any(String) });
    expect(replies(after)).toEqual({ [OWN]: "timed-out", [OTHER]: "timed-out" });
  });
});

test("request ids are unpredictable: successive requests to many members get ids that differ by random amounts", () => {
  const lone = new LoneMessagesCore();
  const all = Array.from({ length: MAX_ASKED_BY_OWN_LINK + 1 }, (_, index) => addressOf(index));
  const ids = Array.from({ length: 100 }, () => lone.ask(all).id);
  const steps = new Set(ids.slice(1).map((id, index) => id - (ids[index] ?? 0)));
  expect(steps.size).toBe(ids.length - 1);
});

describe("a question to many members", () => {
  /**
   * Builds an overlay in which two members are linked to this peer. Each of the two is linked to one half of the
   * remaining members, and the two halves are linked pairwise.
   */
  function overlay() {
    const lone = new LoneMessagesCore();
    const all = Array.from({ length: 2 * MAX_ASKED_BY_OWN_LINK + 4 }, (_, index) =>
      addressOf(index),
    );
    const [first = "", second = "", ...others] = all;
    const half = others.length / 2;
    lone.overlay = {
      [first]: others.slice(0, half),
      [second]: others.slice(half),
      ...Object.fromEntries(
        others.map((address, index) => [address, [others[(index + half) % others.length] ?? ""]]),
      ),
    };
    for (const address of all) lone.statuses.set(address, "live");
    lone.link(1, first);
    lone.link(2, second);
    return { lone, all, first, second, others, half };
  }

  test("a request to many members is relayed along trees of existing links, and opens no new link", () => {
    const { lone, all, first, others, half } = overlay();
    const sent = requests(lone.ask(all).effects);
    expect([...sent.keys()]).toEqual([2, 1]);
    expect(sent.get(1)?.route.map(({ address, below }) => [address, below])).toEqual([
      [first, half],
      ...others
        .slice(0, half)
        .map((address) => [address, 0])
        .reverse(),
    ]);
    expect(lone.wait(1_000)).toEqual([]);
  });

  test("a requester opens direct links if at most MAX_ASKED_BY_OWN_LINK recipients have no link to it, and otherwise sends the request through relays", () => {
    const { lone, others } = overlay();
    const few = others.slice(0, MAX_ASKED_BY_OWN_LINK);
    expect(requests(lone.ask(few).effects)).toEqual(new Map());
    expect(lone.wait(0)).toHaveLength(few.length);
    expect(requests(lone.ask(others.slice(0, few.length + 1)).effects)).not.toEqual(new Map());
  });

  test("a request to many members is not routed back through the peer that sent it", () => {
    const { lone, others, first } = overlay();
    const far = Array.from({ length: MAX_ASKED_BY_OWN_LINK + 1 }, (_, index) =>
      addressOf(100 + index),
    );
    for (const address of far) lone.statuses.set(address, "live");
    lone.overlay = { ...lone.overlay, [first]: [OWN, ...others], [OWN]: far };
    expect(requests(lone.ask(far).effects)).toEqual(new Map());
  });

  test("the route of a multi-member request sets the relaysOnly flag on a member that forwards the request but is not a recipient", () => {
    const { lone, others, first } = overlay();
    const route = requests(lone.ask(others).effects).get(1)?.route;
    const relays = route?.filter(({ relaysOnly }) => relaysOnly).map(({ address }) => address);
    expect(relays).toEqual([first]);
  });

  test("when the link to a relay breaks, a request to many members is resent only to the recipients behind that relay", () => {
    const { lone, all, first, others, half } = overlay();
    const { id, effects } = lone.ask(all);
    expect(requests(effects)).toHaveLength(2);
    lone.hear(answers(id, { address: "", outcome: ANSWERED }), 2);
    const again = requests(lone.tell("onLinkOver", 1));
    const asked = [...again.values()].flatMap(({ route }) =>
      route.filter((hop) => !hop.relaysOnly),
    );
    expect(asked.map(({ address }) => address).sort()).toEqual(others.slice(0, half).sort());
    expect(asked.every(({ generation }) => generation !== 0)).toBe(true);
    // The relay itself may have crashed, so the requester opens a new direct link to resend the relay's own request.
    expect(lone.wait(0)).toEqual([{ type: "use-link", address: first, isAwaited: true }]);
  });

  test("when a relay reports that it cannot reach a recipient of a request, the requester opens a direct link to that recipient", () => {
    const { lone, all, others } = overlay();
    const { id } = lone.ask(all);
    const [lost = ""] = others;
    lone.hear(answers(id, { address: lost, outcome: LOST }), 1);
    expect(lone.wait(0)).toEqual([{ type: "use-link", address: lost, isAwaited: true }]);
  });

  test("a requester ignores a member's relayed answer unless it arrives through the relay that carried the request to that member", () => {
    const { lone, all, others, half } = overlay();
    const { id } = lone.ask(all);
    const forged = answers(id, { address: others[half] ?? "", outcome: ANSWERED });
    expect(replies(lone.hear(forged, 1))).toEqual({});
    expect(Object.keys(replies(lone.hear(forged, 2)))).toEqual([others[half]]);
  });

  test("a request to many members completes when all answers have arrived through the relays", () => {
    const { lone, all, first, second, others, half } = overlay();
    const { id } = lone.ask(all);
    const of = (addresses: readonly string[]) =>
      answers(id, ...addresses.map((address) => ({ address, outcome: ANSWERED })));
    const one = replies(lone.hear(of([first, ...others.slice(0, half)]), 1));
    const other = replies(lone.hear(of([second, ...others.slice(half)]), 2));
    expect(Object.keys({ ...one, ...other }).sort()).toEqual(all.toSorted());
    expect(lone.core.requests.outgoing.size).toBe(0);
  });
});

describe("a burst of requests", () => {
  test("a new request fails with not-sent if it would take the total payload of pending requests above MAX_ASKED_BYTES", () => {
    const lone = new LoneMessagesCore();
    const payload = { encoding: "bytes", data: new Uint8Array(MAX_ASKED_BYTES / 512) } as const;
    for (let count = 0; count < 512; count++)
      expect(lone.ask([OTHER], { payload }).effects).toEqual([]);
    expect(replies(lone.ask([OTHER], { payload }).effects)).toEqual({ [OTHER]: "not-sent" });
  });
});

test("an unanswered request to a member of the current release is retried on a new link, even if the old link is still open", () => {
  const lone = new LoneMessagesCore();
  lone.link(1, OTHER, OWN_CAPABILITIES);
  const { id } = lone.ask([OTHER]);
  expect(requests(lone.link(2, OTHER, OWN_CAPABILITIES)).get(2)?.id).toBe(id);
});
