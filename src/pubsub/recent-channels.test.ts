import { expect, test } from "vitest";
import { keyOf } from "./channel-messages.js";
import { RecentChannels } from "./recent-channels.js";

test("returns the time of the latest message on a channel, or on any channel that matches a pattern", () => {
  const recent = new RecentChannels();
  for (const [atMs, channel] of ["job:1", "job:2", "job:1", "news"].entries())
    recent.onPublished(channel, atMs);
  const channels = ["job:1", "job:2", "none"].map((key) => recent.latestAtMs("channels", key));
  const globs = ["job:*", "none*"].map((key) => recent.latestAtMs("globs", key));
  expect([channels, globs]).toEqual([
    [2, 1, -Infinity],
    [2, -Infinity],
  ]);
});

test.each([
  ["too many channels", Array.from({ length: 1_024 }, (_, index) => `c${index}`)],
  ["a long name", ["c".repeat(1_025)]],
])("never reports too early a time for a channel after %s cleared the table", (_, channels) => {
  const recent = new RecentChannels();
  recent.onPublished("first", 1);
  for (const channel of channels) recent.onPublished(channel, 5);
  expect(recent.latestAtMs("channels", keyOf(channels.at(-1)))).toBe(5);
  expect(recent.latestAtMs("channels", "first")).toBe(5);
  expect(recent.latestAtMs("globs", "c*")).toBe(5);
});
