// Small clusters whose members fail, or only seem to.

import { NodeCounters } from "../../src/base/core/node-counters.js";
import type { Simulator } from "../../src/simulator/world/simulator.js";
import { CALM_MS, scenario } from "./support/stage.js";
import { removalsIn } from "./support/tally.js";

const PERIOD_MS = 1_000;

scenario("8 peers agree through everyday events", { peers: 8, start: "seeded" }, (stage) => {
  const { sim, checkers } = stage;
  stage.untilAgreed(1_000);
  stage.pass(CALM_MS);
  const writer = sim.peer(5);
  writer.peer.updateInfo({ name: "writer", metadata: { a: "1", b: "2" } });
  stage.pass(500);
  writer.peer.updateInfo({ name: "writer", metadata: { b: "3" } });
  stage.pass(500);
  sim.crash(sim.peer(3));
  stage.pass(3_000);
  sim.restart(sim.peer(3));
  stage.pass(CALM_MS);
  sim.killHost(sim.peer(4));
  stage.pass(14_000);
  sim.leave(writer);
  stage.pass(1_000);
  stage.untilAgreed(10_000);
  checkers.checkAtRest();
});

scenario("24 peers agree through everyday events", { peers: 24 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  sim.killHost(sim.peer(7));
  stage.pass(14_000);
  sim.crash(sim.peer(9));
  stage.pass(3_000);
  sim.restart(sim.peer(9));
  stage.pass(CALM_MS);
  sim.leave(sim.peer(11));
  stage.pass(1_000);
  stage.untilAgreed(10_000);
});

scenario("a short stall removes no member", { peers: 16 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  const removals = removalsIn(sim);
  sim.pause(sim.peer(5));
  stage.pass(1_400);
  sim.resume(sim.peer(5));
  stage.pass(5_000);
  stage.atMost("members removed", removals.count, 0);
  stage.pass(20_000);
  stage.atMost("health score of the stalled peer", sim.peer(5).native?.healthScore ?? 9, 0);
});

scenario("a member that hears nobody is removed, and removes no other", { peers: 12 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  const deaf = sim.peer(5);
  const others = sim.peers.filter((peer) => peer !== deaf);
  const removals = removalsIn(sim);
  sim.cut(others, [deaf]);
  stage.pass(8_000);
  stage.atMost("suspicions raised by the deaf peer", deaf.peer.stats().suspicions, 8);
  stage.atMost("members removed by the deaf peer", removals.by(deaf), 0);
  stage.pass(7_000);
  stage.check("all other peers remove the deaf peer", removals.of(deaf) === 11);
  stage.pass(20_000);
  stage.atMost("removals among the healthy peers", removals.among(others), 0);
  sim.heal();
  stage.untilAgreed(10_000);
});

scenario("a vanished host costs a bounded number of probes", { peers: 24 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  const before = counted(sim);
  sim.killHost(sim.peer(7));
  stage.until("the member is dead", () => sim.agrees, 5_000);
  stage.pass(1_000);
  const { indirectProbesServed, probesLate, differencesFound } = grown(before, counted(sim));
  stage.atMost("indirect probes", indirectProbesServed, 18);
  stage.atMost("unanswered probes", probesLate, 19);
  stage.atMost("exchanges that found a difference", differencesFound, 2);
});

scenario(
  "a crash is confirmed by two refused dials and a bounded number of probes",
  { peers: 24 },
  (stage) => {
    const { sim } = stage;
    stage.pass(CALM_MS);
    const before = counted(sim);
    sim.crash(sim.peer(7));
    const tookMs = stage.until("the member is dead", () => sim.agrees, 200);
    stage.check("its port was refused twice, 50 ms apart", tookMs > 50);
    stage.pass(1_000);
    const { indirectProbesServed, probesServed } = grown(before, counted(sim));
    stage.atMost("indirect probes", indirectProbesServed, 14);
    stage.atMost("exchanges in that second", probesServed, 15);
  },
);

scenario("an immediate restart removes no member", { peers: 16 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  const removals = removalsIn(sim);
  const before = counted(sim);
  sim.crash(sim.peer(7));
  stage.pass(25);
  sim.restart(sim.peer(7));
  stage.pass(3_000);
  stage.atMost("members removed", removals.count, 0);
  stage.atMost("exchanges", grown(before, counted(sim)).probesServed, 40);
});

scenario("a stalled member returns at a bounded cost", { peers: 16 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  const before = counted(sim);
  sim.pause(sim.peer(7));
  stage.pass(12_000);
  sim.resume(sim.peer(7));
  stage.until("the member is back", () => sim.agrees, 270);
  stage.pass(3_000);
  const { indirectProbesServed, differencesFound } = grown(before, counted(sim));
  stage.atMost("indirect probes", indirectProbesServed, 14);
  stage.atMost("exchanges that found a difference", differencesFound, 6);
});

scenario("a member that loses half of its packets stays listed", { peers: 12 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  const before = counted(sim);
  sim.lose([sim.peer(3)], sim.peers, 0.5);
  stage.pass(30_000);
  const { indirectProbesServed, probesLate, rumorsNew } = grown(before, counted(sim));
  stage.atMost("indirect probes", indirectProbesServed, 50);
  stage.atMost("late probes", probesLate, 30);
  stage.atMost("list changes", rumorsNew, 0);
});

scenario("20 of 24 restart together and open a bounded number of links", { peers: 24 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  const before = counted(sim);
  const starting = sim.peers.slice(4);
  for (const peer of starting) sim.crash(peer);
  stage.pass(8_000);
  for (const peer of starting) sim.restart(peer, { seeds: [sim.peer(0).address] });
  stage.until("all lists are complete", () => sim.agrees, 200);
  stage.pass(15_000);
  const { linksOpened, wholeListsSent } = grown(before, counted(sim));
  stage.atMost("links opened", linksOpened, 300);
  stage.check("newcomers are sent whole lists", wholeListsSent >= 5);
});

scenario("replaces links that were reset or silently dropped", { peers: 12 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  const before = counted(sim);
  sim.resetConnections(sim.peer(7));
  stage.pass(3_000);
  stage.check("the links are reopened", grown(before, counted(sim)).linksOpened >= 6);
  const between = counted(sim);
  sim.forgetConnections(sim.peer(5));
  stage.pass(25_000);
  stage.atMost("indirect probes", grown(between, counted(sim)).indirectProbesServed, 27);
});

scenario("five members that leave together cause no suspicion", { peers: 16 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  const before = counted(sim);
  for (const peer of sim.peers.slice(11)) sim.leave(peer);
  stage.until("the five members have left", () => sim.agrees && sim.running.length === 11, 200);
  stage.pass(1_000);
  stage.atMost("suspicions", grown(before, counted(sim)).suspicions, 0);
});

scenario("a flapping member is readmitted later each time", { peers: 12 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  const deaf = sim.peer(3);
  const others = sim.peers.filter((peer) => peer !== deaf);
  for (const leastMs of [0, 10_000, 20_000]) {
    sim.cut(others, [deaf]);
    stage.pass(12_000);
    sim.heal();
    const tookMs = stage.until("the member is back", () => sim.agrees, leastMs + 3_000);
    stage.check(`the member stays out for at least ${leastMs} ms`, tookMs > 0.95 * leastMs);
  }
});

scenario("a member stays listed when a firewall refuses most peers", { peers: 12 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  const subject = sim.peer(3);
  const others = sim.peers.filter((peer) => peer !== subject);
  const before = counted(sim);
  sim.refuse(others.slice(0, 8), [subject]);
  sim.resetConnections(subject);
  stage.pass(5_000);
  const { indirectProbesServed, rumorsNew } = grown(before, counted(sim));
  stage.atMost("list changes", rumorsNew, 0);
  stage.atMost("indirect probes", indirectProbesServed, 13);
});

scenario(
  "the last peer of two removes a vanished host, also a second time",
  { peers: 2 },
  (stage) => {
    const { sim } = stage;
    stage.pass(CALM_MS);
    sim.killHost(sim.peer(1));
    stage.until("the remaining peer is alone", () => sim.peer(0).listSize === 1, 12_000);
    sim.restart(sim.peer(1));
    stage.untilAgreed(10_000);
    stage.pass(CALM_MS);
    sim.crash(sim.peer(1));
    stage.until("the remaining peer is alone again", () => sim.peer(0).listSize === 1, 1_300);
  },
);

scenario("the last peer of two removes a crashed member", { peers: 2 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  sim.crash(sim.peer(1));
  stage.until("the remaining peer is alone", () => sim.peer(0).listSize === 1, 300);
});

scenario("a member stays listed when a firewall refuses three peers", { peers: 16 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  const subject = sim.peer(5);
  const watchers = subject.peer.watchersOf(subject.address).slice(0, 3);
  const removals = removalsIn(sim);
  sim.refuse(
    watchers.flatMap((address) => sim.peerAt(address) ?? []),
    [subject],
  );
  sim.resetConnections(subject);
  stage.pass(8_000);
  stage.atMost("live members removed", removals.count, 0);
});

scenario(
  "a member stays listed when the network forgets all its connections",
  { peers: 12 },
  (stage) => {
    const { sim } = stage;
    stage.pass(CALM_MS);
    const removals = removalsIn(sim);
    for (const index of [3, 7]) {
      sim.forgetConnections(sim.peer(index));
      stage.pass(15_000);
      stage.atMost("live members removed", removals.count, 0);
    }
  },
);

scenario("removes two very lossy members, and no other", { peers: 16 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  const lossy = [sim.peer(3), sim.peer(9)];
  const others = sim.peers.filter((peer) => !lossy.includes(peer));
  const removals = removalsIn(sim);
  sim.lose(lossy, others, 0.8);
  stage.pass(45_000);
  stage.atMost("removals among the healthy peers", removals.among(others), 0);
  stage.check(
    "the lossy members are removed",
    lossy.every((peer) => removals.of(peer) > 0),
  );
  stage.pass(60_000);
  const most = Math.max(...lossy.map((peer) => removals.of(peer))) / others.length;
  stage.atMost("removals of one lossy member", most, 4);
});

scenario(
  "light packet loss removes no member",
  { peers: 16, network: { lossRate: 0.1 } },
  (stage) => {
    const removals = removalsIn(stage.sim);
    stage.pass(40_000);
    stage.atMost("live members removed", removals.count, 0);
  },
);

scenario(
  "a member that is deaf every other 15 s is removed a bounded number of times",
  { peers: 12 },
  (stage) => {
    const { sim } = stage;
    stage.pass(CALM_MS);
    const deaf = sim.peer(5);
    const others = sim.peers.filter((peer) => peer !== deaf);
    const removals = removalsIn(sim);
    for (let round = 0; round < 8; round += 1) {
      sim.cut(others, [deaf]);
      stage.pass(15_000);
      sim.heal();
      stage.pass(15_000);
    }
    stage.atMost("removals among the healthy peers", removals.among(others), 0);
    stage.atMost("removals of the deaf member per peer", removals.of(deaf) / others.length, 5);
    stage.until("the member is back", () => sim.agrees && deaf.listSize === 12, 320 * PERIOD_MS);
  },
);

scenario(
  "a split of 30 s heals, with the updates and leaves of both sides",
  { peers: 16 },
  (stage) => {
    const { sim } = stage;
    stage.pass(CALM_MS);
    const [one, other] = [sim.peers.slice(0, 8), sim.peers.slice(8)];
    const removals = removalsIn(sim);
    sim.partition(one, other);
    stage.pass(1_000);
    for (const { peer, name } of sim.peers) peer.updateInfo({ name: `${name}, apart` });
    const leaver = sim.peer(3);
    sim.leave(leaver);
    stage.pass(29_000);
    stage.check(
      "the cluster is split in two",
      sim.peer(0).listSize === 7 && sim.peer(8).listSize === 8,
    );
    sim.heal();
    stage.until("the split heals", () => sim.agrees && sim.peer(0).listSize === 15, 5_000);
    for (const { peer } of sim.running) {
      stage.check("the leaver is recorded as left", peer.detail(leaver.address)?.status === "left");
      for (const { address, name } of sim.running) {
        const listed = peer.members().get(address)?.info.name;
        stage.check("every update from the split has arrived", listed === `${name}, apart`);
      }
    }
    const stayed = one.filter((peer) => peer !== leaver);
    stage.atMost("removals within each half", removals.among(stayed) + removals.among(other), 0);
    stage.pass(10_000);
    stage.check("the peers still agree", sim.agrees);
  },
);

scenario("most of a cluster crashes and returns", { peers: 12 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  const dead = sim.peers.slice(4);
  for (const peer of dead) sim.crash(peer);
  stage.untilAgreed(5_000);
  stage.pass(5_000);
  for (const peer of dead) sim.restart(peer);
  stage.until("all members are back", () => sim.agrees && sim.peer(0).listSize === 12, 3_000);
});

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

function grown(before: NodeCounters, after: NodeCounters): NodeCounters {
  const names = Object.keys(after) as (keyof NodeCounters)[];
  return Object.fromEntries(
    names.map((name) => [name, after[name] - before[name]]),
  ) as unknown as NodeCounters;
}
