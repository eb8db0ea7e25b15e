// The links of the overlay, their traffic, and the cost of an idle cluster.

import type { SimPeer } from "../../src/simulator/world/sim-peer.js";
import { CALM_MS, type Stage, scenario } from "./support/stage.js";

const MINUTE_MS = 60_000;

function dials({ host }: SimPeer): number {
  return host.counters.dials;
}

function mean(peers: readonly SimPeer[], figure: (peer: SimPeer) => number): number {
  return peers.reduce((sum, peer) => sum + figure(peer), 0) / peers.length;
}

/** The mean growth of a figure over all peers in `durationMs`. */
function growth(stage: Stage, durationMs: number, figure: (peer: SimPeer) => number): number {
  const { peers } = stage.sim;
  const before = mean(peers, figure);
  stage.pass(durationMs);
  return mean(peers, figure) - before;
}

/** The share of a period's probes that begin in its busiest twentieth. */
function busiest(stage: Stage): number {
  const probes = (): number =>
    mean(stage.sim.peers, ({ native }) => native?.counters.probesSent ?? 0);
  const counts = Array.from({ length: 20 }, () => {
    const before = probes();
    stage.pass(50);
    return probes() - before;
  });
  return Math.max(...counts) / counts.reduce((sum, count) => sum + count, 0);
}

const links = ({ peer }: SimPeer): number => peer.links().length;

/** The number of neighbours to which a peer has no link. */
function lacking({ peer }: SimPeer): number {
  const linked = new Set(peer.links().map(({ address }) => address));
  return peer.watchersOf(peer.address).filter((address) => !linked.has(address)).length;
}

scenario(
  "an idle cluster has bounded links and dials, and evenly spread probes",
  { peers: 32 },
  (stage) => {
    const { sim } = stage;
    stage.pass(15_000);
    stage.atMost("share of a period's probes in its busiest twentieth", busiest(stage), 0.4);
    stage.atMost("links per peer", mean(sim.peers, links), 8);
    stage.check("each peer has nearly all its links", mean(sim.peers, links) > 7);
    const [first, ...others] = sim.peers;
    for (const { address } of sim.peers.slice(0, 8)) {
      const watchers = first?.peer.watchersOf(address).toSorted().join();
      const isOne = others.every(
        ({ peer }) => peer.watchersOf(address).toSorted().join() === watchers,
      );
      stage.check("all peers agree on the watchers", isOne);
    }
    const probes = growth(stage, 2 * MINUTE_MS, ({ native }) => native?.counters.probesSent ?? 0);
    stage.atMost("probes per peer and period", probes / 120, 0.75);
    stage.check("a peer probes its neighbours", probes > 60);
    const far = growth(stage, 8 * MINUTE_MS, dials);
    stage.atMost("dials per peer in eight minutes", far, 3);
    stage.check("peers also dial members that are not neighbours", far > 1);
  },
);

scenario(
  "peers that are all seeds of each other open one link per pair",
  {
    peers: 6,
    start: "seeded",
    seedsOf: (index) => [0, 1, 2, 3, 4, 5].filter((other) => other !== index),
  },
  (stage) => {
    stage.untilAgreed(1_000);
    stage.pass(15_000);
    const { peers } = stage.sim;
    stage.atMost("links per peer", Math.max(...peers.map(links)), 5);
    stage.atMost("dials per peer in 30 s", growth(stage, 30_000, dials), 2);
  },
);

scenario(
  "50 peers that start together list each other",
  { peers: 50, start: "seeded" },
  (stage) => {
    stage.until("all lists are complete", () => stage.sim.agrees, 400);
  },
);

scenario(
  "24 newcomers get their links with few dials",
  { peers: 36, start: "stopped" },
  (stage) => {
    const { sim } = stage;
    for (const peer of sim.peers.slice(0, 12)) sim.restart(peer);
    stage.pass(10_000);
    for (const peer of sim.peers.slice(12)) sim.restart(peer);
    stage.untilAgreed(2_000);
    stage.pass(3_000);
    stage.atMost("missing links per newcomer", Math.max(...sim.peers.slice(12).map(lacking)), 3);
    stage.pass(2_000);
    stage.atMost("dials per peer", mean(sim.peers, dials), 10);
    stage.pass(17_000);
    stage.atMost("links per peer", mean(sim.peers, links), 8.5);
    stage.atMost("missing links per peer", Math.max(...sim.peers.map(lacking)), 0);
  },
);

scenario(
  "a newcomer gets its list and its links at once",
  { peers: 13, start: "stopped" },
  (stage) => {
    const { sim } = stage;
    for (const peer of sim.peers.slice(0, 12)) sim.restart(peer);
    stage.pass(10_000);
    const newcomer = sim.peer(12);
    sim.restart(newcomer);
    stage.pass(300);
    stage.check("the newcomer lists all members", newcomer.listSize === 13);
    stage.pass(1_500);
    stage.atMost("missing links of the newcomer", lacking(newcomer), 0);
  },
);

scenario(
  "gets its links although firewalls refuse half of all dials",
  { peers: 12, start: "stopped" },
  (stage) => {
    const { sim } = stage;
    for (const [index, peer] of sim.peers.entries()) sim.refuse([peer], sim.peers.slice(index + 1));
    for (const peer of sim.peers) sim.restart(peer);
    stage.pass(12_000);
    stage.atMost("missing links per peer", Math.max(...sim.peers.map(lacking)), 0);
  },
);

scenario("replaces its links after half of the cluster vanishes", { peers: 24 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  for (const peer of sim.peers.slice(12)) sim.killHost(peer);
  stage.until("the survivors agree", () => sim.agrees, 20_000);
  stage.pass(5_000);
  stage.atMost("missing links per survivor", Math.max(...sim.running.map(lacking)), 0);
});

scenario("detects a host that was replaced before anyone noticed", { peers: 3 }, (stage) => {
  const { sim } = stage;
  stage.pass(3_000);
  sim.killHost(sim.peer(1));
  stage.pass(200);
  sim.restart(sim.peer(1));
  stage.pass(20_000);
  stage.atMost("links per peer", links(sim.peer(0)), 2);
  sim.crash(sim.peer(1));
  stage.until("the member is dead", () => sim.peer(0).listSize === 2, 500);
});

scenario(
  "a query for the links of all members dials few and leaves few links",
  { peers: 40 },
  (stage) => {
    const { sim } = stage;
    stage.pass(CALM_MS);
    const asker = sim.peer(9);
    const before = dials(asker);
    for (const { address } of sim.peers) {
      asker.peer.askLinks(address, { timeoutMs: 10_000 }).catch(() => {});
    }
    stage.pass(250);
    stage.atMost("dials in a quarter of a second", dials(asker) - before, 27);
    stage.pass(750);
    stage.atMost("links afterwards", links(asker), 10);
    stage.pass(5_000);
    stage.atMost("links afterwards", links(asker), 9);
  },
);

scenario("an update reaches each peer in a bounded number of copies", { peers: 48 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  sim.peer(7).peer.updateInfo({ name: "changed" });
  const copies = growth(stage, 500, ({ native }) => native?.counters.rumorsReceived ?? 0);
  stage.atMost("copies received per peer", copies, 7.2);
});

scenario("agrees after repeated updates by all members at once", { peers: 12 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  for (let round = 0; round < 20; round += 1) {
    for (const { peer, name } of sim.peers) {
      const metadata =
        round % 3 === 0 ? { b: `${round}` } : { a: `${round}`, [`key-${round}`]: "x" };
      peer.updateInfo({ name: `${name}-${round}`, metadata });
    }
    stage.pass(7);
  }
  stage.untilAgreed(60);
  stage.checkers.checkAtRest();
});

scenario("repairs a missed metadata update when the next one arrives", { peers: 8 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  const [writer, lone] = [sim.peer(2), sim.peer(5)];
  const others = sim.peers.filter((peer) => peer !== lone);
  for (let round = 0; round < 6; round += 1) {
    sim.partition(others, [lone]);
    writer.peer.updateInfo({ name: "writer", metadata: { [`a${round}`]: "1", x: `${round}` } });
    stage.pass(20);
    sim.resetConnections(lone);
    sim.heal();
    stage.pass(30 + 20 * round);
    writer.peer.updateInfo({ name: "writer", metadata: { [`a${round}`]: "1", y: `${round}` } });
    stage.pass(150);
    stage.check("all peers agree soon", sim.agrees);
    stage.pass(4_000);
  }
  stage.checkers.checkAtRest();
});

scenario("records all as left when half of a cluster leaves together", { peers: 12 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  for (const peer of sim.peers.slice(6)) sim.leave(peer);
  stage.until("half of the members have left", () => sim.running.length === 6, 1_000);
  stage.pass(200);
  stage.check("the remaining peers agree", sim.agrees);
  for (const { peer } of sim.running) {
    const statuses = peer.details().map(({ status }) => status);
    stage.check(
      "all leavers are recorded as left",
      statuses.filter((status) => status === "left").length === 6,
    );
  }
});

scenario("reconciles lists that diverged", { peers: 16, start: "seeded" }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  const [one, other] = [sim.peers.slice(0, 8), sim.peers.slice(8)];
  sim.partition(one, other);
  for (const [index, peer] of sim.peers.entries()) {
    peer.peer.updateInfo({ name: `apart-${index}`, metadata: { index: `${index}` } });
  }
  stage.pass(1_000);
  for (const peer of sim.peers) sim.resetConnections(peer);
  sim.heal();
  stage.until("all peers agree", () => sim.agrees, 8_000);
});
