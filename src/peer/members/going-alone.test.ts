import { expect, test, vi } from "vitest";
import { GoingAlone } from "./going-alone.js";

const SEEKING = { others: "none", isSeeking: true };
const STRANDED = { others: "failed", isSeeking: false };

test.each([
  ["no seed answers", true, SEEKING],
  ["a seed has not been tried yet", false, { ...SEEKING, areAllTried: false }],
  ["no seed answers, although members may still find it", true, { ...SEEKING, mayBeFound: true }],
  ["the members that it met have failed", true, STRANDED],
  [
    "those members have failed, but others may still find it",
    false,
    { ...STRANDED, mayBeFound: true },
  ],
  ["it is joining live members", false, { others: "present", isSeeking: false }],
])("when %s, a peer continues alone after aloneAfterMs: %s", (_, goesAlone, facts) => {
  const { others, areAllTried = true, ...join } = facts;
  const [goAlone, warn] = [vi.fn(), vi.fn()];
  let now = 0;
  const goingAlone = new GoingAlone({
    options: { aloneAfterMs: 5_000, minMembers: 1, logger: { warn }, address: "a:1", seeds: [] },
    environment: { now: () => now, setTimer: () => () => {} },
    join: { ...join, goAlone },
    seeds: { areAllTried, faults: "b:1 refuses connections", latest: [] },
    members: { others, giveUpFailed() {} },
    isJoining: () => true,
    onGoneAlone() {},
    wrongKeyCount: () => 0,
  });
  for (now of [0, 5_000]) goingAlone.look();
  expect(goAlone).toHaveBeenCalledTimes(Number(goesAlone));
  expect(warn.mock.calls.join().includes("b:1 refuses connections")).toBe(goesAlone);
});
