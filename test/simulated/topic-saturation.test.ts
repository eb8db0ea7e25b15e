// Tests that a steady stream of retained messages shares frames when the network or a subscriber cannot keep up.

import { expect } from "vitest";
import { median } from "../../bench/support/statistics.js";
import { json } from "../../src/index.js";
import { testEach } from "../support/test-sets.js";
import { cluster } from "./support/cluster.js";

const MESSAGES = 1_000;

/** Publishes a message every millisecond at peer 0, and returns the median virtual time until peer 1 reads it. */
async function medianLatencyMs(sim) {
  const [sending, receiving] = sim.peers.map(({ peer }) => peer.topic("chat", { codec: json() }));
  const latenciesMs = [];
  void (async () => {
    for await (const { value } of receiving.subscribe()) latenciesMs.push(sim.nowMs - value);
  })();
  for (let sent = 0; sent < MESSAGES; sent += 1) {
    sending.publish(sim.nowMs);
    await sim.runForAsync(1);
  }
  await sim.runForAsync(5_000);
  expect(latenciesMs).toHaveLength(MESSAGES);
  return median(latenciesMs);
}

testEach({
  quick: [["a subscriber", (sim) => sim.slow(sim.peer(1), 10), (sim) => sim.slow(sim.peer(1), 1)]],
  slow: [
    ["a link", (sim) => sim.narrow(sim.peer(0), 100), (sim) => sim.narrow(sim.peer(0), undefined)],
  ],
})(
  "messages build no backlog while %s is too slow for a frame each, and are sent at once after it recovers",
  async (_, slowDown, recover) => {
    const sim = cluster(1, 3);
    slowDown(sim);
    expect(await medianLatencyMs(sim)).toBeLessThan(15);
    recover(sim);
    expect(await medianLatencyMs(sim)).toBeLessThan(1);
  },
);
