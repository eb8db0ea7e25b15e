// Tests the links of the overlay: when a peer dials, and how many links it keeps.

import type { SimPeer } from "../../src/simulator/index.js";
import { DELIVERY_MS, LINKED_MS, MINUTE_MS, SECOND_MS } from "./support/durations.js";
import { Forger, forged, GENERATION, unusedAddressOf } from "./support/forger.js";
import { alone, nth } from "./support/scene.js";
import { STABLE_AFTER_MS, type Stage, scenario } from "./support/stage.js";

/** Returns the number of links that a peer has opened, including attempts at addresses where no peer runs. */
function linksOpened({ native }: SimPeer): number {
  return native?.counters.linksOpened ?? 0;
}

scenario(
  "the member with the higher address delays dialling a new neighbour, so that the neighbour can open the link first",
  {
    peers: 2,
    start: "seeded",
    seedsOf: () => [],
    // A very long ping period, because a periodic anti-entropy exchange would also open the link under test.
    options: { pingPeriodMs: 3_600_000 },
    isChecked: false,
  },
  (stage) => {
    const { sim } = stage;
    const forger = new Forger(sim.peer(0));
    const subject = sim.peer(1);
    const reporter = nth(forger.members(subject, 1), 0);
    stage.pass(8 * SECOND_MS);
    reporter.tells([forged(forger.peer.address)]);
    stage.pass(800);
    stage.atMost("links that the larger address opens at once", forger.accepted.length, 0);
    stage.until("the larger address dials eventually", () => forger.accepted.length > 0, 1_500);
  },
);

alone(
  "a peer backs off from redialling a failed member, with at most 60 dials in five minutes",
  ({ stage, subject, forger }) => {
    const links = forger.members(subject, 60);
    stage.pass(SECOND_MS);
    nth(links, 0).tells([forged(unusedAddressOf(99), { status: "failed" })]);
    const before = linksOpened(subject);
    for (let round = 0; round < 10; round += 1) {
      stage.pass(30 * SECOND_MS);
      // Send an empty frame on each link, because the peer would close a link that stays silent for long.
      for (const link of links) link.tells([]);
    }
    stage.atMost("dials after the failure", linksOpened(subject) - before, 60);
  },
);

function dials({ host }: SimPeer): number {
  return host.counters.dials;
}

function mean(peers: readonly SimPeer[], figure: (peer: SimPeer) => number): number {
  return peers.reduce((sum, peer) => sum + figure(peer), 0) / peers.length;
}

/** Runs for `durationMs`, and returns the increase of `figure`, averaged over all peers. */
function growth(stage: Stage, durationMs: number, figure: (peer: SimPeer) => number): number {
  const { peers } = stage.sim;
  const before = mean(peers, figure);
  stage.pass(durationMs);
  return mean(peers, figure) - before;
}

/** Runs for one ping period, and returns the fraction of its probes that were sent in the busiest 50 ms. */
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
function missingLinkCount({ peer }: SimPeer): number {
  const linked = new Set(peer.links().map(({ address }) => address));
  return peer.watchersOf(peer.address).filter((address) => !linked.has(address)).length;
}

scenario(
  "in an idle cluster of 32, peers average at most 8 links, rarely dial, and spread their probes over the ping period",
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
  "when 24 peers join a cluster together, all links are established with an average of at most ten dials per peer",
  { peers: 36, start: "stopped" },
  (stage) => {
    const { sim } = stage;
    for (const peer of sim.peers.slice(0, 12)) sim.restart(peer);
    stage.pass(10_000);
    for (const peer of sim.peers.slice(12)) sim.restart(peer);
    stage.untilAgreed(2_000);
    stage.pass(3_000);
    stage.atMost(
      "missing links per newcomer",
      Math.max(...sim.peers.slice(12).map(missingLinkCount)),
      3,
    );
    stage.pass(2_000);
    stage.atMost("dials per peer", mean(sim.peers, dials), 10);
    stage.pass(17_000);
    stage.atMost("links per peer", mean(sim.peers, links), 8.5);
    stage.atMost("missing links per peer", Math.max(...sim.peers.map(missingLinkCount)), 0);
  },
);

scenario(
  "a new member lists all members within 300 ms, and has links to all its neighbours within 2 s",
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
    stage.atMost("missing links of the newcomer", missingLinkCount(newcomer), 0);
  },
);

scenario(
  "every peer gets links to all its neighbours even if a firewall lets each pair connect in only one direction",
  { peers: 12, start: "stopped" },
  (stage) => {
    const { sim } = stage;
    for (const [index, peer] of sim.peers.entries()) sim.refuse([peer], sim.peers.slice(index + 1));
    for (const peer of sim.peers) sim.restart(peer);
    stage.pass(12_000);
    stage.atMost("missing links per peer", Math.max(...sim.peers.map(missingLinkCount)), 0);
  },
);

scenario(
  "the surviving peers open links to all their new neighbours after half of the cluster's hosts vanish",
  { peers: 24 },
  (stage) => {
    const { sim } = stage;
    stage.pass(STABLE_AFTER_MS);
    for (const peer of sim.peers.slice(12)) sim.killHost(peer);
    stage.until("the survivors agree", () => sim.agrees, 20_000);
    stage.pass(5_000);
    stage.atMost("missing links per survivor", Math.max(...sim.running.map(missingLinkCount)), 0);
  },
);

alone(
  "a peer closes its link to a member's previous process instance when the new instance connects",
  ({ stage, subject, forger }) => {
    const former = nth(forger.members(subject, 2), 0);
    stage.pass(LINKED_MS);
    const later = forger.links(subject, former.address, { generation: GENERATION + 1_000 });
    stage.pass(DELIVERY_MS);
    stage.check("the link to the earlier boot is closed", !former.isOpen);
    stage.check("the link to the current boot stays open", later.isOpen);
  },
);
