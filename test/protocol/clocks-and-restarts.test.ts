// Wrong clocks, restarts, two processes at one address, and clusters that meet.

import { hoursOff } from "./support/clocks.js";
import { CALM_MS, scenario } from "./support/stage.js";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

scenario("lists a member that restarts with its clock set back", { peers: 6 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  const peer = sim.peer(4);
  sim.crash(peer);
  stage.pass(3_000);
  sim.jumpClock(peer, -30 * DAY_MS);
  sim.restart(peer, "back");
  stage.until(
    "all peers list the new name",
    () =>
      sim.running.every((other) => other.peer.members().get(peer.address)?.info.name === "back"),
    5_000,
  );
  stage.pass(CALM_MS);
  stage.untilAgreed(1_000);
});

scenario("lists a member that restarts with its clock days ahead", { peers: 6 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  const peer = sim.peer(4);
  sim.crash(peer);
  stage.pass(3_000);
  sim.jumpClock(peer, 30 * DAY_MS);
  sim.restart(peer, "back");
  stage.until("all peers list the member", () => sim.agrees && peer.listSize === 6, 10_000);
  sim.jumpClock(peer, -30 * DAY_MS);
  stage.pass(2_000);
  sim.restart(peer, "again");
  stage.until(
    "all peers list the newest name",
    () =>
      sim.running.every((other) => other.peer.members().get(peer.address)?.info.name === "again"),
    10_000,
  );
});

scenario(
  "two peers list each other after one restarts with its clock days ahead",
  { peers: 2 },
  (stage) => {
    const { sim } = stage;
    stage.pass(CALM_MS);
    const peer = sim.peer(1);
    sim.crash(peer);
    stage.pass(3_000);
    sim.jumpClock(peer, 30 * DAY_MS);
    sim.restart(peer, "back");
    stage.until("the two peers list each other", () => sim.agrees && peer.listSize === 2, 10_000);
  },
);

scenario(
  "lists the latest boot of a member that restarts several times in a row",
  { peers: 6 },
  (stage) => {
    const { sim } = stage;
    stage.pass(CALM_MS);
    const peer = sim.peer(4);
    for (const name of ["one", "two", "three"]) {
      sim.restart(peer, name);
      stage.until(
        `all peers list the name ${name}`,
        () =>
          sim.running.every((other) => other.peer.members().get(peer.address)?.info.name === name),
        2_000,
      );
    }
  },
);

scenario("agrees without a warning after a fast clock is corrected", { peers: 5 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  for (const byMs of [20 * HOUR_MS, -20 * HOUR_MS, -20 * HOUR_MS, 20 * HOUR_MS]) {
    sim.jumpClock(sim.peer(2), byMs);
    stage.pass(5_000);
    sim.restart(sim.peer(4));
    stage.untilAgreed(5_000);
  }
  stage.check(
    "no peer raises a warning",
    sim.running.every(({ peer }) => (peer.health().warnings ?? []).length === 0),
  );
});

scenario(
  "a data directory keeps the generation rising when the clock is set back",
  { peers: 6, options: { dataDir: "disk" } },
  (stage) => {
    const { sim } = stage;
    stage.pass(CALM_MS);
    const peer = sim.peer(4);
    const generation = peer.native?.own.generation ?? 0;
    sim.crash(peer);
    sim.jumpClock(peer, -30 * DAY_MS);
    sim.restart(peer, { name: "back", seeds: [] });
    stage.check(
      "the generation is above the previous boot's",
      (peer.native?.own.generation ?? 0) > generation,
    );
    stage.until("the member is back", () => sim.agrees && peer.listSize === 6, 10_000);
  },
);

scenario(
  "a cluster with data directories forms again without seeds",
  { peers: 6, options: { dataDir: "disk" } },
  (stage) => {
    const { sim } = stage;
    stage.pass(CALM_MS);
    for (const peer of sim.peers) sim.crash(peer);
    stage.pass(60_000);
    for (const peer of sim.peers) sim.restart(peer, { seeds: [] });
    stage.until("the cluster forms again", () => sim.agrees && sim.peer(0).listSize === 6, 15_000);
    stage.pass(20_000);
    const before = sim.peer(0).host.counters.dials;
    stage.pass(30_000);
    stage.atMost("dials by one peer in 30 s", sim.peer(0).host.counters.dials - before, 3);
  },
);

scenario(
  "of two processes with one address, the reachable one keeps it",
  {
    peers: 5,
    start: "seeded",
    optionsOf: (index) => (index === 4 ? { advertiseAddress: "10.0.0.4:7946" } : undefined),
  },
  (stage) => {
    const { sim } = stage;
    stage.pass(10_000);
    const twin = sim.peer(4);
    stage.check("the unreachable process yields", twin.hasYielded);
    stage.atMost("members listed by the yielded process", twin.listSize, 1);
    stage.atMost("links of the yielded process", twin.peer.links().length, 0);
    stage.check("the reachable process keeps the address", sim.peer(3).listSize === 4);
    stage.untilAgreed(1_000);
    sim.crash(sim.peer(3));
    stage.pass(400_000);
    stage.check(
      "the yielded process checks its address again",
      !twin.hasYielded || twin.host.counters.dials > 4,
    );
  },
);

scenario("agrees although one clock is most of a day ahead", { peers: 8 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  sim.jumpClock(sim.peer(7), 14 * HOUR_MS);
  for (const index of [4, 5, 6]) sim.restart(sim.peer(index));
  stage.pass(3_000);
  stage.untilAgreed(1_000);
});

scenario(
  "three newcomers with fast clocks do not shift the time of a correct peer",
  { peers: 4, start: "stopped", seedsOf: (index) => (index === 3 ? [] : [3]) },
  (stage) => {
    const { sim } = stage;
    const right = sim.peer(3);
    sim.restart(right);
    for (const peer of sim.peers.slice(0, 3)) {
      sim.jumpClock(peer, 20 * HOUR_MS);
      sim.restart(peer);
    }
    stage.pass(5_000);
    stage.atMost("clock error of the correct peer, in hours", hoursOff(right), 1);
  },
);

scenario("a peer whose clock is set back follows the time of the others", { peers: 5 }, (stage) => {
  const { sim } = stage;
  stage.pass(CALM_MS);
  sim.jumpClock(sim.peer(2), -20 * HOUR_MS);
  stage.pass(20_000);
  stage.check("the peer follows the time of the others", hoursOff(sim.peer(2)) > 19);
});

scenario(
  "two clusters merge through a seed, and not through a reused address",
  {
    peers: 12,
    start: "seeded",
    seedsOf: (index) => (index % 6 === 0 ? [] : [index < 6 ? 0 : 6]),
    options: { dataDir: "disk" },
    isChecked: false,
  },
  (stage) => {
    const { sim } = stage;
    stage.pass(CALM_MS);
    const moved = sim.peer(2);
    sim.killHost(moved);
    stage.pass(14_000);
    // A peer of the other cluster starts at this address, which the first cluster still dials.
    sim.restart(moved, { seeds: [sim.peer(6).address], disk: "lost" });
    stage.pass(10_000);
    stage.check("the first cluster is unchanged", sim.peer(0).listSize === 5);
    stage.check("the second cluster gains a member", sim.peer(6).listSize === 7);
    const [one, other] = [sim.peer(0), sim.peer(6)].map(({ native }) => native?.clusterIds[0] ?? 0);
    // A peer that knows only the larger id is down during the merge.
    const late = sim.peer((one ?? 0) < (other ?? 0) ? 9 : 4);
    sim.crash(late);
    stage.pass(3_000);
    const met = (): number =>
      sim.running.reduce((sum, { native }) => sum + (native?.counters.otherClustersMet ?? 0), 0);
    const before = met();
    void sim
      .peer(1)
      .peer.addSeed(sim.peer(7).address)
      .catch(() => {});
    stage.until(
      "the clusters merge through a seed",
      () => sim.agrees && moved.listSize === 11,
      2_000,
    );
    stage.pass(5_000);
    stage.atMost("links refused during the merge", met() - before, 0);
    const ids = new Set(sim.running.map(({ native }) => native?.clusterIds[0]));
    stage.check(
      "all peers keep the smaller cluster id",
      ids.size === 1 && ids.has(Math.min(one ?? 0, other ?? 0)),
    );
    sim.restart(late, { seeds: [] });
    stage.until(
      "the member that missed the merge rejoins",
      () => sim.agrees && late.listSize === 12,
      10_000,
    );
  },
);
