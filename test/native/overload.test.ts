// Peers that share an overloaded thread, and peers that restart in a cluster that fills their table.

import { describe, expect, test } from "vitest";
import { Simulator } from "../../src/simulator/index.js";
import { ListWatch } from "../support/removals.js";

const SHORT = { pingPeriodMs: 200, probeTimeoutMs: 50 };

/** Twelve peers on one CPU, at rest. */
function sharedThread(options: Partial<typeof SHORT>): Simulator {
  const sim = new Simulator({ seed: 1, peers: 12, start: "converged", cpuOf: () => 0, options });
  sim.runFor(8_000);
  return sim;
}

/** Slows all work by a factor, and lets the application take turns of `turnMs`. Returns a function that ends both. */
function overload(sim: Simulator, factor: number, turnMs: number): () => void {
  let isOn = turnMs > 0;
  const takeTurn = (): void => {
    if (isOn) sim.peer(0).host.work(turnMs / factor, () => sim.after(1, takeTurn));
  };
  for (const peer of sim.peers) sim.slow(peer, factor);
  takeTurn();
  return () => {
    isOn = false;
    for (const peer of sim.peers) sim.slow(peer, 1);
  };
}

/** What all peers do in the next ten seconds. */
function work(sim: Simulator) {
  const total = (count: "messagesSent" | "dials"): number =>
    sim.peers.reduce((sum, { counters }) => sum + counters[count], 0);
  const [frames, dials] = [total("messagesSent"), total("dials")];
  sim.runFor(10_000);
  return { frames: total("messagesSent") - frames, dials: total("dials") - dials };
}

describe("peers on an overloaded thread", () => {
  test.each([
    ["a slow CPU", {}, 800, 0],
    ["long turns", {}, 50, 1_500],
    ["a slow CPU and short timeouts", SHORT, 150, 0],
    ["turns of 150 ms and short timeouts", SHORT, 10, 150],
  ])("do less work, remove nobody and calm down after %s", (_, options, factor, turnMs) => {
    const sim = sharedThread(options);
    const lists = new ListWatch(sim);
    const rest = work(sim);
    const end = overload(sim, factor, turnMs);
    sim.runFor(10_000);
    const overloaded = work(sim);
    end();
    sim.runFor(10_000);
    const calm = work(sim);
    expect(lists.removed).toEqual([]);
    expect(overloaded.frames).toBeLessThan(rest.frames);
    expect(calm.frames).toBeLessThan(1.5 * rest.frames);
    // An exchange outside the overlay opens a link now and then.
    expect(overloaded.dials + calm.dials).toBeLessThan(sim.peers.length);
  });

  test("still remove a vanished host while the application takes half of the time", () => {
    const sim = sharedThread({});
    const lists = new ListWatch(sim);
    const takeTurn = (): void => sim.peer(0).host.work(400, () => sim.after(400, takeTurn));
    takeTurn();
    sim.runFor(10_000);
    sim.killHost(sim.peer(5));
    sim.expectAgreement({ withinMs: 60_000 });
    expect(lists.removed).toEqual([sim.peer(5).name]);
  });
});

// With these limits, dials of candidates find as small a part of 40 members as the defaults do of 10,000.
test.each([1, 2, 3])(
  "restarted peers that others reach before their seed agree within 10 s (seed %i)",
  (seed) => {
    const limits = { maxMembers: 40, maxCandidates: 8, maxDialsPerSecond: 1 };
    // In a named cluster, the members that dial the previous boot are accepted.
    const options = { cluster: "shop", limits };
    const sim = new Simulator({ seed, peers: 40, start: "converged", options });
    sim.runFor(5_000);
    const restarted = sim.peers.slice(-2);
    for (const peer of restarted) sim.crash(peer);
    sim.expectAgreement({ withinMs: 5_000 });
    sim.partition(restarted, [sim.peer(0)]);
    for (const peer of restarted) sim.restart(peer);
    const isReached = () => restarted.every(({ listSize }) => listSize > 1);
    expect(sim.runUntil(isReached, { withinMs: 5_000 })).toBeDefined();
    sim.heal();
    sim.expectAgreement({ withinMs: 10_000 });
  },
);
