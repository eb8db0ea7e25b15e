// A peer that leaves, has a wrong clock, or was isolated for long.

import type { SimPeer } from "../../src/simulator/world/sim-peer.js";
import { hoursOff } from "./support/clocks.js";
import { Forger, forged, GENERATION, nowhere } from "./support/forger.js";
import { alone, effectsOf, lists, nth } from "./support/scene.js";
import { scenario } from "./support/stage.js";

const HEARD_MS = 20;
const LINKED_MS = 200;
const SECOND_MS = 1_000;
const HOUR_MS = 3_600_000;

/** The number of links that a peer has opened, most of them to addresses without a peer. */
function dials({ native }: SimPeer): number {
  return native?.counters.linksOpened ?? 0;
}

/** The number of members that a peer's next boot would dial. */
function kept({ native, host }: SimPeer): number {
  return [...(native?.keptMembers(host.monotonicMs()) ?? [])].length;
}

alone("a leaving peer tells every member that it has a link to", ({ stage, subject, forger }) => {
  const links = forger.members(subject, 24);
  stage.pass(3 * SECOND_MS);
  stage.sim.leave(subject);
  stage.pass(HEARD_MS);
  const hears = (link: (typeof links)[0]) =>
    link.heardOf(subject.address).some(({ status }) => status === "left");
  stage.check("every linked member is told of the leave", links.every(hears));
});

alone(
  "a leaving peer waits for an acknowledgement unless that member leaves too",
  ({ stage, subject, forger }) => {
    const links = forger.members(subject, 2);
    const [leaver, listener] = [nth(links, 0), nth(links, 1)];
    stage.pass(3 * SECOND_MS);
    leaver.answers = false;
    stage.sim.leave(subject);
    stage.pass(HEARD_MS);
    stage.check("the leaver waits for the missing acknowledgement", subject.isRunning);
    leaver.tells([forged(leaver.address, { status: "left" })], { first: true });
    stage.until("the leave ends once that member leaves too", () => !subject.isRunning, LINKED_MS);
    stage.pass(HEARD_MS);
    const said = listener.heardOf(leaver.address).at(-1)?.status;
    stage.check("the remaining member is told of both leaves", said === "left");
  },
);

alone(
  "a leaving peer tells the last member even without a link to it",
  ({ stage, subject, forger }) => {
    const leaver = nth(forger.members(subject, 1), 0);
    stage.pass(6 * SECOND_MS);
    leaver.answers = false;
    // A member that has just started gets a second to open its own links.
    const { address } = forger.peer;
    const generation = GENERATION + 6 * SECOND_MS;
    const stays = forger.links(subject, address, { generation });
    stays.tells([forged(address, { generation })], { first: true });
    stage.pass(HEARD_MS);
    stays.sends({ type: "goodbye", reason: "no longer needed" });
    stage.pass(HEARD_MS);
    const before = forger.accepted.length;
    stage.sim.leave(subject);
    stage.pass(1);
    leaver.tells([forged(leaver.address, { status: "left" })], { first: true });
    stage.pass(LINKED_MS);
    const late = forger.accepted.slice(before);
    const statusesOf = (of: string) =>
      late.flatMap((link) => link.heardOf(of).map(({ status }) => status));
    stage.check(
      "the last member is told of this leave",
      statusesOf(subject.address).includes("left"),
    );
    stage.check(
      "the last member is told of the other leave",
      statusesOf(leaver.address).includes("left"),
    );
  },
);

alone(
  "one other clock corrects a wrong stored time",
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
    // Three members on one host, which also use the wrong time, have one vote.
    for (const port of [1, 2, 3]) {
      forger.links(subject, `10.7.7.7:${port}`, { clock: clock + 20 * HOUR_MS });
    }
    stage.pass(LINKED_MS);
    forger.links(subject, nowhere(1), { clock });
    stage.pass(LINKED_MS);
    stage.atMost("clock error in hours", hoursOff(subject), 1);
  },
  {},
  { dataDir: "disk" },
);

alone(
  "the next generation is newer than one that rose above a fast clock",
  ({ stage, subject }) => {
    const { native } = subject;
    if (native === undefined) return;
    const own = { ...native.own, generation: native.own.generation + 20 * HOUR_MS };
    Object.defineProperty(native, "own", { get: () => own });
    stage.sim.crash(subject);
    stage.sim.restart(subject);
    stage.check(
      "the next generation is newer",
      (subject.native?.own.generation ?? 0) > own.generation,
    );
    stage.atMost("clock error in hours", hoursOff(subject), 1);
  },
  {},
  { dataDir: "disk" },
);

alone("a seed that echoes frames does not count as answered", ({ stage, subject, forger }) => {
  forger.isEcho = true;
  const answered = effectsOf(subject, "seed-answered");
  const failed = effectsOf(subject, "seed-failed");
  subject.peer.addSeed(forger.peer.address).catch(() => {});
  stage.until(
    "the dial of the seed ends",
    () => answered.length + failed.length > 0,
    10 * SECOND_MS,
  );
  stage.check("the seed does not count as answered", answered.length === 0);
});

alone("dials inbound peers before it adopts their time", ({ stage, subject, forger }) => {
  const clock = GENERATION + 20 * HOUR_MS;
  for (const address of [forger.peer.address, nowhere(1), nowhere(2)]) {
    forger.links(subject, address, { clock }).tells([forged(address)], { first: true });
  }
  stage.pass(3 * SECOND_MS);
  stage.check("the time of inbound peers is not adopted", hoursOff(subject) < 1);
  stage.check("the inbound peers are dialled", forger.accepted.length > 0);
});

alone("catches up with the time after its machine has slept", ({ stage, subject }) => {
  const { sim } = stage;
  sim.sleep(subject);
  stage.pass(14 * HOUR_MS);
  sim.wake(subject);
  stage.pass(3 * SECOND_MS);
  stage.atMost("clock lag in hours", hoursOff(subject), 1);
});

alone("withholds its list after a sleep that may have outlasted the tombstones", (scene) => {
  const { stage, subject, forger } = scene;
  const asker = nth(forger.members(subject, 3), 0);
  stage.pass(3 * SECOND_MS);
  const answer = (seq: number) => {
    asker.sends({ type: "probe", seq, fingerprint: { count: 3, lanes: [1, 2, 3, 4] } });
    stage.pass(HEARD_MS);
    return asker.got("probe-answer").find((each) => each.seq === seq)?.comparison.type;
  };
  stage.check("the peer compares its list", answer(1) === "different");
  stage.sim.jumpClock(subject, 30 * HOUR_MS);
  stage.check("the peer withholds its list while it may have slept", answer(2) === "busy");
  stage.pass(5 * SECOND_MS);
  stage.check("the peer compares its list again", answer(3) === "different");
});

alone("keeps its time when its clock is set back", ({ stage, subject, forger }) => {
  forger.members(subject, 2);
  stage.pass(3 * SECOND_MS);
  stage.sim.jumpClock(subject, -20 * HOUR_MS);
  stage.pass(3 * SECOND_MS);
  stage.check("the peer keeps its earlier time", hoursOff(subject) > 19);
});

alone(
  "merged clusters keep the smallest id and a bounded number of ids",
  ({ stage, subject, forger }) => {
    const many = Array.from({ length: 256 }, (_, index) => 500 + index);
    const hello = { process: 7, isMerging: true };
    forger.links(subject, nowhere(1), { ...hello, clusterIds: many });
    stage.pass(HEARD_MS);
    forger.links(subject, nowhere(2), { ...hello, clusterIds: [3] });
    stage.pass(HEARD_MS);
    const ids = subject.native?.clusterIds ?? [];
    stage.check("the smallest id of both clusters comes first", ids[0] === 3);
    stage.atMost("ids", ids.length, 256);
  },
);

alone(
  "warns of a caller without a cluster only if it stays without one",
  ({ stage, subject, forger }) => {
    forger.links(subject, nowhere(1), { process: 7, isMerging: true, clusterIds: [500] });
    stage.pass(HEARD_MS);
    const warnings = () => subject.peer.health().warnings?.length ?? 0;
    forger.links(subject, nowhere(2), { process: 8 });
    stage.pass(HEARD_MS);
    stage.atMost("warnings at first", warnings(), 0);
    stage.pass(11 * SECOND_MS);
    forger.links(subject, nowhere(2), { process: 8 });
    stage.pass(HEARD_MS);
    stage.check("a warning is raised once the problem persists", warnings() === 1);
  },
);

alone(
  "drops its list after a long isolation, and looks for a few former members",
  ({ stage, subject, forger }) => {
    const links = forger.members(subject, 20);
    stage.pass(SECOND_MS);
    for (const link of links) link.sends({ type: "goodbye", reason: "no longer needed" });
    stage.pass(200 * SECOND_MS);
    const reporter = nth(forger.members(subject, 1, 100), 0);
    stage.pass(HEARD_MS);
    stage.check(
      "the peer has dropped its list",
      !lists(subject, nowhere(3)) && subject.listSize === 2,
    );
    stage.atMost("former members kept", kept(subject) - 1, 5);
    stage.check("the peer keeps some former members", kept(subject) === 6);
    const before = dials(subject);
    stage.pass(4 * SECOND_MS);
    stage.atMost("dials of former members in 4 s", dials(subject) - before, 3);
    const former = links.map(({ address }) => forged(address, { status: "left" }));
    reporter.tells(former);
    stage.pass(HEARD_MS);
    stage.atMost("former members once all are known again", kept(subject) - 1, 0);
  },
  { maxFormerMembers: 5 },
  { deadRetentionMs: 180_000 },
);

alone(
  "stops dialling former members when their time is over",
  ({ stage, subject, forger }) => {
    const links = forger.members(subject, 5);
    stage.pass(SECOND_MS);
    for (const link of links) link.sends({ type: "goodbye", reason: "no longer needed" });
    stage.pass(200 * SECOND_MS);
    forger.members(subject, 1, 100);
    stage.pass(60 * SECOND_MS);
    const before = dials(subject);
    stage.pass(30 * SECOND_MS);
    stage.check("the former members are dialled", dials(subject) > before);
    stage.pass(100 * SECOND_MS);
    const after = dials(subject);
    stage.pass(60 * SECOND_MS);
    stage.atMost("dials once their time is over", dials(subject) - after, 0);
  },
  {},
  { deadRetentionMs: 180_000 },
);

alone(
  "a newcomer links at once to a member that it hears of",
  ({ stage, subject, forger }) => {
    const reporter = nth(forger.members(subject, 1), 0);
    stage.pass(HEARD_MS);
    reporter.tells([forged(forger.peer.address)]);
    stage.until("the newcomer opens a link at once", () => forger.accepted.length > 0, 1_200);
  },
  {},
  { pingPeriodMs: 60_000 },
);

scenario(
  "of two members without a link, the larger address waits before it dials",
  {
    peers: 2,
    start: "seeded",
    seedsOf: () => [],
    // An exchange would open the link as well.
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
  "tries the next neighbours at once when most are dead",
  ({ stage, subject, forger }) => {
    const links = forger.members(subject, 30);
    stage.pass(6 * SECOND_MS);
    for (const link of links.slice(1)) link.sends({ type: "goodbye", reason: "it ends" });
    const opened = effectsOf(subject, "open-link");
    for (let step = 0; step < 75; step += 1) {
      const last = opened.at(-1)?.address;
      if (last !== undefined) nth(links, 0).tells([forged(last, { status: "failed" })]);
      stage.pass(40);
    }
    stage.check("the next neighbours are dialled at once", opened.length > 20);
  },
  {},
  { pingPeriodMs: 60_000 },
);

alone("bounds the dials after a member fails", ({ stage, subject, forger }) => {
  const links = forger.members(subject, 60);
  stage.pass(SECOND_MS);
  nth(links, 0).tells([forged(nowhere(99), { status: "failed" })]);
  const before = dials(subject);
  for (let round = 0; round < 10; round += 1) {
    stage.pass(30 * SECOND_MS);
    // A link that stays silent for long would be closed.
    for (const link of links) link.tells([]);
  }
  stage.atMost("dials after the failure", dials(subject) - before, 34);
});

scenario(
  "recovers from a stored generation that the others reject",
  { peers: 3, options: { dataDir: "disk" } },
  (stage) => {
    const { sim } = stage;
    stage.pass(6 * SECOND_MS);
    const peer = sim.peer(1);
    const { native } = peer;
    if (native === undefined) return;
    const own = { ...native.own, generation: native.own.generation + 30 * 24 * HOUR_MS };
    Object.defineProperty(native, "own", { get: () => own });
    sim.crash(peer);
    stage.pass(SECOND_MS);
    sim.restart(peer);
    stage.until(
      "all peers list the member again",
      () => sim.agrees && peer.listSize === 3,
      5 * SECOND_MS,
    );
  },
);

scenario("dials a long-dead member at a bounded rate", { peers: 3 }, (stage) => {
  const { sim } = stage;
  stage.pass(6 * SECOND_MS);
  sim.crash(sim.peer(1));
  stage.pass(20 * SECOND_MS);
  const all = () => sim.running.reduce((sum, peer) => sum + dials(peer), 0);
  const before = all();
  stage.pass(60 * SECOND_MS);
  stage.atMost("dials in a minute", all() - before, 38);
  stage.check("the member is dialled", all() - before > 10);
});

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
