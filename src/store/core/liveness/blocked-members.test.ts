import { expect, test } from "vitest";
import { BlockedMembers } from "./blocked-members.js";

function search(holdsWith = () => true) {
  const link = { linkId: 1, address: "b:1" };
  const pingedLinks = [];
  const words = new Map();
  const mesh = {
    links: { to: () => link, want: () => {}, release: () => {} },
    membership: { statusOf: () => "live" },
    blocked: new Set(),
    send: (linkId) => pingedLinks.push(linkId),
  };
  const registry = {
    ownersOf: (_, address) => new Map(words.has(address) ? [["a:1", words.get(address)]] : []),
    set: (_, address, word) => words.set(address, Buffer.from(word).toString()),
    delete: (_, address) => words.delete(address),
  };
  const calls = { oldestCallAtMs: () => Infinity, awaitedSince: () => [] };
  const members = new BlockedMembers({ mesh, registry, silenceMs: 500, holdsWith, ...calls });
  let now = 0;
  /** Pings a member, delivers its pong after `delayMs`, and returns the time of the pong. */
  const pongAfter = (delayMs, address) => {
    members.watch(address, now);
    for (const endMs = now + delayMs; now < endMs;) {
      now += 50;
      members.onTimeout(now);
    }
    members.onPong({ ...link, address }, now);
    return now;
  };
  return { members, link, pingedLinks, words, pongAfter };
}

test("an unanswered ping is resent over a remaining link when its own link closes", () => {
  const { members, link, pingedLinks } = search();
  members.watch("b:1", 0);
  link.linkId = 2;
  members.onLinkOver("b:1");
  expect(pingedLinks).toEqual([1, 2]);
});

test("a suspected member stays suspected and is pinged again after a late pong, and is cleared by a timely pong", () => {
  const { pingedLinks, words, pongAfter } = search();
  pongAfter(500, "b:1");
  expect([pingedLinks.length, words.size]).toEqual([2, 1]);
  pongAfter(450, "b:1");
  expect([pingedLinks.length, words.size]).toEqual([2, 0]);
});

test.each([
  ["one slow member does not count as overload", [100, 2_000], 1],
  ["with two slow members, the quicker one sets the factor", [2_000, 300], 3],
  ["the factor is capped at 8", [1_000, 1_000], 8],
])(
  "late pongs can multiply a store's timeouts by an overload factor, which resets after three seconds (case: %s)",
  (_, delaysMs, factor) => {
    const { members, pongAfter } = search();
    const [, now] = delaysMs.map((delayMs, index) => pongAfter(delayMs, `b:${index}`));
    expect([members.factorAt(now), members.factorAt(now + 3_000)]).toEqual([factor, 1]);
  },
);

test("repeated stalls of this process lengthen a store's timeouts, but a single pause does not", () => {
  const { members } = search();
  members.onTick(0, 5_000);
  members.onTick(20, 5_000);
  expect(members.factorAt(5_000)).toBe(1);
  members.onTick(5_050, 5_450);
  expect(members.factorAt(5_450)).toBe(4);
});

test.each([
  ["another holder", "witness", true],
  ["a member that only calls the store", "doubt", false],
])(
  "%s reports a store holder as unresponsive, with the registry value '%s', when that holder ignores pings for two seconds",
  (_, word, isHolder) => {
    const { words, pongAfter } = search(() => isHolder);
    pongAfter(2_000, "b:1");
    expect(words.get("b:1")).toBe(word);
  },
);
