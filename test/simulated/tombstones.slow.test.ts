// Tests how long dead members are remembered, and how often they are dialled.

import type { SimPeer, Simulator } from "../../src/simulator/index.js";
import { DAY_MINUTES, forged, GENERATION, unusedAddressOf } from "./support/forger.js";
import { alone, deliverRumor, twoNeighbours } from "./support/scene.js";
import { STABLE_AFTER_MS, scenario } from "./support/stage.js";

const NOW_MINUTES = GENERATION / 60_000;
alone(
  "a peer forwards a duplicate tombstone that expires much later than its own tombstone, but not a duplicate that expires earlier",
  (scene) => {
    const [reporter, other] = twoNeighbours(scene, 2);
    for (const days of [1, 3, 2]) {
      const expiresAt = NOW_MINUTES + (days * DAY_MINUTES) / 4;
      deliverRumor(scene, reporter, forged(unusedAddressOf(9), { status: "left", expiresAt }));
    }
    const passedOn = other
      .heardOf(unusedAddressOf(9))
      .map(({ expiresAt }) => expiresAt - NOW_MINUTES);
    scene.stage.equal("expiries passed on, in minutes", passedOn, [360, 1_080]);
  },
);

function dialsOf({ running }: Simulator): number {
  return running.reduce((sum, { host }) => sum + host.counters.dials, 0);
}

scenario(
  "a member removed with forget() is hidden from detail(), is rarely dialled, and can rejoin",
  { peers: 12 },
  (stage) => {
    const { sim } = stage;
    stage.pass(STABLE_AFTER_MS);
    const dead = sim.peer(7);
    sim.killHost(dead);
    stage.until("the member is dead", () => sim.agrees, 14_000);
    sim.peer(3).peer.forget(dead.address);
    const isShown = (peer: SimPeer) => peer.peer.detail(dead.address) !== undefined;
    stage.until("no peer shows the member", () => !sim.running.some(isShown), 500);
    stage.pass(15_000);
    const before = dialsOf(sim);
    stage.pass(60_000);
    stage.atMost("dials by all peers in a minute", dialsOf(sim) - before, 16);
    stage.check("no peer shows the member", !sim.running.some(isShown));
    sim.restart(dead);
    stage.until("the member is back", () => sim.agrees && dead.listSize === 12, 3_000);
  },
);

scenario("the remaining peers rarely dial a member that has left", { peers: 6 }, (stage) => {
  const { sim } = stage;
  stage.pass(STABLE_AFTER_MS);
  sim.leave(sim.peer(3));
  stage.pass(15_000);
  const before = dialsOf(sim);
  stage.pass(30_000);
  stage.atMost("dials by all peers in 30 s", dialsOf(sim) - before, 3);
});

scenario(
  "the remaining peers keep dialling a failed member, at a bounded rate",
  { peers: 24 },
  (stage) => {
    const { sim } = stage;
    stage.pass(STABLE_AFTER_MS);
    sim.killHost(sim.peer(3));
    stage.pass(20_000);
    const before = dialsOf(sim);
    stage.pass(60_000);
    const dials = dialsOf(sim) - before;
    stage.atMost("dials by all peers in a minute", dials, 400);
    stage.check("the member is dialled", dials > 60);
  },
);

scenario(
  "peers whose tombstone table is full exchange no further updates while the cluster is idle",
  {
    peers: 12,
    // Peer 0 keeps all tombstones, and could keep resending those that the other peers have evicted.
    optionsOf: (index) => (index === 0 ? undefined : { limits: { maxDeadMembers: 2 } }),
    isChecked: false,
  },
  (stage) => {
    const { sim } = stage;
    stage.pass(STABLE_AFTER_MS);
    for (const index of [3, 5, 7]) {
      sim.killHost(sim.peer(index));
      stage.pass(14_000);
    }
    const rumors = (): number =>
      sim.running.reduce((total, { native }) => total + (native?.counters.rumorsNew ?? 0), 0);
    const before = rumors();
    stage.pass(30_000);
    stage.atMost("list changes while idle", rumors() - before, 0);
    for (const { peer } of sim.running.slice(1))
      stage.atMost("dead members", peer.stats().deadMembers, 2);
  },
);
