// Tests which members `peer.update` waits for with `seenBy`.

import { expect, test, vi } from "vitest";
import { Simulator } from "../../src/simulator/index.js";

/** Starts a cluster in which peer 1 takes a second to answer a request of peer 0. */
async function withSlowRequest(peers, limits = {}) {
  const optionsOf = (index) => (index === 0 ? { limits } : {});
  const sim = new Simulator({ seed: 1, peers, start: "converged", optionsOf });
  const [{ peer }, slow] = sim.peers;
  slow.peer.handle("slow", {}, () => new Promise((resolve) => sim.after(1_000, resolve)));
  peer.request(slow.address, "slow").catch(() => {});
  await sim.runForAsync(100);
  return { sim, update: () => peer.update({ name: "new" }, { seenBy: "all" }) };
}

test("an update with seenBy waits while maxRequests keeps it from asking, and then asks all members together", async () => {
  const { sim, update } = await withSlowRequest(8, { maxRequests: 1 });
  const onSeen = vi.fn();
  void update().then(onSeen);
  await sim.runForAsync(500);
  expect(onSeen).not.toHaveBeenCalled();
  await sim.runForAsync(1_500);
  expect(onSeen).toHaveBeenCalled();
});

test("an update with seenBy does not wait for a member that is leaving", async () => {
  const { sim, update } = await withSlowRequest(3);
  void sim.peer(1).peer.leave();
  await sim.runForAsync(100);
  const onSeen = vi.fn();
  void update().then(onSeen);
  await sim.runForAsync(200);
  expect(sim.peer(0).peer.members().size).toBe(3);
  expect(onSeen).toHaveBeenCalled();
});
