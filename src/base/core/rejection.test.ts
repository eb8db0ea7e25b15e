// Tests that rejections are aggregated, so that a million bad records produce one log line of bounded length.

import { expect, test } from "vitest";
import { RejectionCounter } from "./rejection.js";

test("RejectionCounter counts rejected input per reason, and keeps the first example of each reason", () => {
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

test("RejectionCounter.take returns the collected rejections and resets the counts", () => {
  const rejections = new RejectionCounter();
  rejections.add("alias", "10.0.0.1:7946");
  rejections.take();
  expect(rejections.take()).toEqual([]);
  rejections.add("alias", "10.0.0.2:7946");
  expect(rejections.take()).toEqual([{ reason: "alias", count: 1, example: "10.0.0.2:7946" }]);
});

test("RejectionCounter truncates the example of a rejected input to 80 characters", () => {
  const rejections = new RejectionCounter();
  rejections.add("address-too-long", "a".repeat(2 ** 20));
  expect(rejections.take()).toEqual([
    { reason: "address-too-long", count: 1, example: "a".repeat(80) },
  ]);
});
