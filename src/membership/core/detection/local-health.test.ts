// Tests a peer's local health score. Within its bounds, it rises with each sign that the peer itself is unhealthy, and
// falls with each timely ack.

import { expect, test } from "vitest";
import { LocalHealth } from "./local-health.js";

test("the local health score starts at 0, where it does not lengthen timeouts, and a timely ack cannot lower it further", () => {
  const health = new LocalHealth();
  expect([health.score, health.factor]).toEqual([0, 1]);
  health.onTimely();
  expect([health.score, health.factor]).toEqual([0, 1]);
});

test("a peer's local health score worsens by one for each sign that the peer itself is unhealthy, and improves by one per timely ack", () => {
  const health = new LocalHealth();
  health.onOwnFault();
  health.onOwnFault();
  expect([health.score, health.factor]).toEqual([2, 3]);
  health.onTimely();
  expect([health.score, health.factor]).toEqual([1, 2]);
});

test("the local health score is capped at 8, so that eight timely acks return it to 0", () => {
  const health = new LocalHealth();
  for (let fault = 0; fault < 100; fault += 1) health.onOwnFault();
  expect([health.score, health.factor]).toEqual([8, 9]);
  for (let answer = 0; answer < 8; answer += 1) health.onTimely();
  expect(health.score).toBe(0);
});
