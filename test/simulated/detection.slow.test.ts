// Tests the cost of failure detection, and its behaviour under packet loss and mass failures.

import { expect, test } from "vitest";
import { NodeCounters } from "../../src/base/core/node-counters.js";
import { Simulator } from "../../src/simulator/index.js";
import { ListWatch, namesListedBy } from "./support/removals.js";
import { STABLE_AFTER_MS, scenario } from "./support/stage.js";

test("40 peers remove no member when every path loses 25 % of its packets for a minute", () => {
  const sim = new Simulator({ seed: 1, peers: 40, start: "converged" });
  sim.runFor(2_000);
  const lists = new ListWatch(sim);
  sim.lose(sim.peers, sim.peers, 0.25);
  sim.runFor(60_000);
  const late = sim.peers.reduce((sum, peer) => sum + peer.peer.stats().probesLate, 0);
  expect(late).toBeGreaterThan(0);
  expect(lists.removed).toEqual([]);
  sim.heal();
  sim.expectAgreement({ withinMs: 5_000 });
});

test.each(["crash", "killHost"] as const)(
  "the survivors agree on the member list and spread an update after 40 of 50 peers die at once (%s)",
  (how) => {
    const sim = new Simulator({ seed: 1, peers: 50, start: "converged" });
    sim.runFor(5_000);
    const [rest, dead] = [sim.peers.slice(0, 10), sim.peers.slice(10)];
    const lists = new ListWatch(sim);
    for (const peer of dead) sim[how](peer);
    sim.expectAgreement({ withinMs: 30_000 });
    expect(namesListedBy(sim.peer(4))).toEqual(rest.map(({ name }) => name).sort());
    const innocent = lists.removed.filter((name) => rest.some((peer) => peer.name === name));
    expect(innocent).toEqual([]);

    const [author] = rest;
    author?.peer.updateInfo({ name: "news" });
    const knowsAll = (): boolean => rest.every((peer) => namesListedBy(peer).includes("news"));
    expect(sim.runUntil(knowsAll, { withinMs: 100 })).toBeDefined();
  },
);

scenario(
  "a peer that stalls for 1.4 s is not removed, and removes no other member",
  { peers: 16 },
  (stage) => {
    const { sim } = stage;
    stage.pass(STABLE_AFTER_MS);
    const watch = new ListWatch(sim);
    sim.pause(sim.peer(5));
    stage.pass(1_400);
    sim.resume(sim.peer(5));
    stage.pass(5_000);
    stage.atMost("members removed", watch.removals.length, 0);
    stage.pass(20_000);
    stage.atMost("health score of the stalled peer", sim.peer(5).native?.healthScore ?? 9, 0);
  },
);

scenario(
  "in a cluster of 24, detecting a vanished host takes at most 18 indirect probes",
  { peers: 24 },
  (stage) => {
    const { sim } = stage;
    stage.pass(STABLE_AFTER_MS);
    const before = counted(sim);
    sim.killHost(sim.peer(7));
    stage.until("the member is dead", () => sim.agrees, 5_000);
    stage.pass(1_000);
    const { indirectProbesServed, probesLate, differencesFound } = counterDeltas(
      before,
      counted(sim),
    );
    stage.atMost("indirect probes", indirectProbesServed, 18);
    stage.atMost("unanswered probes", probesLate, 19);
    stage.atMost("exchanges that found a difference", differencesFound, 2);
  },
);

scenario(
  "a crashed member is removed from a cluster of 24 within 50 to 200 ms, at a cost of at most 14 indirect probes",
  { peers: 24 },
  (stage) => {
    const { sim } = stage;
    stage.pass(STABLE_AFTER_MS);
    const before = counted(sim);
    sim.crash(sim.peer(7));
    const tookMs = stage.until("the member is dead", () => sim.agrees, 200);
    stage.check("its port was refused twice, 50 ms apart", tookMs > 50);
    stage.pass(1_000);
    const { indirectProbesServed, probesServed } = counterDeltas(before, counted(sim));
    stage.atMost("indirect probes", indirectProbesServed, 14);
    stage.atMost("exchanges in that second", probesServed, 15);
  },
);

scenario(
  "a member that restarts within 25 ms is not removed from any list",
  { peers: 16 },
  (stage) => {
    const { sim } = stage;
    stage.pass(STABLE_AFTER_MS);
    const watch = new ListWatch(sim);
    const before = counted(sim);
    sim.crash(sim.peer(7));
    stage.pass(25);
    sim.restart(sim.peer(7));
    stage.pass(3_000);
    stage.atMost("members removed", watch.removals.length, 0);
    stage.atMost("exchanges", counterDeltas(before, counted(sim)).probesServed, 40);
  },
);

scenario(
  "a member that stalled for 12 s rejoins with at most 14 indirect probes and 6 anti-entropy repairs",
  { peers: 16 },
  (stage) => {
    const { sim } = stage;
    stage.pass(STABLE_AFTER_MS);
    const before = counted(sim);
    sim.pause(sim.peer(7));
    stage.pass(12_000);
    sim.resume(sim.peer(7));
    stage.until("the member is back", () => sim.agrees, 270);
    stage.pass(3_000);
    const { indirectProbesServed, differencesFound } = counterDeltas(before, counted(sim));
    stage.atMost("indirect probes", indirectProbesServed, 14);
    stage.atMost("exchanges that found a difference", differencesFound, 6);
  },
);

scenario("a member that loses half of its packets stays listed", { peers: 12 }, (stage) => {
  const { sim } = stage;
  stage.pass(STABLE_AFTER_MS);
  const before = counted(sim);
  sim.lose([sim.peer(3)], sim.peers, 0.5);
  stage.pass(30_000);
  const { indirectProbesServed, probesLate, rumorsNew } = counterDeltas(before, counted(sim));
  stage.atMost("indirect probes", indirectProbesServed, 100);
  stage.atMost("late probes", probesLate, 60);
  stage.atMost("list changes", rumorsNew, 0);
});

scenario(
  "when 20 of 24 peers restart together, the cluster opens at most 300 links",
  { peers: 24 },
  (stage) => {
    const { sim } = stage;
    stage.pass(STABLE_AFTER_MS);
    const before = counted(sim);
    const starting = sim.peers.slice(4);
    for (const peer of starting) sim.crash(peer);
    stage.pass(8_000);
    for (const peer of starting) sim.restart(peer, { seeds: [sim.peer(0).address] });
    stage.until("all lists are complete", () => sim.agrees, 200);
    stage.pass(15_000);
    const { linksOpened, wholeListsSent } = counterDeltas(before, counted(sim));
    stage.atMost("links opened", linksOpened, 300);
    stage.check("newcomers are sent whole lists", wholeListsSent >= 5);
  },
);

scenario(
  "five members that leave together cause no peer to suspect a failure",
  { peers: 16 },
  (stage) => {
    const { sim } = stage;
    stage.pass(STABLE_AFTER_MS);
    const before = counted(sim);
    for (const peer of sim.peers.slice(11)) sim.leave(peer);
    stage.until("the five members have left", () => sim.agrees && sim.running.length === 11, 200);
    stage.pass(1_000);
    stage.atMost("suspicions", counterDeltas(before, counted(sim)).suspicions, 0);
  },
);

scenario(
  "a member stays listed when a firewall refuses most peers' connections to it",
  { peers: 12 },
  (stage) => {
    const { sim } = stage;
    stage.pass(STABLE_AFTER_MS);
    const subject = sim.peer(3);
    const others = sim.peers.filter((peer) => peer !== subject);
    const before = counted(sim);
    sim.refuse(others.slice(0, 8), [subject]);
    sim.resetConnections(subject);
    stage.pass(5_000);
    const { indirectProbesServed, rumorsNew } = counterDeltas(before, counted(sim));
    stage.atMost("list changes", rumorsNew, 0);
    stage.atMost("indirect probes", indirectProbesServed, 13);
  },
);

/** The sum of the counters of all running native peers. */
function counted(sim: Simulator): NodeCounters {
  const total = new NodeCounters();
  for (const { native } of sim.running) {
    for (const [name, count] of Object.entries(native?.counters ?? {})) {
      total[name as keyof NodeCounters] += count;
    }
  }
  return total;
}

function counterDeltas(before: NodeCounters, after: NodeCounters): NodeCounters {
  const names = Object.keys(after) as (keyof NodeCounters)[];
  return Object.fromEntries(
    names.map((name) => [name, after[name] - before[name]]),
  ) as unknown as NodeCounters;
}
