// Names are labels, so two peers may share one. Addresses are identities: of two peers that claim one
// address only one can keep it, and their conflict must not harm other members.

import { expect, test } from "vitest";
import { Simulator } from "../../src/simulator/index.js";
import { ListWatch, namesListedBy } from "../support/removals.js";

test("two peers with one name are two members, and fail independently", () => {
  const sim = new Simulator({ seed: 1, peers: 12, start: "converged" });
  const [left, right] = [sim.peer(3), sim.peer(4)];
  sim.restart(left, "twin");
  sim.restart(right, "twin");
  sim.expectAgreement({ withinMs: 5_000 });
  for (const peer of sim.peers) {
    expect(namesListedBy(peer).filter((name) => name === "twin")).toHaveLength(2);
  }

  const lists = new ListWatch(sim);
  sim.crash(right);
  sim.expectAgreement({ withinMs: 5_000 });
  for (const { peer } of sim.running) {
    expect(peer.members().has(left.address)).toBe(true);
    expect(peer.members().has(right.address)).toBe(false);
  }
  expect(lists.removals.length).toBe(11);
});

test("two peers that claim one address do not outbid each other through a legacy peer", () => {
  const [owner, claimant] = [2, 3];
  const sim = new Simulator({
    seed: 1,
    peers: 5,
    originals: 1,
    start: "stopped",
    optionsOf: (index) => (index === claimant ? { advertiseAddress: "10.0.0.3:7946" } : undefined),
  });
  for (const original of sim.originals) sim.restart(original);
  for (const peer of sim.peers) {
    sim.restart(peer);
    sim.runFor(500);
  }
  sim.runFor(60_000);
  const { address } = sim.peer(owner);
  let changes = 0;
  sim.observe({
    onTableChange: (observer, change) => {
      if (observer === sim.peer(0) && change.address === address) changes += 1;
    },
  });
  sim.runFor(60_000);
  expect(changes).toBe(0);
  expect(sim.peer(owner).listSize).toBe(5);
  expect(sim.peer(claimant).listSize).toBe(1);
});

test("of two peers that claim one address, the reachable one keeps it and the other yields", async () => {
  const [owner, claimant] = [3, 4];
  const sim = new Simulator({
    seed: 1,
    peers: 8,
    start: "stopped",
    optionsOf: (index) => (index === claimant ? { advertiseAddress: "10.0.0.4:7946" } : undefined),
  });
  for (const peer of sim.peers) {
    sim.restart(peer);
    sim.runFor(500);
  }
  const { address } = sim.peer(owner);
  expect(sim.peer(claimant).native?.address).toBe(address);

  const watcher = sim.peer(0);
  let changes = 0;
  sim.observe({
    onTableChange: (observer, change) => {
      if (observer === watcher && change.address === address) changes += 1;
    },
  });
  const lists = new ListWatch(sim);
  sim.runFor(60_000);
  expect(changes).toBe(0);
  expect(lists.removedByOthersThan(sim.peer(owner), sim.peer(claimant))).toEqual([]);
  expect(watcher.listSize).toBe(7);
  expect(watcher.peer.members().get(address)?.info.name).toBe("peer-3");

  // Both peers warn and say what to do, and the one that yielded lists no other member.
  for (const index of [owner, claimant]) {
    const { warnings = [] } = sim.peer(index).peer.health();
    expect(warnings.join()).toContain(`another process goes by ${address}, as this one does`);
  }
  expect(sim.peer(claimant).listSize).toBe(1);
  expect(sim.peer(claimant).peer.health().isJoined).toBe(false);

  // A seed that is added now is not dialled while the conflict lasts.
  const failures: string[] = [];
  void sim
    .peer(claimant)
    .peer.addSeed(sim.peer(0).address)
    .catch((error: Error) => failures.push(error.message));
  await sim.runForAsync(10_000);
  expect(failures.join()).toContain("another process goes by our address");
  expect(changes).toBe(0);
  expect(sim.peer(claimant).listSize).toBe(1);

  // Once the owner has crashed, its address is no longer listed.
  sim.crash(sim.peer(owner));
  sim.runFor(5_000);
  expect(watcher.listSize).toBe(6);
});

test("the peer that keeps its address stops warning once the other process has ended", () => {
  const sim = new Simulator({
    seed: 1,
    peers: 5,
    start: "stopped",
    optionsOf: (index) => (index === 4 ? { advertiseAddress: "10.0.0.4:7946" } : undefined),
  });
  for (const peer of sim.peers) {
    sim.restart(peer);
    sim.runFor(500);
  }
  const warningsOf = (index: number) => sim.peer(index).peer.health().warnings?.length ?? 0;
  // Longer than a warning lasts without being renewed.
  sim.runFor(1_800_000);
  expect([warningsOf(3), warningsOf(4)]).toEqual([1, 1]);
  sim.crash(sim.peer(4));
  sim.runFor(1_200_000);
  expect(warningsOf(3)).toBe(0);
});
