// Wrong or late seeds, isolated peers, and limits on dials.

import { Simulator } from "../../src/simulator/world/simulator.js";
import {
  islet,
  PING_PERIOD_MS,
  standingStill,
  TWO_CLUSTERS,
} from "../simulator/promise-scenarios.js";
import { CALM_MS, scenario } from "./support/stage.js";
import { removalsIn } from "./support/tally.js";

const FAST = { pingPeriodMs: PING_PERIOD_MS, probeTimeoutMs: 500 };
const IMMEDIATE = { failureDetection: "immediate" } as const;

function addressesFrom(first: number, count: number): string[] {
  return Array.from({ length: count }, (_, index) => Simulator.addressOf(first + index));
}

function ipsFrom(first: number, count: number): string[] {
  return addressesFrom(first, count).map((address) => address.replace(/:\d+$/, ""));
}

scenario(
  "agrees on an update that a peer wrote during a stall",
  { peers: 8, options: FAST },
  standingStill,
);

scenario("agrees after one peer could reach only one other", { peers: 8, options: FAST }, islet);

scenario(
  "a seed does not merge two named clusters",
  { peers: 8, start: "seeded", ...TWO_CLUSTERS },
  (stage) => {
    const { sim } = stage;
    stage.pass(3_000);
    sim
      .peer(5)
      .peer.addSeed(sim.peer(0).address)
      .catch(() => {});
    stage.pass(3_000);
    stage.check(
      "the clusters stay apart",
      sim.peers.every(({ listSize }) => listSize === 4),
    );
  },
);

scenario(
  "an isolated member gives up the others late, and returns after the heal",
  { peers: 6, options: FAST },
  (stage) => {
    const { sim } = stage;
    stage.pass(CALM_MS);
    const lone = sim.peer(3);
    const others = sim.peers.filter((peer) => peer !== lone);
    const removals = removalsIn(sim);
    sim.partition([lone], others);
    stage.pass(4_000);
    stage.atMost("members that the isolated peer removes early", removals.by(lone), 0);
    stage.pass(26_000);
    stage.check("the isolated peer lists only itself", lone.listSize === 1);
    sim.heal();
    stage.until("the isolated peer rejoins", () => sim.agrees && lone.listSize === 6, 10_000);
    stage.atMost("removals among the healthy peers", removals.among(others), 0);
  },
);

scenario(
  "keeps dialling a seed that starts late, at a bounded rate",
  { peers: 2, start: "stopped" },
  (stage) => {
    const { sim } = stage;
    sim.restart(sim.peer(1));
    stage.pass(20_000);
    stage.atMost("dials of a seed in 20 s", sim.peer(1).host.counters.dials, 20);
    sim.restart(sim.peer(0));
    stage.until(
      "the two peers list each other",
      () => sim.agrees && sim.peer(0).listSize === 2,
      6_000,
    );
  },
);

scenario(
  "bounds the addresses of one seed name, and the number of seeds",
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
    stage.atMost("dials of the seed's addresses", peer.native?.counters.linksOpened ?? 0, 4);
    for (const seed of addressesFrom(40, 6)) peer.peer.addSeed(seed).catch(() => {});
    stage.pass(100);
    stage.atMost("seeds", peer.peer.stats().seeds, 3);
  },
);

scenario(
  "a legacy peer does not dial its own address among its seeds",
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
);

scenario(
  "a data directory keeps a legacy version rising when the clock is set back",
  { peers: 4, options: { ...IMMEDIATE, dataDir: "disk" } },
  (stage) => {
    const { sim } = stage;
    stage.pass(3_000);
    const peer = sim.peer(2);
    const version = peer.core?.own.version ?? 0;
    sim.crash(peer);
    sim.jumpClock(peer, -300 * 86_400_000);
    sim.restart(peer);
    stage.check(
      "the version is above the previous boot's",
      (peer.core?.own.version ?? 0) > version,
    );
  },
);

scenario("a suspected member stops being a watcher", { peers: 24 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  const dead = sim.peer(7);
  sim.killHost(dead);
  const suspecting = () => sim.running.find(({ native }) => (native?.sizes.suspected ?? 0) > 0);
  stage.until("a peer suspects the member", () => suspecting() !== undefined, 5_000);
  const peer = suspecting()?.peer;
  stage.check(
    "the suspect is no longer a watcher",
    peer?.watchersOf(peer.address).includes(dead.address) === false,
  );
});

scenario("100 peers agree after updates on both sides of a split", { peers: 100 }, (stage) => {
  const { sim } = stage;
  stage.pass(2_000);
  sim.partition(sim.peers.slice(0, 50), sim.peers.slice(50));
  for (const { peer, name } of sim.peers) peer.updateInfo({ name: `${name}, apart` });
  stage.pass(500);
  for (const peer of sim.peers) sim.resetConnections(peer);
  sim.heal();
  stage.until("all peers agree", () => sim.agrees, 6_000);
});
