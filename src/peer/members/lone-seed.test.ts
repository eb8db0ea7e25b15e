import { expect, test } from "vitest";
import { LoneSeed } from "./lone-seed.js";

const found = (findings: object) => new Map(Object.entries(findings));

test("a peer concludes that it is the only peer behind a seed name after the name's other addresses have refused connections for 10 s", () => {
  const seed = new LoneSeed(false);
  const listed = ["a:1", "b:1", "c:1"];
  const isLoneAt = (now: number, findings: object) => {
    seed.onAttempt(found(findings), listed, now);
    return seed.isLone;
  };
  expect(isLoneAt(0, { "a:1": "self", "b:1": "closed" })).toBe(false);
  expect(isLoneAt(20_000, { "c:1": "closed" })).toBe(false);
  expect(isLoneAt(30_000, { "b:1": "closed" })).toBe(true);
  expect(isLoneAt(31_000, { "c:1": "other" })).toBe(false);
});

test("a peer with saved members concludes that it is the only peer behind the seed localhost when the other loopback address refuses connections", () => {
  const seed = new LoneSeed(true);
  for (const now of [0, 3_000])
    seed.onAttempt(found({ "127.0.0.1:1": "self", "[::1]:1": "closed" }), [], now);
  expect(seed.isLone).toBe(true);
});

test.each([
  ["unanswered", true],
  ["closed", true],
  ["other", false],
])(
  'when the dial of a terminating pod has the result "%s", a restarted peer counts as the only replica: %s',
  (finding, isLone) => {
    const seed = new LoneSeed(true);
    for (const now of [0, 3_000])
      seed.onAttempt(found({ "a:1": "self", "b:1": finding }), ["a:1", "b:1"], now, ["b:1"]);
    expect(seed.isLone).toBe(isLone);
  },
);
