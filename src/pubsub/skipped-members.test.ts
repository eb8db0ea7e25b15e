import { expect, test, vi } from "vitest";
import { ManualClock } from "../../test/support/manual-clock.js";
import { GENERATION_EPOCH_MS } from "../base/core/members/own-record.js";
import { SkippedMembers } from "./skipped-members.js";

const MEMBER = { address: "a" };

/** Sets up a member "a" that has run for a minute and has a pub/sub client. The test controls when it replies. */
function rig() {
  const clock = new ManualClock();
  const startedAt = (atMs) => ({ generation: clock.wallOffsetMs + atMs - GENERATION_EPOCH_MS });
  const [requests, missed] = [[], []];
  const member = { hasClient: true, link: undefined, startedAtMs: -60_000 };
  const add = vi.fn();
  const request = () => new Promise((resolve, reject) => requests.push({ resolve, reject }));
  const liveMembers = () => new Map([["a", startedAt(member.startedAtMs)]]);
  const context = {
    environment: clock,
    limits: { maxMembers: 10 },
    isEnding: () => false,
    requests: { handlers: { add }, prepare: () => {}, request },
    mesh: { context: { links: { to: () => member.link }, membership: { liveMembers } } },
  };
  const directory = {
    hasClient: () => member.hasClient,
    confirmed: async () => [],
    missedAtMs: (address) => (address === "a" ? 30 : -Infinity),
  };
  const skipped = new SkippedMembers(context, directory, (_, clients) => missed.push(...clients));
  /**
   * Answers each of the subscriber's pending queries about missed messages. The answer is that the latest missed
   * message was published at `missedAtMs`. Returns the clients that were notified of a loss.
   */
  const answer = async (missedAtMs) => {
    for (await clock.advance(0); requests.length > 0; await clock.advance(0))
      requests.shift().resolve(String(clock.nowMs - missedAtMs));
    return missed;
  };
  const subscribeAt = (atMs, client, addresses = ["a"]) => {
    clock.nowMs = atMs;
    skipped.onSubscribed(client, addresses);
  };
  return { clock, member, directory, skipped, requests, add, answer, subscribeAt };
}

test("when a publisher reports an undelivered message, only the pub/sub clients that had subscribed when it was published are notified of the loss", async () => {
  const { subscribeAt, answer, requests } = rig();
  for (const atMs of [100, 200, 300]) subscribeAt(atMs, `at ${atMs}`);
  expect(requests, "one request at a time").toHaveLength(1);
  expect(await answer(200)).toEqual(["at 100", "at 200"]);
});

test("a pub/sub client is notified of a message that it missed between its first and its second subscription", async () => {
  const { subscribeAt, answer } = rig();
  subscribeAt(0, "keeps the request open");
  subscribeAt(100, "client");
  subscribeAt(300, "client");
  expect(await answer(200)).toContain("client");
});

test("a pub/sub client is notified of a message that it missed while the publisher was absent, even if the client has since subscribed again", async () => {
  const { skipped, subscribeAt, answer } = rig();
  subscribeAt(50, "keeps the request open");
  subscribeAt(100, "client", []);
  subscribeAt(300, "client");
  skipped.onJoined(MEMBER);
  expect(await answer(200)).toContain("client");
});

test("a subscriber queries a publisher for missed messages again after each subscription that the publisher does not acknowledge", async () => {
  const { subscribeAt, answer } = rig();
  subscribeAt(100, "client");
  expect(await answer(-Infinity)).toEqual([]);
  subscribeAt(200, "client");
  expect(await answer(200)).toEqual(["client"]);
});

test.each([
  [{ hasClient: true }, 1],
  [{ hasClient: false, link: {} }, 1],
  [{ hasClient: false }, 0],
])(
  "a subscriber asks an unresponsive member about missed messages only if that member has a pub/sub client or is already linked (%j: %i queries)",
  (state, count) => {
    const { member, subscribeAt, requests } = rig();
    Object.assign(member, state);
    subscribeAt(0, "client");
    expect(requests).toHaveLength(count);
  },
);

test.each([
  [true, false, ["client"]],
  [false, true, ["client"]],
  [false, false, []],
])(
  "a failed query about missed messages is reported as message loss only if the queried member had a pub/sub client (before the query: %s, after it: %s, clients notified: %j)",
  async (before, after, told) => {
    const { member, subscribeAt, requests, answer } = rig();
    Object.assign(member, { hasClient: before, link: {} });
    subscribeAt(0, "client");
    member.hasClient = after;
    requests.shift().reject(new Error("gone"));
    expect(await answer()).toEqual(told);
  },
);

test("when a failed publisher returns, the pub/sub clients that subscribed during its absence are notified that they missed messages", async () => {
  const { clock, skipped, subscribeAt, answer } = rig();
  for (const client of ["before", "twice"]) subscribeAt(50, client, []);
  clock.nowMs = 100;
  skipped.onFailed(MEMBER);
  for (const client of ["during", "twice", "closed"]) subscribeAt(300, client, []);
  skipped.onClosed("closed");
  skipped.onJoined(MEMBER);
  // The client named "twice" subscribed both before and after the missed message. Its later subscription must not hide
  // the loss.
  expect(await answer(200)).toEqual(["twice", "during"]);
});

test("a subscriber does not ask a rejoining publisher about missed messages until its own subscriptions have been acknowledged", async () => {
  const { clock, directory, skipped, subscribeAt, requests } = rig();
  directory.confirmed = () => new Promise(() => {});
  subscribeAt(100, "client", []);
  skipped.onJoined(MEMBER);
  await clock.advance(0);
  expect(requests).toEqual([]);
});

test.each([
  [-2_000, ["client"]],
  [-1_999, []],
])(
  "a previously unknown publisher that joins causes a gap (a notice of lost messages) only if it started at least 2 s before the subscriber (start time: %i ms, clients notified: %j)",
  async (atMs, told) => {
    const { member, skipped, subscribeAt, answer } = rig();
    member.startedAtMs = atMs;
    subscribeAt(10_000, "client", []);
    skipped.onJoined(MEMBER);
    expect(await answer(10_000)).toEqual(told);
  },
);

test("a publisher tells a subscriber that asks about missed messages how long ago the latest missed message was published", () => {
  const { clock, add } = rig();
  const [[, , handler]] = add.mock.calls;
  clock.nowMs = 100;
  expect(["a", "b"].map((from) => handler(null, { from }))).toEqual(["70", "Infinity"]);
});
