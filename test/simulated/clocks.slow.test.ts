// Tests which time a peer uses when its own clock, its stored time and the other members' clocks disagree.

import { DAY_MS, HOUR_MS, LINKED_MS, SECOND_MS } from "./support/durations.js";
import { GENERATION, unusedAddressOf } from "./support/forger.js";
import { alone, hoursOff } from "./support/scene.js";
import { STABLE_AFTER_MS, scenario } from "./support/stage.js";

scenario(
  "a member is listed after it restarts with its clock 30 days ahead, and also after it restarts again with the clock corrected",
  { peers: 6 },
  (stage) => {
    const { sim } = stage;
    stage.pass(STABLE_AFTER_MS);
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
  },
);

scenario(
  "members agree on the member list and raise no warning when one member's clock jumps 20 hours forward and back",
  { peers: 5 },
  (stage) => {
    const { sim } = stage;
    stage.pass(STABLE_AFTER_MS);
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
  },
);

alone(
  "a restarted peer adopts another member's correct time when the time saved in its data directory is wrong",
  ({ stage, subject, forger }) => {
    const { sim } = stage;
    sim.jumpClock(subject, 20 * HOUR_MS);
    sim.restart(subject);
    stage.pass(SECOND_MS);
    sim.crash(subject);
    sim.jumpClock(subject, -20 * HOUR_MS);
    sim.restart(subject);
    stage.check("the peer uses its stored time", hoursOff(subject) > 19);
    const clock = GENERATION + Math.floor(sim.nowMs);
    // These three members share the wrong time, but they are on one host, so they count as one vote when the peer
    // estimates the cluster's time.
    for (const port of [1, 2, 3]) {
      forger.links(subject, `10.7.7.7:${port}`, { clock: clock + 20 * HOUR_MS });
    }
    stage.pass(LINKED_MS);
    forger.links(subject, unusedAddressOf(1), { clock });
    stage.pass(LINKED_MS);
    stage.atMost("clock error in hours", hoursOff(subject), 1);
  },
  {},
  { dataDir: "disk" },
);

alone("a peer's time catches up after its machine has slept for 14 hours", ({ stage, subject }) => {
  const { sim } = stage;
  sim.sleep(subject);
  stage.pass(14 * HOUR_MS);
  sim.wake(subject);
  stage.pass(3 * SECOND_MS);
  stage.atMost("clock lag in hours", hoursOff(subject), 1);
});
