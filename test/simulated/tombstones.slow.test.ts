// How long dead members are remembered, and how often they are dialled.

import type { MemberRecord } from "../../src/membership/core/table/member-record.js";
import type { SimPeer, Simulator } from "../../src/simulator/index.js";
import { HEARD_MS, HOUR_MS, LINKED_MS, MINUTE_MS, SECOND_MS } from "./support/durations.js";
import { DAY_MINUTES, type ForgedLink, forged, GENERATION, nowhere } from "./support/forger.js";
import { alone, nth, type Scene } from "./support/scene.js";
import { CALM_MS, scenario } from "./support/stage.js";

const NOW_MINUTES = GENERATION / 60_000;
const SLOW = { pingPeriodMs: 100_000, deadRetentionMs: HOUR_MS };

scenario("drops the metadata of a crashed member", { peers: 3 }, (stage) => {
  const { sim } = stage;
  stage.pass(3 * SECOND_MS);
  const dead = sim.peer(1);
  dead.peer.updateInfo({ name: "one", metadata: { key: "value" } });
  stage.pass(3 * SECOND_MS);
  sim.crash(dead);
  stage.untilAgreed(SECOND_MS);
  for (const { native } of sim.running) {
    const held = native?.records().find(({ address }) => address === dead.address);
    stage.check("the metadata is dropped", held?.metadata.size === 0);
  }
});

function tell({ stage }: Scene, link: ForgedLink, record: MemberRecord): void {
  link.tells([record]);
  stage.pass(HEARD_MS);
}

/** Two neighbours of the subject among `count` members, after `afterMs`. */
function twoOf({ stage, subject, forger }: Scene, count: number, afterMs = LINKED_MS) {
  const links = forger.members(subject, count);
  stage.pass(afterMs);
  const watchers = subject.peer.watchersOf(subject.address);
  const near = links.filter(({ address }) => watchers.includes(address));
  return [nth(near, 0), nth(near, 1)] as const;
}

alone("does not spread an expired tombstone", (scene) => {
  const [reporter, other] = twoOf(scene, 2);
  tell(scene, reporter, forged(nowhere(9), { status: "left", expiresAt: NOW_MINUTES - 1 }));
  scene.stage.equal("rumors of the tombstone", other.heardOf(nowhere(9)).length, 0);
});

alone("passes on a tombstone again only for a much later expiry", (scene) => {
  const [reporter, other] = twoOf(scene, 2);
  for (const days of [1, 3, 2]) {
    const expiresAt = NOW_MINUTES + (days * DAY_MINUTES) / 4;
    tell(scene, reporter, forged(nowhere(9), { status: "left", expiresAt }));
  }
  const passedOn = other.heardOf(nowhere(9)).map(({ expiresAt }) => expiresAt - NOW_MINUTES);
  scene.stage.equal("expiries passed on, in minutes", passedOn, [360, 1_080]);
});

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
