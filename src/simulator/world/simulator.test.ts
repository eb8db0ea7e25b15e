// Tests of the simulator's public API: the effect of each fault as seen through other peers, the control of virtual
// time, and the error that reports a disagreement.

import { describe, expect, test } from "vitest";
import type { PeerEvent } from "../../peer/members/event-queue.js";
import type { FaultKind } from "./observers.js";
import type { SimPeer } from "./sim-peer.js";
import { Simulator } from "./simulator.js";
import type { SimulatorOptions } from "./simulator-options.js";

/** Creates a cluster whose members all list each other. It uses the default options, except for a short ping period. */
function cluster(peers: number, options: Partial<SimulatorOptions> = {}): Simulator {
  const sim = new Simulator({ seed: 1, peers, options: { pingPeriodMs: 200 }, ...options });
  sim.expectAgreement({ withinMs: 60_000 });
  return sim;
}

/** Options that select the legacy protocol, for tests that depend on its calls and timeouts. */
const LEGACY_PROTOCOL = {
  options: { pingPeriodMs: 200, failureDetection: "immediate" },
} satisfies Partial<SimulatorOptions>;

/** The sorted names that a peer lists, including its own. */
function namesSeenBy(simPeer: SimPeer): string[] {
  return Array.from(simPeer.peer.members().values(), ({ info }) => info.name).sort();
}

/** The names that each of the running peers lists. */
function views(sim: Simulator): string[] {
  return sim.running.map((simPeer) => namesSeenBy(simPeer).join(" "));
}

/** Runs until peer `by` no longer lists peer `of`, and returns the elapsed time. */
function msUntilRemoved(sim: Simulator, by: number, of: number, withinMs = 60_000): number {
  const { address } = sim.peer(of);
  const isRemoved = (): boolean => !sim.peer(by).peer.members().has(address);
  return sim.runUntil(isRemoved, { withinMs }) ?? expect.fail(`peer ${of} was not removed`);
}

describe("starting a simulation", () => {
  test("by default, simulated peers start alone and then find each other", () => {
    const sim = new Simulator({ seed: 1, peers: 3 });
    expect(views(sim)).toEqual(["peer-0", "peer-1", "peer-2"]);
    sim.expectAgreement({ withinMs: 10_000 });
    expect(views(sim)).toEqual(new Array(3).fill("peer-0 peer-1 peer-2"));
  });

  test("with start: 'converged', all simulated peers list each other from the start", () => {
    const sim = new Simulator({ seed: 1, peers: 20, start: "converged" });
    expect(sim.agrees).toBe(true);
    expect(namesSeenBy(sim.peer(7))).toHaveLength(20);
    let changes = 0;
    sim.observe({ onRecordChange: () => (changes += 1) });
    sim.runFor(60_000);
    expect(changes).toBe(0);
    expect(sim.peers.every((peer) => peer.peer.stats().probesTimely > 28)).toBe(true);
  });

  test("with start: 'stopped', no simulated peer runs until it is started", () => {
    const sim = new Simulator({ seed: 1, peers: 2, start: "stopped" });
    sim.runFor(10_000);
    expect(sim.running).toEqual([]);
    expect(sim.steps).toBe(0);
    sim.restart(sim.peer(0));
    sim.restart(sim.peer(1));
    sim.expectAgreement({ withinMs: 10_000 });
    expect(sim.running).toHaveLength(2);
  });

  test("a seed's DNS name resolves to the addresses in the simulator's dns option", () => {
    const sim = new Simulator({
      seed: 1,
      peers: 3,
      start: "stopped",
      dns: { "cluster.test": ["10.0.0.1", "10.0.0.2"] },
    });
    for (const simPeer of sim.peers) simPeer.start();
    void sim.peer(2).peer.addSeed("cluster.test:7946");
    sim.runFor(1_000);
    expect(namesSeenBy(sim.peer(2))).toContain("peer-1");
  });

  test.each<[object, string]>([
    [{ seed: -1, peers: 2 }, "seed must be a whole number from 0 to 2^32 - 1 (it is -1)"],
    [{ seed: 2 ** 32, peers: 2 }, "seed must be a whole number from 0 to 2^32 - 1"],
    [{ seed: 0.5, peers: 2 }, "seed must be a whole number from 0 to 2^32 - 1 (it is 0.5)"],
    [{ seed: 1, peer: 3 }, "peer is not an option of a simulator: is it peers?"],
    [
      { seed: 1, peers: 3, network: { latancy: {} } },
      "network.latancy is not an option of a simulator: is it latency?",
    ],
    [{ seed: 1, peers: 0 }, "peers must be a whole number from 1 to 100000 (it is 0)"],
    [{ seed: 1, peers: Number.NaN }, "peers must be a whole number from 1 to 100000"],
  ])(
    "the simulator rejects the options %j with a message that explains the mistake",
    (options, message) => {
      expect(() => new Simulator(options as SimulatorOptions)).toThrow(message);
    },
  );
});

describe("faults of a process", () => {
  test("a crash is detected within seconds, and the peer rejoins after a restart", () => {
    const sim = cluster(4);
    sim.crash(sim.peer(3));
    expect(msUntilRemoved(sim, 0, 3)).toBeLessThan(4_000);
    sim.expectAgreement({ withinMs: 10_000 });
    expect(views(sim)).toEqual(new Array(3).fill("peer-0 peer-1 peer-2"));
    sim.restart(sim.peer(3), "reborn");
    sim.expectAgreement({ withinMs: 10_000 });
    expect(views(sim)).toEqual(new Array(4).fill("peer-0 peer-1 peer-2 reborn"));
  });

  test("a vanished host is detected by a timeout", () => {
    const sim = cluster(4);
    sim.killHost(sim.peer(3));
    // The host is removed only after a probe has reached its timeout of 0.5 s.
    const tookMs = msUntilRemoved(sim, 0, 3);
    expect(tookMs).toBeGreaterThan(500);
    expect(tookMs).toBeLessThan(4_000);
    sim.restart(sim.peer(3));
    sim.expectAgreement({ withinMs: 20_000 });
    expect(sim.running).toHaveLength(4);
  });

  test("the legacy protocol takes more than 3 s to detect a vanished host", () => {
    const sim = cluster(4, LEGACY_PROTOCOL);
    sim.killHost(sim.peer(3));
    // The removal waits for two timeouts: 2 s for an exchange, and then 1 s for a ping.
    expect(msUntilRemoved(sim, 0, 3)).toBeGreaterThan(3_000);
    sim.restart(sim.peer(3));
    sim.expectAgreement({ withinMs: 20_000 });
    expect(sim.running).toHaveLength(4);
  });

  test("a simulated peer can be restarted after its process has crashed and its host has then been killed", () => {
    const sim = cluster(3);
    sim.crash(sim.peer(2));
    sim.expectAgreement({ withinMs: 10_000 });
    sim.killHost(sim.peer(2));
    sim.runFor(1_000);
    sim.restart(sim.peer(2));
    expect(sim.peer(2).isRunning).toBe(true);
    sim.expectAgreement({ withinMs: 20_000 });
    expect(views(sim)).toEqual(new Array(3).fill("peer-0 peer-1 peer-2"));
  });

  test("a peer that leaves is seen as left, not as failed, and its process ends", async () => {
    const sim = cluster(3);
    const seen: PeerEvent["type"][] = [];
    void (async () => {
      for await (const event of sim.peer(0).peer.events()) seen.push(event.type);
    })();
    sim.leave(sim.peer(2));
    await sim.runForAsync(5_000);
    expect(seen).toEqual(["member-left"]);
    expect(sim.peer(2).isRunning).toBe(false);
    expect(sim.agrees).toBe(true);
  });

  test("a paused peer is removed, and rejoins after it is resumed", () => {
    const sim = cluster(3);
    sim.pause(sim.peer(2));
    expect(msUntilRemoved(sim, 0, 2)).toBeGreaterThan(500);
    sim.resume(sim.peer(2));
    sim.expectAgreement({ withinMs: 20_000 });
    expect(views(sim)).toEqual(new Array(3).fill("peer-0 peer-1 peer-2"));
  });

  test("all members list each other 10 s after a pause of 1.5 s", () => {
    const sim = cluster(3);
    sim.pause(sim.peer(2));
    sim.runFor(1_500);
    sim.resume(sim.peer(2));
    sim.runFor(10_000);
    expect(sim.agrees).toBe(true);
    expect(sim.peer(0).peer.stats().deadMembers).toBe(0);
  });

  test("a simulated peer with blocked I/O is removed by the other members, and also removes them, because its timers still run", () => {
    const sim = cluster(3);
    sim.block(sim.peer(2));
    msUntilRemoved(sim, 0, 2);
    // The blocked peer's own timeouts expire too, so it removes the other members from its list.
    sim.runFor(5_000);
    expect(namesSeenBy(sim.peer(2))).toEqual(["peer-2"]);
    sim.unblock(sim.peer(2));
    sim.expectAgreement({ withinMs: 30_000 });
    expect(namesSeenBy(sim.peer(2))).toHaveLength(3);
  });

  test("a simulated peer that is slowed down uses more CPU time for the same work", () => {
    const sim = cluster(2);
    const spentMs = (): number => {
      const before = sim.peer(1).host.counters.cpuMs;
      sim.runFor(10_000);
      return sim.peer(1).host.counters.cpuMs - before;
    };
    const usualMs = spentMs();
    sim.slow(sim.peer(1), 5);
    const slowMs = spentMs();
    expect(slowMs / usualMs).toBeGreaterThan(4);
    expect(slowMs / usualMs).toBeLessThan(6);
  });

  test("a peer that restarts with its clock set back still rejoins with its new info", () => {
    const sim = cluster(3);
    sim.jumpClock(sim.peer(2), -3_600_000);
    sim.restart(sim.peer(2), "an hour younger");
    sim.expectAgreement({ withinMs: 20_000 });
    expect(namesSeenBy(sim.peer(0))).toContain("an hour younger");
  });

  test("a simulated peer whose clock runs twice as fast starts twice as many member list exchanges", () => {
    const sim = cluster(2, LEGACY_PROTOCOL);
    sim.driftClock(sim.peer(1), 2);
    const [before0, before1] = sim.peers.map(({ peer }) => peer.stats().exchangesStarted);
    sim.runFor(20_000);
    const [after0, after1] = sim.peers.map(({ peer }) => peer.stats().exchangesStarted);
    expect((after0 ?? 0) - (before0 ?? 0)).toBeCloseTo(100, -1);
    expect((after1 ?? 0) - (before1 ?? 0)).toBeCloseTo(200, -1);
  });
});

describe("peers that share a CPU", () => {
  /** Creates a cluster of four in which peer 0's CPU is heavily overloaded. */
  function overloaded(options: Partial<SimulatorOptions>): Simulator {
    const sim = cluster(4, { start: "converged", ...options });
    sim.slow(sim.peer(0), 2_000);
    return sim;
  }

  /**
   * Returns the names that peer 3 lists throughout one minute. A single check would not be enough, because a slow
   * member that was removed may be listed again later.
   */
  function alwaysSeen(sim: Simulator): string[] {
    let names = namesSeenBy(sim.peer(3));
    for (let second = 0; second < 60; second += 1) {
      sim.runFor(1_000);
      names = namesSeenBy(sim.peer(3)).filter((name) => names.includes(name));
    }
    return names;
  }

  test("a simulated peer that shares a CPU with an overloaded peer is removed from the cluster too", {
    tags: "slow",
  }, () => {
    const alone = overloaded({});
    expect(alwaysSeen(alone)).toEqual(["peer-1", "peer-2", "peer-3"]);
    const shared = overloaded({ cpuOf: (index) => Math.floor(index / 2) });
    expect(alwaysSeen(shared)).toEqual(["peer-2", "peer-3"]);
  });

  test("simulated peers that share a CPU have the same backlog, and peers on another CPU are unaffected", () => {
    const sim = overloaded({ cpuOf: (index) => Math.floor(index / 2) });
    sim.runFor(10_000);
    const [a, b, c, d] = sim.peers.map(({ host }) => host.backlogMs);
    expect(a).toBeGreaterThan(1_000);
    expect(b).toBe(a);
    expect(c).toBeLessThan(1_000);
    expect(d).toBe(c);
  });

  test("simulated peers that share a CPU are each charged only for their own work", () => {
    const sim = overloaded({ cpuOf: () => 0 });
    sim.runFor(10_000);
    const [busy = 0, ...others] = sim.peers.map(({ host }) => host.counters.cpuMs);
    for (const other of others) expect(other).toBeLessThan(busy / 10);
  });

  test("a shared simulated CPU keeps its backlog when the peer that queued the work crashes", () => {
    const sim = overloaded({ cpuOf: (index) => Math.floor(index / 2) });
    sim.runFor(10_000);
    const backlogMs = sim.peer(1).host.backlogMs;
    sim.crash(sim.peer(0));
    expect(sim.peer(1).host.backlogMs).toBe(backlogMs);
  });
});

describe("faults of the network", () => {
  test("a partition splits the cluster in two, and the parts merge after it heals", () => {
    const sim = cluster(5);
    const [a, b] = [sim.peers.slice(0, 2), sim.peers.slice(2)];
    sim.partition(a, b);
    sim.runFor(20_000);
    expect(views(sim)).toEqual([
      ...new Array(2).fill("peer-0 peer-1"),
      ...new Array(3).fill("peer-2 peer-3 peer-4"),
    ]);
    sim.heal();
    sim.expectAgreement({ withinMs: 30_000 });
    expect(views(sim)).toEqual(new Array(5).fill("peer-0 peer-1 peer-2 peer-3 peer-4"));
  });

  test.each([
    ["partition", []],
    ["cut", []],
    ["refuse", []],
    ["lose", [0.5]],
    ["dropLargePackets", [10]],
  ])(
    "the simulator's %s() accepts single-use iterators as groups of peers, with the same effect as arrays",
    (fault, rest) => {
      const traceWith = (groupOf) => {
        const sim = new Simulator({ seed: 1, peers: 2 });
        if (groupOf) sim[fault](groupOf(sim.peer(1)), groupOf(sim.peer(0)), ...rest);
        sim.restart(sim.peer(1));
        sim.runFor(10_000);
        return sim.traceHash;
      };
      const withArrays = traceWith((peer) => [peer]);
      expect(withArrays).not.toBe(traceWith(undefined));
      expect(traceWith((peer) => [peer].values())).toBe(withArrays);
    },
  );

  test("a one-way cut drops the calls and answers in that direction only", () => {
    const sim = cluster(2, LEGACY_PROTOCOL);
    sim.cut([sim.peer(0)], [sim.peer(1)]);
    const before = sim.peers.map(({ peer }) => peer.stats());
    sim.runFor(5_000);
    const after = sim.peers.map(({ peer }) => peer.stats());
    // Peer 1's requests reach peer 0, but neither peer 0's answers nor its requests reach peer 1.
    expect(after[0]?.exchangesServed).toBeGreaterThan(before[0]?.exchangesServed ?? 0);
    expect(after[1]?.exchangesAnswered).toBe(before[1]?.exchangesAnswered);
    expect(after[1]?.exchangesServed).toBe(before[1]?.exchangesServed);
  });

  test("a peer stays in the cluster even if a firewall refuses one member's connections to it and the peer then restarts", () => {
    const sim = cluster(3);
    sim.refuse([sim.peer(0)], [sim.peer(2)]);
    sim.runFor(10_000);
    expect(sim.agrees).toBe(true);
    sim.restart(sim.peer(2));
    sim.runFor(10_000);
    expect(sim.agrees).toBe(true);
  });

  test("with the legacy protocol, a peer whose firewall refuses a member's new connections stays in that member's list until the peer restarts", () => {
    const sim = cluster(3, LEGACY_PROTOCOL);
    sim.refuse([sim.peer(0)], [sim.peer(2)]);
    sim.runFor(10_000);
    expect(sim.agrees).toBe(true);
    sim.restart(sim.peer(2));
    msUntilRemoved(sim, 0, 2);
    // Peer 2 can still dial peer 0, so it keeps peer 0 in its list, although peer 0 has removed peer 2.
    sim.runFor(10_000);
    expect(namesSeenBy(sim.peer(2))).toContain("peer-0");
    expect(namesSeenBy(sim.peer(0))).not.toContain("peer-2");
    sim.heal();
    sim.expectAgreement({ withinMs: 30_000 });
  });

  test("an update still reaches the other peer under packet loss", () => {
    const sim = cluster(2);
    sim.lose(sim.peers, sim.peers, 0.1);
    sim.peer(0).peer.updateInfo({ name: "updated" });
    sim.expectAgreement({ withinMs: 10_000 });
    expect(namesSeenBy(sim.peer(1))).toEqual(["peer-1", "updated"]);
  });

  test("a simulated peer in a distant zone joins later, because of the configured zone latency", () => {
    const sim = new Simulator({
      seed: 1,
      peers: 3,
      zoneOf: (index) => (index === 2 ? "west" : "east"),
      network: { zoneLatency: { "east west": { oneWayMs: 400, jitterMs: 0 } } },
    });
    const msUntilListed = (index: number): number | undefined =>
      sim.runUntil(() => sim.peer(index).peer.members().size > 1, { withinMs: 10_000 });
    // Joining takes two round trips: one to connect, and one to exchange member lists.
    expect(msUntilListed(1)).toBeLessThan(100);
    expect(msUntilListed(2)).toBeGreaterThan(1_500);
  });
});

test("the simulator reports injected faults to an observer by name, until the observer is removed", () => {
  const sim = new Simulator({ seed: 1, peers: 2 });
  const told: FaultKind[] = [];
  const stop = sim.observe({ onFault: (kind) => told.push(kind) });
  const [first, second] = [sim.peer(0), sim.peer(1)];
  sim.partition([first], [second]);
  sim.refuse([first], [second]);
  sim.lose([first], [second], 0.5);
  sim.heal();
  sim.pause(first);
  sim.resume(first);
  sim.block(first);
  sim.unblock(first);
  sim.slow(first, 2);
  sim.jumpClock(first, 1);
  sim.driftClock(first, 1.1);
  sim.leave(second);
  sim.crash(first);
  sim.restart(first);
  sim.killHost(first);
  stop();
  sim.heal();
  expect(told.join(" ")).toBe(
    "cut cut refuse lose heal pause resume block unblock slow jump-clock drift-clock leave crash restart kill-host",
  );
});

describe("virtual time", () => {
  test("runFor advances virtual time by exactly the given duration", () => {
    const sim = new Simulator({ seed: 1, peers: 1 });
    sim.runFor(12_345);
    expect(sim.nowMs).toBe(12_345);
  });

  test("runUntil stops virtual time as soon as its condition holds, and returns undefined on a timeout", () => {
    const sim = cluster(2);
    const startMs = sim.nowMs;
    sim.after(500, () => sim.crash(sim.peer(1)));
    const tookMs = sim.runUntil(() => !sim.peer(1).isRunning, { withinMs: 60_000 });
    expect(tookMs).toBeCloseTo(500, 6);
    expect(sim.nowMs - startMs).toBeCloseTo(500, 6);
    expect(sim.runUntil(() => true, { withinMs: 0 })).toBe(0);
    expect(sim.runUntil(() => false, { withinMs: 1_000 })).toBeUndefined();
  });
});

describe("application code in a simulation", () => {
  test("application code in a simulation can await addSeed in virtual time", async () => {
    const sim = new Simulator({ seed: 1, peers: 2, start: "stopped" });
    for (const simPeer of sim.peers) simPeer.start();
    const reached = sim.peer(0).peer.addSeed(sim.peer(1).address);
    await sim.runForAsync(1_000);
    await reached;
    expect(sim.peer(0).peer.members().has(sim.peer(1).address)).toBe(true);
  });

  test("addSeed in a simulation rejects with SEED_UNREACHABLE if the seed does not answer", async () => {
    const sim = new Simulator({ seed: 1, peers: 2 });
    sim.killHost(sim.peer(1));
    const outcome = sim
      .peer(0)
      .peer.addSeed(sim.peer(1).address)
      .catch((error) => error.code);
    await sim.runForAsync(10_000);
    expect(await outcome).toBe("SEED_UNREACHABLE");
  });

  test("application code in a simulation receives an event and reacts to it without any virtual delay", async () => {
    const sim = cluster(3);
    const crashedMs = sim.nowMs;
    const { peer } = sim.peer(0);
    const acted: [atMs: number, name: string][] = [];
    void (async () => {
      for await (const event of peer.events()) {
        if (event.type !== "member-failed") continue;
        // Await several nested promises, as application code typically does. They must take no virtual time.
        await Promise.all([Promise.resolve(), (async () => await Promise.resolve())()]);
        peer.updateInfo({ name: `saw ${event.member.info.name} fail` });
        acted.push([sim.nowMs, event.member.info.name]);
      }
    })();
    let removedMs: number | undefined;
    sim.observe({
      onRecordChange: (observer, { after }) => {
        if (observer === sim.peer(0) && after === undefined) removedMs ??= sim.nowMs;
      },
    });
    sim.crash(sim.peer(2));
    await sim.runForAsync(10_000);
    expect(acted).toEqual([[removedMs, "peer-2"]]);
    expect(removedMs).toBeGreaterThan(crashedMs);
    expect(namesSeenBy(sim.peer(1))).toEqual(["peer-1", "saw peer-2 fail"]);
  });

  test("calling leave() or stop() on a simulated peer ends its process", async () => {
    const sim = cluster(4);
    const left = sim.peer(3).peer.leave();
    await sim.runForAsync(10_000);
    await left;
    expect(sim.peer(3).isRunning).toBe(false);
    await sim.peer(2).peer.stop();
    expect(sim.peer(2).isRunning).toBe(false);
    sim.expectAgreement({ withinMs: 10_000 });
    expect(views(sim)).toEqual(new Array(2).fill("peer-0 peer-1"));
  });

  test("a simulation produces the same trace with runForAsync as with runFor", async () => {
    const [a, b] = [new Simulator({ seed: 5, peers: 4 }), new Simulator({ seed: 5, peers: 4 })];
    a.runFor(10_000);
    await b.runForAsync(10_000);
    expect(b.traceHash).toBe(a.traceHash);
  });

  test("a simulated peer's event stream ends when its process dies", async () => {
    const sim = cluster(2);
    let hasEnded = 0;
    for (const simPeer of sim.peers) {
      void (async () => {
        for await (const _event of simPeer.peer.events());
        hasEnded += 1;
      })();
    }
    sim.crash(sim.peer(0));
    sim.killHost(sim.peer(1));
    await sim.runForAsync(1_000);
    expect(hasEnded).toBe(2);
  });
});

describe("expectAgreement", () => {
  test("expectAgreement returns the virtual time that the peers took to agree", () => {
    const sim = cluster(3);
    expect(sim.expectAgreement({ withinMs: 0 })).toBe(0);
    sim.peer(0).peer.updateInfo({ name: "updated" });
    const tookMs = sim.expectAgreement({ withinMs: 10_000 });
    expect(tookMs).toBeGreaterThan(0);
    expect(tookMs).toBeLessThan(2_000);
  });

  test("the error of expectAgreement names the timeout, the number of running peers, the random seed and a difference between two member lists", () => {
    const sim = cluster(3);
    sim.partition([sim.peer(0)], sim.peers.slice(1));
    sim.runFor(20_000);
    const error = new RegExp(
      "^no agreement within 5000 ms of virtual time: 3 run, of which 1 peers list 1, 2 peers list 2 " +
        "\\(seed 1, trace [0-9a-f]{16}\\); " +
        'of 10.0.0.1:7946, 10.0.0.1:7946 says "peer-0" at version \\d+, 10.0.0.2:7946 says nothing$',
    );
    expect(() => sim.expectAgreement({ withinMs: 5_000 })).toThrow(error);
  });
});
