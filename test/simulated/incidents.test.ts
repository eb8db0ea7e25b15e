// Tests the events, logs and metrics that help an on-call engineer to diagnose a member's removal, a blocked event loop
// and a crash loop.

import { expect, test } from "vitest";
import { peerMetrics } from "../../src/metrics/index.js";
import { Simulator } from "../../src/simulator/index.js";
import { cluster } from "./support/cluster.js";

test.each([
  ["crash", "its port is closed"],
  ["pause", "it does not answer"],
])(
  "after a member's %s, every member-failed event states the cause, and peers that only received the declaration also name the member that made it",
  (fault, cause) => {
    const sim = cluster(1, 24);
    const sick = sim.peer(5);
    const reasons = new Map();
    sim.observe({
      onMemberEvent: ({ peer }, { type, reason }) => {
        if (type === "member-failed") reasons.set(peer, reason);
      },
    });
    sim[fault](sick);
    sim.runUntil(() => reasons.size === 23, { withinMs: 20_000 });
    expect(reasons.size).toBe(23);
    const deciders = [...reasons.keys()].filter((peer) => peer.stats().failuresDeclared > 0);
    const expected = deciders.map(({ address }) => `${address} says so: ${cause}`);
    for (const [peer, reason] of reasons) {
      if (deciders.includes(peer)) expect(reason).toContain(cause);
      else expect(expected).toContain(reason);
      expect(peer.explain(sick.address).map((step) => step.reason)).toContain(reason);
    }
  },
);

/** Starts three members, and collects the warnings that the first member logs. */
function logged() {
  const lines = [];
  const logger = { debug() {}, info() {}, warn: (_, line) => lines.push(line), error() {} };
  const sim = new Simulator({
    seed: 1,
    peers: 3,
    optionsOf: (index) => (index === 0 ? { logger } : undefined),
  });
  sim.runFor(10_000);
  return { sim, lines };
}

function block(sim, durationMs) {
  sim.pause(sim.peer(0));
  sim.runFor(durationMs);
  sim.resume(sim.peer(0));
}

async function sample(registry, name) {
  const { values } = await registry.getSingleMetric(name).get();
  return Math.max(...values.map(({ value }) => value));
}

test("a member logs one warning after its event loop was blocked for 6 s, even if nobody reads its metrics", () => {
  const { sim, lines } = logged();
  block(sim, 6_000);
  sim.runFor(5_000);
  expect(lines.filter((line) => line.includes("did not run"))).toEqual([
    expect.stringMatching(/^this process did not run for at least [56]\.\d s: its event loop/),
  ]);
});

test("many short event-loop blocks are summed in the metrics and in one log warning", async () => {
  const { sim, lines } = logged();
  const registry = peerMetrics(sim.peer(0).peer);
  expect(await sample(registry, "gossip_event_loop_delay_seconds")).toBe(0);
  for (let count = 0; count < 10; count += 1) {
    block(sim, 300);
    sim.runFor(700);
  }
  const seconds = await sample(registry, "gossip_event_loop_blocked_seconds_total");
  expect(seconds).toBeGreaterThanOrEqual(2.5);
  expect(seconds).toBeLessThanOrEqual(3.01);
  expect(await sample(registry, "gossip_event_loop_delay_seconds")).toBeGreaterThan(0.2);
  expect(lines).toEqual([expect.stringMatching(/at least 2\.\d s, in [78] blocks/)]);
});

test.each([0, 10_000])(
  "a member that crashes three times is reported as being in a crash loop by another member's log and metrics (%i ms of downtime per crash)",
  async (downMs) => {
    const { sim, lines } = logged();
    const registry = peerMetrics(sim.peer(0).peer);
    const counts = [];
    for (let count = 0; count < 4; count += 1) {
      sim.crash(sim.peer(2));
      sim.runFor(downMs);
      sim.restart(sim.peer(2));
      sim.runFor(10_000);
      counts.push(await sample(registry, "gossip_crash_loop_crashes"));
    }
    expect(counts).toEqual([0, 0, 3, 4]);
    expect(lines.join("\n")).toContain(`${sim.peer(2).address} is in a crash loop, with 3 crashes`);
  },
);
