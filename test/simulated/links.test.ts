// Tests links that are duplicated, broken or stale, and what a peer reports about its links.

import { describe, expect, test } from "vitest";
import { type SimPeer, Simulator } from "../../src/simulator/index.js";
import { forkRandom } from "../../src/simulator/world/random.js";
import { errorCodeOf } from "../support/peers.js";
import { testEach } from "../support/test-sets.js";
import { cluster, expectFullMemberLists } from "./support/cluster.js";
import { ListWatch } from "./support/removals.js";

const linksOf = (sim: Simulator): number =>
  sim.peers.reduce((links, peer) => links + peer.connectionCount, 0);

describe("links dialled by both sides at the same moment", () => {
  testEach({ quick: [2, 5], slow: [9] })(
    "when %i peers all dial each other at the same moment, the duplicate links are closed, leaving one link per pair",
    (peers) => {
      const sim = new Simulator({
        seed: 1,
        peers,
        seedsOf: (index) =>
          Array.from({ length: peers }, (_, other) => other).filter((o) => o !== index),
      });
      const lists = new ListWatch(sim);
      const pairs = (peers * (peers - 1)) / 2;
      sim.runFor(10);
      expect(linksOf(sim)).toBe(2 * pairs);
      sim.runFor(5_000);
      expect(linksOf(sim)).toBe(pairs);
      expect(sim.agrees).toBe(true);

      // Both ends must have kept the same link, so no link breaks and no peer dials again.
      const dials = sim.peers.map(({ counters }) => counters.dials);
      sim.runFor(120_000);
      expect(sim.peers.map(({ counters }) => counters.dials)).toEqual(dials);
      expect(lists.removed).toEqual([]);
    },
  );
});

describe("resetting every link of a live peer at once", () => {
  testEach({ quick: [2, 5, 20], slow: [100] })(
    "resetting all connections of a live peer at once causes no member to be removed in a cluster of %i",
    (peers) => {
      const sim = new Simulator({ seed: 1, peers, start: "converged" });
      sim.runFor(5_000);
      const lists = new ListWatch(sim);
      const dials = sim.peers.reduce((sum, { counters }) => sum + counters.dials, 0);
      for (let time = 0; time < 3; time += 1) {
        sim.resetConnections(sim.peer(1));
        sim.runFor(2_000);
      }
      sim.runFor(10_000);
      // Check that the peers dialled again, which proves that the resets really broke links.
      expect(sim.peers.reduce((sum, { counters }) => sum + counters.dials, 0)).toBeGreaterThan(
        dials,
      );
      expect(lists.removed).toEqual([]);
      expect(sim.agrees).toBe(true);
    },
  );
});

describe("a middlebox that silently drops every existing link of a live peer", () => {
  testEach({ quick: [2, 5], slow: [20, 100] })(
    "a middlebox that silently drops all existing connections of a live peer causes no member to be removed in a cluster of %i",
    (peers) => {
      for (let seed = 1; seed <= 5; seed += 1) {
        const sim = new Simulator({ seed, peers, start: "converged" });
        sim.runFor(5_000);
        const lists = new ListWatch(sim);
        sim.forgetConnections(sim.peer(1));
        sim.runFor(30_000);
        expect(lists.removed, `seed ${seed}`).toEqual([]);
        expect(sim.agrees).toBe(true);
      }
    },
  );

  test("no member is removed if the links drop the frames to a peer shortly before they drop the frames from it", () => {
    for (let seed = 1; seed <= 10; seed += 1) {
      const sim = new Simulator({ seed, peers: 4, start: "converged" });
      const [others, victim] = [sim.peers.slice(0, 3), sim.peer(3)];
      sim.runFor(5_000 + 200 * seed);
      const lists = new ListWatch(sim);
      sim.cut(others, [victim]);
      for (let step = 0; step < 9; step += 1) {
        victim.peer.topic("news").publish(Uint8Array.of(step));
        sim.runFor(100);
      }
      sim.forgetConnections(victim);
      sim.heal();
      sim.runFor(10_000);
      expect(lists.removed, `seed ${seed}`).toEqual([]);
    }
  });
});

test.each([1, 2, 3, 4])(
  "a member's crash is suspected within 500 ms, even if the member earlier lost its host and restarted at the same address (seed %i)",
  (seed) => {
    const sim = new Simulator({ seed, peers: 3, start: "converged" });
    const [watcher, replaced] = [sim.peer(0), sim.peer(1)];
    sim.runFor(3_000);
    sim.killHost(replaced);
    // Restart the member before any peer has timed out its links to the vanished host.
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

/**
 * Returns the time that it takes to detect a member's vanished host, after that member has restarted with its clock set
 * back by `setBackMs`.
 */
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

test("a vanished host is detected about as fast when its member had earlier restarted with the clock set back", () => {
  expect(vanishSeenMs(3_600_000)).toBeLessThan(1.2 * vanishSeenMs(0));
});

function newCluster(peers: number): Simulator {
  const sim = new Simulator({ seed: 1, peers, start: "converged" });
  sim.runFor(20_000);
  return sim;
}

/** A peer to which the first peer has no link. */
function strangerOf(sim: Simulator): SimPeer {
  const linked = new Set(
    sim
      .peer(0)
      .peer.links()
      .map(({ address }) => address),
  );
  const stranger = sim.peers.slice(1).find(({ address }) => !linked.has(address));
  return stranger ?? expect.fail("all are linked to the first");
}

function ask(sim: Simulator, subject: SimPeer, withinMs = 1_000) {
  const asked = sim.peer(0).peer.askLinks(subject.address, { timeoutMs: withinMs });
  // Attach a no-op handler to avoid an unhandled rejection, because the caller awaits the promise only after the
  // simulation has run.
  asked.catch(() => {});
  // Run one extra millisecond, because timers round up to a whole millisecond.
  sim.runFor(withinMs + 1);
  return asked;
}

test("`askLinks` returns another member's links and the round-trip times that the member measured", async () => {
  const sim = newCluster(30);
  const subject = strangerOf(sim);
  const connections = sim.peer(0).connectionCount;
  const links = await ask(sim, subject);
  const neighbours = links.filter(({ isNeighbour }) => isNeighbour).map(({ address }) => address);
  expect(new Set(neighbours)).toEqual(new Set(sim.peer(3).peer.watchersOf(subject.address)));
  const probed = links.filter(({ isLatestProbeTimely }) => isLatestProbeTimely === true);
  expect(probed.length).toBeGreaterThan(4);
  // Only some links have a round-trip time, because no time is measured for a probe that had to wait for its link to
  // open.
  const measured = links.filter(({ roundTripMs = 0 }) => roundTripMs > 0);
  expect(measured.length).toBeGreaterThan(2);
  // `askLinks` had to open a link to the member. Check that this link has been closed again.
  expect(sim.peer(0).connectionCount).toBe(connections);
});

test("`askLinks` shows late probes on a member's link when that link works in only one direction", async () => {
  const sim = newCluster(12);
  const subject = strangerOf(newCluster(12));
  const peer = sim.peers.find(({ address }) => address === subject.address) ?? sim.peer(1);
  const [deafTo] = peer.peer.links().filter(({ isNeighbour }) => isNeighbour);
  const other = sim.peers.find(({ address }) => address === deafTo?.address);
  sim.cut([other ?? sim.peer(2)], [peer]);
  const seen = sim.runUntil(
    () => peer.peer.links().some((link) => link.isLatestProbeTimely === false),
    { withinMs: 60_000 },
  );
  expect(seen).toBeDefined();
  const links = await ask(sim, peer, 20);
  const toOther = links.filter(({ address }) => address === other?.address);
  expect(toOther.map(({ isLatestProbeTimely }) => isLatestProbeTimely)).toContain(false);
});

test("`askLinks` fails with different error codes for dead, unknown and unresponsive members", async () => {
  const sim = newCluster(12);
  const [first, dead, silent] = [sim.peer(0), sim.peer(5), sim.peer(7)];
  expect(await errorCodeOf(first.peer.askLinks("10.99.99.99:1"))).toBe("UNKNOWN_MEMBER");
  sim.leave(dead);
  sim.runFor(5_000);
  expect(await errorCodeOf(first.peer.askLinks(dead.address))).toBe("CALL_UNREACHABLE");
  sim.pause(silent);
  expect(await errorCodeOf(ask(sim, silent, 300))).toBe("CALL_TIMEOUT");
  expect(await errorCodeOf(first.peer.askLinks(silent.address, { timeoutMs: 0 }))).toBe(
    "INVALID_OPTION",
  );
  expect(await first.peer.askLinks(first.address)).toEqual(first.peer.links());
  const asked = first.peer.askLinks(silent.address);
  void first.peer.stop();
  expect(await errorCodeOf(asked)).toBe("STOPPED");
  expect(await errorCodeOf(first.peer.askLinks(silent.address))).toBe("STOPPED");
});

test("`health()` warns about two members that cannot reach each other, until the network path recovers", () => {
  const sim = cluster(1, 4);
  const [one, other] = [sim.peer(0), sim.peer(1)];
  sim.partition([one], [other]);
  sim.runFor(25_000);
  expect(one.peer.health().warnings).toEqual([
    expect.stringContaining(`${one.address} cannot reach ${other.address}`),
  ]);
  expect(sim.peer(2).peer.health().warnings).toBeUndefined();
  sim.heal();
  const isClear = () => one.peer.health().warnings === undefined;
  expect(sim.runUntil(isClear, { withinMs: 15_000 })).toBeDefined();
});

test("`health()` warns about a possible packet size problem when a peer's links repeatedly stop delivering data, but not after a single occurrence", () => {
  const sim = cluster(1, 4);
  const warnings = () => sim.peers.flatMap(({ peer }) => peer.health().warnings ?? []).join();
  sim.forgetConnections(sim.peer(3));
  sim.runFor(30_000);
  expect(warnings()).toBe("");
  for (let stall = 0; stall < 3; stall += 1) {
    sim.forgetConnections(sim.peer(3));
    sim.runFor(30_000);
  }
  expect(warnings()).toContain("packet size");
});

test("`health()` warns about packet size when a network path drops large packets, and the member lists recover after the path is repaired", () => {
  const sim = cluster(1, 4);
  const [others, victim] = [sim.peers.slice(0, 3), sim.peer(3)];
  sim.dropLargePackets(others, [victim], 1_400);
  sim.runFor(20_000);
  expectFullMemberLists(sim, 0);
  const random = forkRandom(1, "payload");
  const payload = Uint8Array.from({ length: 3_000 }, () => 256 * random());
  sim.peer(0).peer.topic("news").publish(payload);
  // Either end of the blocked link may detect the lost packets, so check the warnings of all peers.
  const isWarned = () =>
    sim.peers.some(({ peer }) => /packet size/.test(`${peer.health().warnings}`));
  expect(sim.runUntil(isWarned, { withinMs: 45_000 })).toBeDefined();
  sim.heal();
  expectFullMemberLists(sim, 15_000);
});
