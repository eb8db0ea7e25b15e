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
   * Replies to all pending requests as if this peer had last missed a message at `missedAtMs`. Returns the clients that
   * were notified.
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

test("reports a gap only to clients that had subscribed by the time of the missed message", async () => {
  const { subscribeAt, answer, requests } = rig();
  for (const atMs of [100, 200, 300]) subscribeAt(atMs, `at ${atMs}`);
  expect(requests, "one request at a time").toHaveLength(1);
  expect(await answer(200)).toEqual(["at 100", "at 200"]);
});

test("a client's second subscription does not hide a loss after its first", async () => {
  const { subscribeAt, answer } = rig();
  subscribeAt(0, "keeps the request open");
  subscribeAt(100, "client");
  subscribeAt(300, "client");
  expect(await answer(200)).toContain("client");
});

test("a later subscription that skipped a member does not hide a loss from the time when that member was absent", async () => {
  const { skipped, subscribeAt, answer } = rig();
  subscribeAt(50, "keeps the request open");
  subscribeAt(100, "client", []);
  subscribeAt(300, "client");
  skipped.onJoined(MEMBER);
  expect(await answer(200)).toContain("client");
});

test("queries a member again for a subscription that is made after its reply", async () => {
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
])("a skipped member with %j gets %i requests", (state, count) => {
  const { member, subscribeAt, requests } = rig();
  Object.assign(member, state);
  subscribeAt(0, "client");
  expect(requests).toHaveLength(count);
});

test.each([
  [true, false, ["client"]],
  [false, true, ["client"]],
  [false, false, []],
])(
  "after a failed request to a member (had a client: %s, has one afterwards: %s), reports a gap to %j",
  async (before, after, told) => {
    const { member, subscribeAt, requests, answer } = rig();
    Object.assign(member, { hasClient: before, link: {} });
    subscribeAt(0, "client");
    member.hasClient = after;
    requests.shift().reject(new Error("gone"));
    expect(await answer()).toEqual(told);
  },
);

test("queries a returning member on behalf of the open clients that subscribed while it was absent", async () => {
  const { clock, skipped, subscribeAt, answer } = rig();
  for (const client of ["before", "twice"]) subscribeAt(50, client, []);
  clock.nowMs = 100;
  skipped.onFailed(MEMBER);
  for (const client of ["during", "twice", "closed"]) subscribeAt(300, client, []);
  skipped.onClosed("closed");
  skipped.onJoined(MEMBER);
  // The second subscription of "twice" must not hide a loss that affects its first subscription.
  expect(await answer(200)).toEqual(["twice", "during"]);
});

test("queries a returning member only after the subscriptions are acknowledged", async () => {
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
])("a member that started at %i ms and joins late causes a gap for %j", async (atMs, told) => {
  const { member, skipped, subscribeAt, answer } = rig();
  member.startedAtMs = atMs;
  subscribeAt(10_000, "client", []);
  skipped.onJoined(MEMBER);
  expect(await answer(10_000)).toEqual(told);
});

test("replies with the age of the latest message that the requesting member missed", () => {
  const { clock, add } = rig();
  const [[, , handler]] = add.mock.calls;
  clock.nowMs = 100;
  expect(["a", "b"].map((from) => handler(null, { from }))).toEqual(["70", "Infinity"]);
});
