// One peer that leaves, whose clock is wrong, or that heard nobody for long: all others are made by hand.

import type { SimPeer } from "../../../src/simulator/sim-peer.js";
import { Forger, forged, GENERATION, nowhere } from "./forger.js";
import { alone, effectsOf, lists, nth } from "./scene.js";
import { type Experiment, experiment } from "./stage.js";

const HEARD_MS = 20;
const LINKED_MS = 200;
const SECOND_MS = 1_000;
const HOUR_MS = 3_600_000;

/** How far the time that a peer goes by is from that of its machine. */
function hoursOff(peer: SimPeer): number {
  const deadByMs = peer.native?.wallMs(peer.host.monotonicMs()) ?? Number.NaN;
  return Math.abs(deadByMs - peer.wallMs) / HOUR_MS;
}

/** The links that it has opened: most lead nowhere. */
function dials({ native }: SimPeer): number {
  return native?.counters.linksOpened ?? 0;
}

/** Whom the next boot of a peer would look for. */
function kept({ native, host }: SimPeer): number {
  return [...(native?.keptMembers(host.monotonicMs()) ?? [])].length;
}

export const APART: readonly Experiment[] = [
  alone("one of many leaves", ({ stage, subject, forger }) => {
    const links = forger.members(subject, 24);
    stage.pass(3 * SECOND_MS);
    stage.sim.leave(subject);
    stage.pass(HEARD_MS);
    const hears = (link: (typeof links)[0]) =>
      link.heardOf(subject.address).some(({ status }) => status === "left");
    stage.expect("all to whom it has links hear so", links.every(hears));
  }),
  alone("two leave at once", ({ stage, subject, forger }) => {
    const links = forger.members(subject, 2);
    const [leaver, listener] = [nth(links, 0), nth(links, 1)];
    stage.pass(3 * SECOND_MS);
    leaver.answers = false;
    stage.sim.leave(subject);
    stage.pass(HEARD_MS);
    stage.expect("who has not answered is waited for", subject.isRunning);
    leaver.tells([forged(leaver.address, { status: "left" })], { first: true });
    stage.until("unless it leaves too", () => !subject.isRunning, LINKED_MS);
    stage.pass(HEARD_MS);
    const said = listener.heardOf(leaver.address).at(-1)?.status;
    stage.expect("who stays hears that both left", said === "left");
  }),
  alone("all leave but one to whom there is no link", ({ stage, subject, forger }) => {
    const leaver = nth(forger.members(subject, 1), 0);
    stage.pass(6 * SECOND_MS);
    leaver.answers = false;
    // One that has just begun is given a second to link to others itself.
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
    stage.expect("that one is told", statusesOf(subject.address).includes("left"));
    stage.expect("of the other, too", statusesOf(leaver.address).includes("left"));
  }),
  alone(
    "a kept time that was wrong, and one other clock",
    ({ stage, subject, forger }) => {
      const { sim } = stage;
      sim.jumpClock(subject, 20 * HOUR_MS);
      sim.restart(subject);
      stage.pass(SECOND_MS);
      sim.crash(subject);
      sim.jumpClock(subject, -20 * HOUR_MS);
      sim.restart(subject);
      stage.expect("it goes by the time that it kept", hoursOff(subject) > 19);
      const clock = GENERATION + Math.floor(sim.nowMs);
      // Three at one host, which go by that time too, have one voice.
      for (const port of [1, 2, 3]) {
        forger.links(subject, `10.7.7.7:${port}`, { clock: clock + 20 * HOUR_MS });
      }
      stage.pass(LINKED_MS);
      forger.links(subject, nowhere(1), { clock });
      stage.pass(LINKED_MS);
      stage.atMost("hours that it is wrong", hoursOff(subject), 1);
    },
    {},
    { dataDir: "disk" },
  ),
  alone(
    "an earlier boot rose above a generation from ahead",
    ({ stage, subject }) => {
      const { native } = subject;
      if (native === undefined) return;
      const own = { ...native.own, generation: native.own.generation + 20 * HOUR_MS };
      Object.defineProperty(native, "own", { get: () => own });
      stage.sim.crash(subject);
      stage.sim.restart(subject);
      stage.expect("the next one is newer", (subject.native?.own.generation ?? 0) > own.generation);
      stage.atMost("hours that it takes that for later", hoursOff(subject), 1);
    },
    {},
    { dataDir: "disk" },
  ),
  alone("a seed sends back what it is sent", ({ stage, subject, forger }) => {
    forger.isEcho = true;
    const answered = effectsOf(subject, "seed-answered");
    const failed = effectsOf(subject, "seed-failed");
    subject.peer.addSeed(forger.peer.address).catch(() => {});
    stage.until("it is tried", () => answered.length + failed.length > 0, 10 * SECOND_MS);
    stage.expect("it is not said to have answered", answered.length === 0);
  }),
  alone("those that dialled a peer go by another time", ({ stage, subject, forger }) => {
    const clock = GENERATION + 20 * HOUR_MS;
    for (const address of [forger.peer.address, nowhere(1), nowhere(2)]) {
      forger.links(subject, address, { clock }).tells([forged(address)], { first: true });
    }
    stage.pass(3 * SECOND_MS);
    stage.expect("it is not believed", hoursOff(subject) < 1);
    stage.expect("they are dialled", forger.accepted.length > 0);
  }),
  alone("a machine sleeps for most of a day", ({ stage, subject }) => {
    const { sim } = stage;
    sim.sleep(subject);
    stage.pass(14 * HOUR_MS);
    sim.wake(subject);
    stage.pass(3 * SECOND_MS);
    stage.atMost("hours that it is behind", hoursOff(subject), 1);
  }),
  alone("a machine may have slept for longer than the dead are remembered", (scene) => {
    const { stage, subject, forger } = scene;
    const asker = nth(forger.members(subject, 3), 0);
    stage.pass(3 * SECOND_MS);
    const answer = (seq: number) => {
      asker.sends({ type: "probe", seq, fingerprint: { count: 3, lanes: [1, 2, 3, 4] } });
      stage.pass(HEARD_MS);
      return asker.got("probe-answer").find((each) => each.seq === seq)?.comparison.type;
    };
    stage.expect("it tells what it knows", answer(1) === "different");
    stage.sim.jumpClock(subject, 30 * HOUR_MS);
    stage.expect("it tells nothing until that is settled", answer(2) === "busy");
    stage.pass(5 * SECOND_MS);
    stage.expect("and then it does", answer(3) === "different");
  }),
  alone("the clock of one that knows others is set back", ({ stage, subject, forger }) => {
    forger.members(subject, 2);
    stage.pass(3 * SECOND_MS);
    stage.sim.jumpClock(subject, -20 * HOUR_MS);
    stage.pass(3 * SECOND_MS);
    stage.expect("it goes by the time as it was", hoursOff(subject) > 19);
  }),
  alone("a cluster of too many ids meets another", ({ stage, subject, forger }) => {
    const many = Array.from({ length: 256 }, (_, index) => 500 + index);
    const hello = { process: 7, isMerging: true };
    forger.links(subject, nowhere(1), { ...hello, clusterIds: many });
    stage.pass(HEARD_MS);
    forger.links(subject, nowhere(2), { ...hello, clusterIds: [3] });
    stage.pass(HEARD_MS);
    const ids = subject.native?.clusterIds ?? [];
    stage.expect("the smallest is that of both", ids[0] === 3);
    stage.atMost("ids", ids.length, 256);
  }),
  alone("one without a cluster dials a peer that has one", ({ stage, subject, forger }) => {
    forger.links(subject, nowhere(1), { process: 7, isMerging: true, clusterIds: [500] });
    stage.pass(HEARD_MS);
    const warnings = () => subject.peer.health().warnings?.length ?? 0;
    forger.links(subject, nowhere(2), { process: 8 });
    stage.pass(HEARD_MS);
    stage.atMost("warnings at first", warnings(), 0);
    stage.pass(11 * SECOND_MS);
    forger.links(subject, nowhere(2), { process: 8 });
    stage.pass(HEARD_MS);
    stage.expect("it is told of once it has not settled", warnings() === 1);
  }),
  alone(
    "one that listed 20 heard nobody for longer than the dead are remembered",
    ({ stage, subject, forger }) => {
      const links = forger.members(subject, 20);
      stage.pass(SECOND_MS);
      for (const link of links) link.sends({ type: "goodbye", reason: "no longer needed" });
      stage.pass(200 * SECOND_MS);
      const reporter = nth(forger.members(subject, 1, 100), 0);
      stage.pass(HEARD_MS);
      stage.expect("it gave up its list", !lists(subject, nowhere(3)) && subject.listSize === 2);
      stage.atMost("former members that it looks for", kept(subject) - 1, 5);
      stage.expect("it looks for some", kept(subject) === 6);
      const before = dials(subject);
      stage.pass(4 * SECOND_MS);
      stage.atMost("dials of them in four seconds", dials(subject) - before, 3);
      const former = links.map(({ address }) => forged(address, { status: "left" }));
      reporter.tells(former);
      stage.pass(HEARD_MS);
      stage.atMost("former members once all are known again", kept(subject) - 1, 0);
    },
    { maxFormerMembers: 5 },
    { deadRetentionMs: 180_000 },
  ),
  alone(
    "former members are looked for until their time is over",
    ({ stage, subject, forger }) => {
      const links = forger.members(subject, 5);
      stage.pass(SECOND_MS);
      for (const link of links) link.sends({ type: "goodbye", reason: "no longer needed" });
      stage.pass(200 * SECOND_MS);
      forger.members(subject, 1, 100);
      stage.pass(60 * SECOND_MS);
      const before = dials(subject);
      stage.pass(30 * SECOND_MS);
      stage.expect("they are dialled", dials(subject) > before);
      stage.pass(100 * SECOND_MS);
      const after = dials(subject);
      stage.pass(60 * SECOND_MS);
      stage.atMost("dials once their time is over", dials(subject) - after, 0);
    },
    {},
    { deadRetentionMs: 180_000 },
  ),
  alone(
    "a newcomer hears of a member",
    ({ stage, subject, forger }) => {
      const reporter = nth(forger.members(subject, 1), 0);
      stage.pass(HEARD_MS);
      reporter.tells([forged(forger.peer.address)]);
      stage.until("it links to it at once", () => forger.accepted.length > 0, 1_200);
    },
    {},
    { pingPeriodMs: 60_000 },
  ),
  experiment(
    "two that know each other for long have no link",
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
      stage.until("it does in the end", () => forger.accepted.length > 0, 1_500);
    },
  ),
  alone(
    "most neighbours turn out to be dead",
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
      stage.expect("the next ones are tried at once", opened.length > 20);
    },
    {},
    { pingPeriodMs: 60_000 },
  ),
  alone("one of 60 has failed", ({ stage, subject, forger }) => {
    const links = forger.members(subject, 60);
    stage.pass(SECOND_MS);
    nth(links, 0).tells([forged(nowhere(99), { status: "failed" })]);
    const before = dials(subject);
    for (let round = 0; round < 10; round += 1) {
      stage.pass(30 * SECOND_MS);
      // A link that says nothing for long is closed.
      for (const link of links) link.tells([]);
    }
    stage.atMost("dials of one of the others", dials(subject) - before, 34);
  }),
  experiment(
    "the disk of one of 3 holds a generation that nobody believes",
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
      stage.until("all list it again", () => sim.agrees && peer.listSize === 3, 5 * SECOND_MS);
    },
  ),
  experiment("of 3 one has crashed for long", { peers: 3 }, (stage) => {
    const { sim } = stage;
    stage.pass(6 * SECOND_MS);
    sim.crash(sim.peer(1));
    stage.pass(20 * SECOND_MS);
    const all = () => sim.running.reduce((sum, peer) => sum + dials(peer), 0);
    const before = all();
    stage.pass(60 * SECOND_MS);
    stage.atMost("dials in a minute", all() - before, 38);
    stage.expect("it is dialled", all() - before > 10);
  }),
  experiment("a member with metadata crashes", { peers: 3 }, (stage) => {
    const { sim } = stage;
    stage.pass(3 * SECOND_MS);
    const dead = sim.peer(1);
    dead.peer.updateInfo({ name: "one", metadata: { key: "value" } });
    stage.pass(3 * SECOND_MS);
    sim.crash(dead);
    stage.untilAgreed(SECOND_MS);
    for (const { native } of sim.running) {
      const held = native?.records().find(({ address }) => address === dead.address);
      stage.expect("nobody keeps its metadata", held?.metadata.size === 0);
    }
  }),
];
