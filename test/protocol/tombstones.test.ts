// How long failed and departed members are remembered. Long periods let hours pass quickly.

import type { SimPeer } from "../../src/simulator/world/sim-peer.js";
import type { Simulator } from "../../src/simulator/world/simulator.js";
import { CALM_MS, scenario } from "./support/stage.js";
import { changesIn } from "./support/tally.js";

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const SLOW = { pingPeriodMs: 100_000, deadRetentionMs: HOUR_MS };

/** The number of running peers that hold a record of this member. */
function holders({ running }: Simulator, { address }: SimPeer): number {
  return running.filter((peer) =>
    peer.native?.records().some((record) => record.address === address),
  ).length;
}

function dialsOf({ running }: Simulator): number {
  return running.reduce((sum, { host }) => sum + host.counters.dials, 0);
}

scenario("forgets failed and departed members in time", { peers: 6, options: SLOW }, (stage) => {
  const { sim } = stage;
  stage.pass(5 * MINUTE_MS);
  const [failed, left] = [sim.peer(4), sim.peer(5)];
  sim.crash(failed);
  stage.pass(5 * MINUTE_MS);
  sim.leave(left);
  stage.pass(40 * MINUTE_MS);
  stage.check("both tombstones are kept", holders(sim, failed) + holders(sim, left) === 8);
  stage.pass(50 * MINUTE_MS);
  stage.check("both tombstones are forgotten", holders(sim, failed) + holders(sim, left) === 0);
  stage.check("all peers agree", sim.agrees);
});

scenario(
  "differing clocks do not bring back a forgotten tombstone",
  { peers: 6, start: "stopped", options: { ...SLOW, pingPeriodMs: 20_000 } },
  (stage) => {
    const { sim } = stage;
    sim.jumpClock(sim.peer(1), 5 * MINUTE_MS);
    sim.jumpClock(sim.peer(2), -5 * MINUTE_MS);
    for (const peer of sim.peers) sim.restart(peer);
    stage.pass(5 * MINUTE_MS);
    sim.crash(sim.peer(5));
    stage.pass(20 * MINUTE_MS);
    const learnt = changesIn(sim, (_, { before }) => before === undefined);
    stage.pass(70 * MINUTE_MS);
    stage.atMost("times that the tombstone is relearnt", learnt.count, 0);
    stage.check("the member is forgotten", holders(sim, sim.peer(5)) === 0);
  },
);

scenario(
  "a peer that was deaf does not revive a forgotten member",
  { peers: 6, start: "seeded", options: SLOW },
  (stage) => {
    const { sim } = stage;
    stage.pass(5 * MINUTE_MS);
    const [dead, lone] = [sim.peer(4), sim.peer(5)];
    sim.pause(lone);
    sim.killHost(dead);
    stage.pass(3 * HOUR_MS);
    const revived = changesIn(sim, (observer, { address, isListed }) => {
      return observer !== lone && address === dead.address && isListed;
    });
    sim.resume(lone);
    stage.pass(10 * MINUTE_MS);
    stage.atMost("revivals of the dead member", revived.count, 0);
    stage.check("all peers agree", sim.agrees);
  },
);

scenario(
  "a peer that slept past the tombstones drops its old list",
  { peers: 6, start: "seeded", options: SLOW },
  (stage) => {
    const { sim } = stage;
    stage.pass(5 * MINUTE_MS);
    const [dead, lone] = [sim.peer(4), sim.peer(5)];
    sim.sleep(lone);
    sim.killHost(dead);
    stage.pass(14 * HOUR_MS);
    const forgotten = changesIn(sim, (observer, { after }) => {
      return observer === lone && after === undefined;
    });
    sim.wake(lone);
    stage.pass(30 * MINUTE_MS);
    stage.check("the peer has dropped its old list", forgotten.count > 0);
    const peerTimeMs = lone.native?.wallMs(lone.host.monotonicMs()) ?? 0;
    stage.atMost("clock error in ms", Math.abs(peerTimeMs - lone.wallMs), MINUTE_MS);
    stage.check("all peers agree", sim.agrees && lone.listSize === 5);
  },
);

scenario(
  "three peers reunite after they have forgotten each other",
  { peers: 3, options: SLOW, isChecked: false },
  (stage) => {
    const { sim } = stage;
    stage.pass(5 * MINUTE_MS);
    const [one, other, third] = sim.peers;
    if (one === undefined || other === undefined || third === undefined) return;
    sim.partition([one], [other, third]);
    sim.partition([other], [third]);
    stage.pass(4 * HOUR_MS);
    sim.heal();
    stage.until("the three peers reunite", () => sim.agrees && one.listSize === 3, HOUR_MS);
  },
);

scenario("a clock that jumps a day ahead changes no list", { peers: 6, options: SLOW }, (stage) => {
  const { sim } = stage;
  stage.pass(5 * MINUTE_MS);
  const changes = changesIn(sim);
  sim.jumpClock(sim.peer(5), 20 * HOUR_MS);
  stage.pass(HOUR_MS);
  stage.atMost("list changes", changes.count, 0);
});

scenario(
  "a forgotten member is hidden and rarely dialled, and can return",
  { peers: 12 },
  (stage) => {
    const { sim } = stage;
    stage.pass(CALM_MS);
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

scenario("a member that left is rarely dialled", { peers: 6 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  sim.leave(sim.peer(3));
  stage.pass(15_000);
  const before = dialsOf(sim);
  stage.pass(30_000);
  stage.atMost("dials by all peers in 30 s", dialsOf(sim) - before, 3);
});

scenario("a failed member is dialled at a bounded rate", { peers: 24 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  sim.killHost(sim.peer(3));
  stage.pass(20_000);
  const before = dialsOf(sim);
  stage.pass(60_000);
  const dials = dialsOf(sim) - before;
  stage.atMost("dials by all peers in a minute", dials, 400);
  stage.check("the member is dialled", dials > 60);
});

scenario(
  "a full table of tombstones causes no churn",
  {
    peers: 12,
    // One peer keeps all tombstones, and could resend them to the others for ever.
    optionsOf: (index) => (index === 0 ? undefined : { limits: { maxDeadMembers: 2 } }),
    isChecked: false,
  },
  (stage) => {
    const { sim } = stage;
    stage.pass(CALM_MS);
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
