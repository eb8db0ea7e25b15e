// Rejections are summarised: a million bad records make one line of bounded length.

import { expect, test } from "vitest";
import { RejectionCounter } from "./rejection.js";

test("each reason is counted, with its first example", () => {
  const rejections = new RejectionCounter();
  rejections.add("address-malformed", "first");
  rejections.add("name-too-long", "10.0.0.1:7946");
  rejections.add("address-malformed", "second");
  rejections.add("too-many-records", "an exchange", 500);
  rejections.add("too-many-records", "an exchange", 20);
  expect(rejections.take()).toEqual([
    { reason: "address-malformed", count: 2, example: "first" },
    { reason: "name-too-long", count: 1, example: "10.0.0.1:7946" },
    { reason: "too-many-records", count: 520, example: "an exchange" },
  ]);
});

test("taking the rejections resets the counter", () => {
  const rejections = new RejectionCounter();
  rejections.add("alias", "10.0.0.1:7946");
  rejections.take();
  expect(rejections.take()).toEqual([]);
  rejections.add("alias", "10.0.0.2:7946");
  expect(rejections.take()).toEqual([{ reason: "alias", count: 1, example: "10.0.0.2:7946" }]);
});

test("a long example is truncated", () => {
  const rejections = new RejectionCounter();
  rejections.add("address-too-long", "a".repeat(2 ** 20));
  expect(rejections.take()).toEqual([
    { reason: "address-too-long", count: 1, example: "a".repeat(80) },
  ]);
});
