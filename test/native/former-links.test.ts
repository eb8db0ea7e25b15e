// A host that vanishes closes none of its links. They are dropped once another process runs at its address,
// so a failure of the new process is detected as fast as any other.

import { expect, test } from "vitest";
import { Simulator } from "../../src/simulator/index.js";

test.each([1, 2, 3, 4])(
  "a crash after a machine was replaced is seen at once (seed %i)",
  (seed) => {
    const sim = new Simulator({ seed, peers: 3, start: "converged" });
    const [watcher, replaced] = [sim.peer(0), sim.peer(1)];
    sim.runFor(3_000);
    sim.killHost(replaced);
    // Too soon for any peer to have given up its links to the host.
    sim.runFor(200);
    sim.restart(replaced);
    sim.runFor(20_000);
    sim.leave(sim.peer(2));
    sim.runFor(5_000);
    const suspicions = watcher.peer.stats().suspicions;
    expect(watcher.native?.links(sim.nowMs).length).toBeLessThanOrEqual(2);
    sim.crash(replaced);
    sim.runFor(500);
    expect(watcher.peer.stats().suspicions).toBe(suspicions + 1);
  },
);

/** The time to detect the vanished host of a member that had restarted with its clock set back. */
function vanishSeenMs(setBackMs: number): number {
  const options = { pingPeriodMs: 200 };
  const sim = new Simulator({ seed: 1, peers: 2, start: "converged", options });
  const [watcher, restarted] = [sim.peer(0), sim.peer(1)];
  sim.runFor(3_000);
  sim.jumpClock(restarted, -setBackMs);
  sim.restart(restarted);
  sim.runFor(20_000);
  sim.killHost(restarted);
  const isDead = (): boolean => !watcher.peer.members().has(restarted.address);
  return sim.runUntil(isDead, { withinMs: 20_000 }) ?? Number.POSITIVE_INFINITY;
}

test("no stale links remain to a member that had to refute its earlier boot", () => {
  expect(vanishSeenMs(3_600_000)).toBeLessThan(1.2 * vanishSeenMs(0));
});
