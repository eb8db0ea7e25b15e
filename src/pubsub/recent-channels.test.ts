import { expect, test } from "vitest";
import { keyOf } from "./channel-messages.js";
import { RecentChannels } from "./recent-channels.js";

test("RecentChannels returns the time of the latest message on a channel, or on any channel that matches a pattern", () => {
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
  ["an overlong channel name", ["c".repeat(1_025)]],
])(
  "RecentChannels discards its per-channel publish times when it is given %s, and then reports the time of that reset for every channel",
  (_, channels) => {
    const recent = new RecentChannels();
    recent.onPublished("first", 1);
    for (const channel of channels) recent.onPublished(channel, 5);
    expect(recent.latestAtMs("channels", keyOf(channels.at(-1)))).toBe(5);
    expect(recent.latestAtMs("channels", "first")).toBe(5);
    expect(recent.latestAtMs("globs", "c*")).toBe(5);
  },
);
