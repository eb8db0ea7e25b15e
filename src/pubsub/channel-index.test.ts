import { expect, test } from "vitest";
import { ChannelIndex } from "./channel-index.js";

test("ChannelIndex updates the cached list of patterns that match a channel when a pattern is added or removed", () => {
  const index = new ChannelIndex();
  const patterns = () => index.match("news").map(({ pattern }) => pattern);
  for (const pattern of ["n*", "x*"]) index.set("globs", pattern, "a", 1);
  expect(patterns()).toEqual(["n*"]);
  index.set("globs", "*s", "a", 0);
  expect(patterns()).toEqual(["n*", "*s"]);
  for (const pattern of ["n*", "*s", "unknown"]) index.prune("globs", pattern, "a");
  expect(patterns()).toEqual(["n*"]);
  index.set("channels", "news", "a", 1);
  expect(patterns()).toEqual([undefined, "n*"]);
});

test("ChannelIndex keeps a channel's other subscribers when one subscriber is removed", () => {
  const index = new ChannelIndex();
  for (const at of "ab") index.set("channels", "news", at, 2);
  index.set("channels", "news", "a", 0);
  index.prune("channels", "news", "a");
  expect(index.countOf("channels", "news")).toBe(2);
  expect([...index.match("news")[0].counts]).toEqual([["b", 2]]);
});

test("ChannelIndex caches pattern matches for up to 4,096 channels, and keeps that cache when a non-pattern subscription changes", () => {
  const index = new ChannelIndex();
  index.set("globs", "*", "a", 1);
  const [first] = Array.from({ length: 4_096 }, (_, channel) => index.match(String(channel)));
  index.set("channels", "other", "a", 0);
  index.prune("channels", "other", "a");
  expect(index.match("0")).toBe(first);
  index.match("one more");
  expect(index.match("0")).not.toBe(first);
});
