// Tests restarts, in which a new process instance replaces the old one. Several members may share a name, but only one
// may own an address.

import { describe, expect, test } from "vitest";
import { type SimPeer, Simulator } from "../../src/simulator/index.js";
import { ListWatch, namesListedBy } from "./support/removals.js";

// This test reproduces a large cluster's problem with only 40 members, by lowering the limits. With these limits,
// dialling members one by one discovers only a small fraction of the 40, as it would with 10,000 members and the
// default limits.
test.each([1, 2, 3])(
  "restarted peers get the full member list within 10 s, even if other members reach them before their seed peer does (random seed %i)",
  { tags: "slow" },
  (seed) => {
    const limits = { maxMembers: 40, maxCandidates: 8, maxDialsPerSecond: 1 };
    // Name the cluster, because a restarted peer then accepts links before it has reached its seed. In this test those
    // links come from members that are still dialling its previous process instance.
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

function cluster(peers: number): Simulator {
  const sim = new Simulator({ seed: 1, peers, start: "converged" });
  sim.runFor(5_000);
  return sim;
}

/** Returns the distinct names under which the running peers list this member. */
function namesOf(sim: Simulator, { address }: SimPeer): Set<string | undefined> {
  return new Set(sim.running.map(({ peer }) => peer.members().get(address)?.info.name));
}

test("member-updated has the previous member, and reports a quick restart with unchanged info", async () => {
  const sim = cluster(20);
  const subject = sim.peer(7);
  const { name } = subject.peer.members().get(subject.address).info;
  const events = sim.peer(0).peer.events();
  const isAboutList = ({ type, member }) =>
    member.address === subject.address && !/suspected|suspicion/.test(type);
  const next = async () => {
    await sim.runForAsync(3_000);
    for (;;) {
      const { value } = await events.next();
      if (isAboutList(value)) return value;
    }
  };
  sim.restart(subject);
  const restart = await next();
  expect(restart).toMatchObject({ type: "member-updated", hasRestarted: true });
  expect(restart.member.info).toEqual(restart.previous.info);
  expect(restart.member.startedAtMs).toBeGreaterThan(restart.previous.startedAtMs);
  subject.peer.update({ name: "renamed" });
  expect(await next()).toMatchObject({
    member: { info: { name: "renamed" } },
    previous: { info: { name } },
    hasRestarted: false,
  });
});

describe("a cluster whose peers all crash and restart", () => {
  test.each(["at the same moment", "after a pause"])(
    "a cluster forms again without removing a member when all its peers crash and then restart %s",
    (how) => {
      const sim = cluster(20);
      const generations = sim.peers.map((peer) => peer.native?.own.generation);
      for (const peer of sim.peers) sim.crash(peer);
      if (how.startsWith("after")) sim.runFor(10_000);
      const lists = new ListWatch(sim);
      for (const peer of sim.peers) sim.restart(peer);
      expect(sim.expectAgreement({ withinMs: 2_000 })).toBeGreaterThan(0);
      sim.runFor(30_000);
      expect(sim.agrees).toBe(true);
      expect(lists.removed).toEqual([]);
      for (const [index, peer] of sim.peers.entries()) {
        expect(peer.native?.own.generation).toBeGreaterThan(generations[index] ?? Infinity);
      }
    },
  );
});

describe("a restart at the same address with another name", () => {
  test.each([
    ["before any peer has detected its crash", 0],
    ["after all peers have detected its crash", 10_000],
  ])(
    "all peers list a member's new name when the member restarts at the same address %s",
    (_, downMs) => {
      const sim = cluster(12);
      const peer = sim.peer(3);
      sim.crash(peer);
      sim.runFor(downMs);
      sim.restart(peer, "another");
      sim.runFor(1_000);
      expect([...namesOf(sim, peer)]).toEqual(["another"]);
      expect(sim.running.every(({ listSize }) => listSize === 12)).toBe(true);
      sim.runFor(30_000);
      expect([...namesOf(sim, peer)]).toEqual(["another"]);
      expect(sim.agrees).toBe(true);
    },
  );
});

describe("a peer that leaves and restarts", () => {
  test.each(["before any member was notified", "once all members were notified"])(
    "a peer that leaves is listed again if it restarts %s",
    (when) => {
      const sim = cluster(12);
      const peer = sim.peer(3);
      sim.leave(peer);
      if (when.startsWith("once")) {
        const isOver = (): boolean => !peer.isRunning;
        expect(sim.runUntil(isOver, { withinMs: 1_000 })).toBeDefined();
        expect(sim.running.some((other) => other.peer.members().has(peer.address))).toBe(false);
      }
      sim.restart(peer, "back");
      sim.runFor(1_000);
      expect([...namesOf(sim, peer)]).toEqual(["back"]);

      const lists = new ListWatch(sim);
      sim.runFor(60_000);
      expect(lists.removed).toEqual([]);
      expect(sim.agrees).toBe(true);
    },
  );
});

test("two peers with the same name are listed as two members, and the crash of one does not remove the other", () => {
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

test("two peers that advertise the same address do not keep outbidding each other's record versions in a cluster with a legacy peer", () => {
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

test("when two peers advertise the same address, the peer that is reachable there stays in the cluster, and the other peer withdraws", async () => {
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

  // Both peers warn about the address conflict, and the peer that withdrew from the cluster lists no other member.
  for (const index of [owner, claimant]) {
    const { warnings = [] } = sim.peer(index).peer.health();
    expect(warnings.join()).toContain(`another process also uses the address ${address}`);
  }
  expect(sim.peer(claimant).listSize).toBe(1);
  expect(sim.peer(claimant).peer.health()).toMatchObject({
    isJoined: false,
    reason: expect.stringContaining("another process"),
  });

  // While the address conflict lasts, the peer that withdrew from the cluster does not dial a newly added seed.
  const failures: string[] = [];
  void sim
    .peer(claimant)
    .peer.addSeed(sim.peer(0).address)
    .catch((error: Error) => failures.push(error.message));
  await sim.runForAsync(10_000);
  expect(failures.join()).toContain("another process uses this peer's address");
  expect(changes).toBe(0);
  expect(sim.peer(claimant).listSize).toBe(1);

  // After the peer that really has the address crashes, the address is removed from the member list. The other peer
  // must not keep it alive.
  sim.crash(sim.peer(owner));
  sim.runFor(5_000);
  expect(watcher.listSize).toBe(6);
});

test("a peer stops warning that another process advertises its address after that process has stopped", {
  tags: "slow",
}, () => {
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
  // Run for longer than the lifetime of a health warning. The address-conflict warning is then present only if the peer
  // keeps raising it.
  sim.runFor(1_800_000);
  expect([warningsOf(3), warningsOf(4)]).toEqual([1, 1]);
  sim.crash(sim.peer(4));
  sim.runFor(1_200_000);
  expect(warningsOf(3)).toBe(0);
});
