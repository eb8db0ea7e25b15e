// What takes wrong seeds, cut-off peers, and limits of what is dialled.

import { Simulator } from "../../../src/simulator/simulator.js";
import {
  islet,
  PING_PERIOD_MS,
  standingStill,
  TWO_CLUSTERS,
} from "../../../test/simulator/promise-scenarios.js";
import { CALM_MS, type Experiment, experiment } from "./stage.js";
import { removalsIn } from "./tally.js";

const FAST = { pingPeriodMs: PING_PERIOD_MS, probeTimeoutMs: 500 };
const IMMEDIATE = { failureDetection: "immediate" } as const;

function addressesFrom(first: number, count: number): string[] {
  return Array.from({ length: count }, (_, index) => Simulator.addressOf(first + index));
}

function ipsFrom(first: number, count: number): string[] {
  return addressesFrom(first, count).map((address) => address.replace(/:\d+$/, ""));
}

export const SEEDS: readonly Experiment[] = [
  experiment("one of 8 stands still for 5 s", { peers: 8, options: FAST }, standingStill),
  experiment("one of 8 reaches only one of the others", { peers: 8, options: FAST }, islet),
  experiment(
    "two clusters by name, and a seed of the other",
    { peers: 8, start: "seeded", ...TWO_CLUSTERS },
    (stage) => {
      const { sim } = stage;
      stage.pass(3_000);
      sim
        .peer(5)
        .peer.addSeed(sim.peer(0).address)
        .catch(() => {});
      stage.pass(3_000);
      stage.expect(
        "they stay two",
        sim.peers.every(({ listSize }) => listSize === 4),
      );
    },
  ),
  experiment("one of 6 is cut off for half a minute", { peers: 6, options: FAST }, (stage) => {
    const { sim } = stage;
    stage.pass(CALM_MS);
    const lone = sim.peer(3);
    const others = sim.peers.filter((peer) => peer !== lone);
    const removals = removalsIn(sim);
    sim.partition([lone], others);
    stage.pass(4_000);
    stage.atMost("members that it gives up too soon", removals.by(lone), 0);
    stage.pass(26_000);
    stage.expect("it is alone", lone.listSize === 1);
    sim.heal();
    stage.until("they are one again", () => sim.agrees && lone.listSize === 6, 10_000);
    stage.atMost("others that are removed by others", removals.among(others), 0);
  }),
  experiment("a seed runs only later", { peers: 2, start: "stopped" }, (stage) => {
    const { sim } = stage;
    sim.restart(sim.peer(1));
    stage.pass(20_000);
    stage.atMost("dials of a seed in 20 s", sim.peer(1).host.counters.dials, 20);
    sim.restart(sim.peer(0));
    stage.until("they find each other", () => sim.agrees && sim.peer(0).listSize === 2, 6_000);
  }),
  experiment(
    "the name of a seed leads to 30 addresses",
    {
      peers: 1,
      seedNamesOf: () => ["seeds.test:7946"],
      dns: { "seeds.test": ipsFrom(0, 30) },
      start: "seeded",
      options: { limits: { maxAddressesPerSeed: 4, maxSeeds: 3 } },
      isChecked: false,
    },
    (stage) => {
      const peer = stage.sim.peer(0);
      stage.pass(200);
      stage.atMost("dials of its addresses", peer.native?.counters.linksOpened ?? 0, 4);
      for (const seed of addressesFrom(40, 6)) peer.peer.addSeed(seed).catch(() => {});
      stage.pass(100);
      stage.atMost("seeds", peer.peer.stats().seeds, 3);
    },
  ),
  experiment(
    "of the seed dialect, one's own address is among its seeds",
    {
      peers: 1,
      seedNamesOf: () => ["seeds.test:7946"],
      dns: { "seeds.test": ipsFrom(0, 1) },
      start: "seeded",
      options: IMMEDIATE,
      isChecked: false,
    },
    (stage) => {
      stage.pass(5_000);
      stage.atMost("dials", stage.sim.peer(0).host.counters.dials, 0);
    },
  ),
  experiment(
    "with a disk, one of the seed dialect starts anew with its clock set back",
    { peers: 4, options: { ...IMMEDIATE, dataDir: "disk" } },
    (stage) => {
      const { sim } = stage;
      stage.pass(3_000);
      const peer = sim.peer(2);
      const version = peer.core?.own.version ?? 0;
      sim.crash(peer);
      sim.jumpClock(peer, -300 * 86_400_000);
      sim.restart(peer);
      stage.expect("its version is above that of before", (peer.core?.own.version ?? 0) > version);
    },
  ),
  experiment("while one of 24 is suspected, others take its place", { peers: 24 }, (stage) => {
    const { sim } = stage;
    stage.pass(CALM_MS);
    const dead = sim.peer(7);
    sim.killHost(dead);
    const suspecting = () => sim.running.find(({ native }) => (native?.sizes.suspected ?? 0) > 0);
    stage.until("somebody suspects it", () => suspecting() !== undefined, 5_000);
    const peer = suspecting()?.peer;
    stage.expect(
      "it watches nobody",
      peer?.watchersOf(peer.address).includes(dead.address) === false,
    );
  }),
  experiment("100 write while they are two halves", { peers: 100 }, (stage) => {
    const { sim } = stage;
    stage.pass(2_000);
    sim.partition(sim.peers.slice(0, 50), sim.peers.slice(50));
    for (const { peer, name } of sim.peers) peer.updateInfo({ name: `${name}, apart` });
    stage.pass(500);
    for (const peer of sim.peers) sim.resetConnections(peer);
    sim.heal();
    stage.until("all agree", () => sim.agrees, 6_000);
  }),
];
