// One peer that speaks the seed dialect, and what it makes of answers and of a third-party record: all others are made
// by hand.

import type { Limits } from "../../../src/core/base/limits.js";
import type { SimPeer } from "../../../src/simulator/sim-peer.js";
import { nowhere } from "./forger.js";
import { effectsOf, lists, nth } from "./scene.js";
import { type Experiment, experiment, type Stage } from "./stage.js";
import { call, OUR_VERSION, StandIn, said } from "./stand-in.js";

const SOON_MS = 50;
const SECOND_MS = 1_000;

interface Play {
  readonly stage: Stage;
  readonly subject: SimPeer;
  /** Members by now: each answers with its own record. */
  readonly members: readonly StandIn[];
  /** Not known yet. */
  readonly others: readonly StandIn[];
}

/** An experiment with one peer that lists so many members, and as many others that it does not know. */
function between(
  name: string,
  [known, unknown]: readonly [number, number],
  play: (scene: Play) => void,
  limits: Partial<Limits> = {},
): Experiment {
  const options = {
    peers: 1 + known + unknown,
    start: "seeded",
    seedsOf: () => [],
    isChecked: false,
    optionsOf: (index: number) => ({
      failureDetection: "immediate" as const,
      ...(index === 0 ? { limits } : {}),
    }),
  } as const;
  return experiment(name, options, (stage) => {
    const { peers } = stage.sim;
    const subject = stage.sim.peer(0);
    const all = peers.slice(1).map((peer) => {
      return new StandIn(peer, () => [said(peer.address, OUR_VERSION)]);
    });
    const members = all.slice(0, known);
    call(subject, ...members.map(({ address }) => said(address, OUR_VERSION)));
    stage.pass(SOON_MS);
    stage.expect("it lists those that answer", subject.listSize === 1 + known);
    play({ stage, subject, members, others: all.slice(known) });
  });
}

function nameOf({ peer }: SimPeer, { address }: StandIn): string | undefined {
  return peer.members().get(address)?.info.name;
}

/** Lets time pass until that member is asked, and has not answered yet. */
function asked(stage: Stage, member: StandIn): void {
  member.answer = undefined;
  const before = member.received.length;
  stage.until("it is asked", () => member.received.length > before, 10 * SECOND_MS);
}

export const RELAYED: readonly Experiment[] = [
  between("each member has its turn", [4, 0], ({ stage, members }) => {
    const before = members.map(({ received }) => received.length);
    stage.pass(12 * SECOND_MS);
    const turns = members.map(({ received }, index) => received.length - nth(before, index));
    stage.expect("each had two at least", Math.min(...turns) >= 2);
  }),
  between("what a member says of itself, and what others say of it", [2, 0], (scene) => {
    const { stage, subject, members } = scene;
    const member = nth(members, 0);
    const { address } = member;
    const tell = (version: number, name: string) => call(subject, said(address, version, { name }));
    tell(OUR_VERSION, "zzz");
    stage.expect("its own word is worth more", nameOf(subject, member) === "said");
    tell(OUR_VERSION + 1, "bbb");
    tell(OUR_VERSION + 1, "aaa");
    stage.expect("of two names the last in order stays", nameOf(subject, member) === "bbb");
    tell(OUR_VERSION + 100, "forged");
    stage.expect("what is newer is believed", nameOf(subject, member) === "forged");
    stage.until(
      "its own word is true, whatever was held",
      () => nameOf(subject, member) === "said",
      5 * SECOND_MS,
    );
    tell(OUR_VERSION + 50, "forged");
    stage.expect("what was outdone is not believed again", nameOf(subject, member) === "said");
  }),
  between("an answer is overtaken by an update", [1, 0], ({ stage, subject, members }) => {
    const member = nth(members, 0);
    asked(stage, member);
    call(subject, said(member.address, OUR_VERSION + 1, { name: "newer" }));
    member.release(said(member.address, OUR_VERSION));
    stage.pass(SOON_MS);
    stage.expect("the update stays", nameOf(subject, member) === "newer");
  }),
  between("an answer was on its way as its sender left", [1, 0], (scene) => {
    const { stage, subject, members } = scene;
    const member = nth(members, 0);
    asked(stage, member);
    call(subject, said(member.address, OUR_VERSION + 1, { deleted: true }));
    member.release(said(member.address, OUR_VERSION));
    member.fallSilent();
    stage.until("it is dead", () => !lists(subject, member.address), 10 * SECOND_MS);
    stage.expect("it left", subject.peer.detail(member.address)?.status === "left");
  }),
  between("a ping fails, and another call was answered since", [1, 0], (scene) => {
    const { stage, subject, members } = scene;
    const member = nth(members, 0);
    member.pongs = false;
    asked(stage, member);
    stage.until("it is pinged", () => member.pings > 0, 5 * SECOND_MS);
    member.answer = () => [said(member.address, OUR_VERSION)];
    stage.pass(SOON_MS);
    call(subject, said(member.address, OUR_VERSION + 2 ** 20 + 5));
    for (let step = 0; step < 20; step += 1) {
      stage.pass(100);
      stage.expect("it stays on the list", lists(subject, member.address));
    }
  }),
  between("a dead member is said to live", [1, 0], ({ stage, subject, members }) => {
    const member = nth(members, 0);
    member.fallSilent();
    stage.until("it is dead", () => !lists(subject, member.address), 10 * SECOND_MS);
    member.answer = () => [said(member.address, OUR_VERSION)];
    call(subject, said(member.address, OUR_VERSION));
    stage.pass(SOON_MS);
    stage.expect("it is dialled at once", lists(subject, member.address));
  }),
  between("an alias answers under its own name", [1, 1], ({ stage, subject, members, others }) => {
    const [member, alias] = [nth(members, 0), nth(others, 0)];
    alias.answer = () => [said(nowhere(1), OUR_VERSION)];
    call(subject, said(alias.address, OUR_VERSION));
    stage.pass(SOON_MS);
    stage.expect("it is dialled", alias.received.length === 1);
    stage.expect("it is not listed", !lists(subject, alias.address));
    stage.expect("it hears of nobody", alias.heardOf(member.address).length === 0);
  }),
  between("a member is lost, and seeds are asked", [1, 1], (scene) => {
    const { stage, subject, members, others } = scene;
    const [member, seed] = [nth(members, 0), nth(others, 0)];
    seed.answer = () => [said(nowhere(1), OUR_VERSION)];
    subject.peer.addSeed(seed.address).catch(() => {});
    stage.pass(4 * SECOND_MS);
    member.fallSilent();
    stage.until("it is lost", () => !lists(subject, member.address), 10 * SECOND_MS);
    const before = seed.received.length;
    stage.until("the seed is asked", () => seed.received.length > before, 5_100);
  }),
  between("an original does not list us", [0, 1], ({ stage, subject, others }) => {
    const original = nth(others, 0);
    const version = subject.core?.own.version ?? 0;
    original.answer = () => [said(original.address, 3)];
    call(subject, said(original.address, 3));
    stage.pass(SOON_MS);
    const versions = original.heardOf(subject.address).map((record) => record.version - version);
    stage.expect(
      "we rise by two, and by twice as much each time, at once",
      versions.slice(0, 4).join() === "0,2,6,14",
    );
    stage.expect(
      "it is never sent its own record",
      original.heardOf(original.address).length === 0,
    );
  }),
  between(
    "an original never lists us",
    [0, 1],
    ({ stage, subject, others }) => {
      const original = nth(others, 0);
      const version = subject.core?.own.version ?? 0;
      original.answer = () => [said(original.address, 3)];
      call(subject, said(original.address, 3));
      stage.pass(10 * SECOND_MS);
      stage.atMost("how far we rise", (subject.core?.own.version ?? 0) - version, 1_011);
    },
    { maxVersionLead: 1_000 },
  ),
  between("originals start anew, and call", [2, 1], ({ stage, subject, members, others }) => {
    const original = nth(others, 0);
    original.answer = () => [said(original.address, 9), said(subject.address, 63_158_400)];
    call(subject, said(original.address, 9));
    stage.pass(SOON_MS);
    stage.expect("it is listed", lists(subject, original.address));
    const anew = call(subject, said(original.address, 1));
    stage.expect(
      "its former record is withheld",
      !anew.some(({ address }) => address === original.address) && anew.length === 3,
    );
    const replaced = call(subject, said(nth(members, 0).address, 1));
    stage.expect("where one of ours was it hears of us alone", replaced.length === 1);
  }),
  between("an original lists a member that left", [2, 1], (scene) => {
    const { stage, subject, members, others } = scene;
    const [leaver, failed, original] = [nth(members, 0), nth(members, 1), nth(others, 0)];
    original.answer = () => [
      said(original.address, 9),
      said(subject.address, 2 ** 30),
      said(leaver.address, OUR_VERSION),
      said(failed.address, OUR_VERSION),
    ];
    call(subject, said(leaver.address, OUR_VERSION + 1, { deleted: true }));
    leaver.fallSilent();
    stage.until("it is dead", () => !lists(subject, leaver.address), 10 * SECOND_MS);
    call(subject, said(original.address, 9));
    const isDeleted = ({ address }: StandIn) => {
      return original.heardOf(address).some(({ deleted }) => deleted);
    };
    stage.until("it is told so", () => isDeleted(leaver), 200);
    failed.fallSilent();
    stage.until("the other fails", () => !lists(subject, failed.address), 10 * SECOND_MS);
    const before = original.received.length;
    stage.until("it is asked again", () => original.received.length > before, 2 * SECOND_MS);
    stage.pass(SOON_MS);
    stage.expect("one failure is not told yet", !isDeleted(failed));
    stage.until("a second one is", () => isDeleted(failed), 30 * SECOND_MS);
  }),
  between("an original is started where one of ours was", [1, 1], (scene) => {
    const { stage, subject, members, others } = scene;
    const [replaced, original] = [nth(members, 0), nth(others, 0)];
    const own = () => said(subject.address, 2 ** 30);
    replaced.answer = () => [said(replaced.address, 2), own()];
    stage.pass(3 * SECOND_MS);
    original.answer = () => [said(original.address, 9), own(), said(replaced.address, 2)];
    call(subject, said(original.address, 9));
    stage.pass(3 * SECOND_MS);
    const isDeleted = original.heardOf(replaced.address).some(({ deleted }) => deleted);
    stage.expect("no other is told that it is dead", !isDeleted);
  }),
  between("a version near the end of the range", [1, 0], ({ stage, subject, members }) => {
    const member = nth(members, 0);
    member.answer = () => [said(member.address, 2 ** 30 - 10)];
    stage.pass(3 * SECOND_MS);
    call(subject, said(member.address, 2 ** 30 + 5, { name: "beyond" }));
    stage.expect("what is beyond is not believed", nameOf(subject, member) === "said");
  }),
  between("fields of a later version", [1, 0], ({ subject, members, stage }) => {
    const { address } = nth(members, 0);
    // Field 9, a number.
    const unknownFields = new Uint8Array([0x48, 7]);
    call(subject, said(address, OUR_VERSION + 1, { unknownFields }));
    const record = call(subject).find((each) => each.address === address);
    stage.expect("they are passed on", record?.unknownFields?.length === 2);
  }),
  between(
    "no member answers where one exchange may be under way",
    [4, 0],
    ({ stage, subject, members }) => {
      for (const member of members) member.answer = undefined;
      let most = 0;
      for (let step = 0; step < 40; step += 1) {
        stage.pass(100);
        most = Math.max(most, subject.peer.stats().callsUnderWay);
      }
      stage.atMost("calls under way", most, 1);
    },
    { maxExchanges: 1 },
  ),
  between(
    "one hears of 60 that are not there, and dials 5 a second",
    [0, 0],
    ({ stage, subject }) => {
      call(subject, ...Array.from({ length: 60 }, (_, index) => said(nowhere(index), 5)));
      stage.pass(2 * SECOND_MS);
      stage.atMost("dials in two seconds", subject.core?.counters.dialsStarted ?? 0, 16);
    },
    { maxConnections: 300, maxDials: 100, maxDialsPerSecond: 5 },
  ),
  between(
    "30 that are not there are told of all the time",
    [0, 0],
    ({ stage, subject }) => {
      const told = Array.from({ length: 30 }, (_, index) => said(nowhere(index), 5));
      const startedAtMs: number[] = [];
      for (let step = 0; step < 120; step += 1) {
        call(subject, ...told);
        stage.pass(50);
        const dials = subject.core?.counters.dialsStarted ?? 0;
        while (startedAtMs.length < dials) startedAtMs.push(stage.sim.nowMs);
      }
      const second = startedAtMs.slice(30, 60);
      stage.expect("all are dialled again", second.length === 30);
      const spreadMs = nth(second, 29) - nth(second, 0);
      stage.expect("and not at once", spreadMs > 250);
    },
    { maxConnections: 300, maxDials: 100, maxDialsPerSecond: 1_000 },
  ),
  between(
    "one that is not there is forgotten behind 25 others",
    [0, 0],
    ({ stage, subject }) => {
      const dials = () => subject.core?.counters.dialsStarted ?? 0;
      const lone = said(nowhere(99), 5);
      while (dials() < 5) {
        call(subject, lone);
        stage.pass(100);
      }
      // The last dial takes three seconds, and the rest after it eight at least.
      stage.pass(3_100);
      for (let index = 0; index < 25; index += 1) call(subject, said(nowhere(index), 5));
      stage.pass(3_100);
      const before = dials();
      call(subject, lone);
      stage.pass(SOON_MS);
      stage.expect("it is dialled at once", dials() === before + 1);
    },
    { maxCandidates: 10, maxConnections: 300, maxDials: 100 },
  ),
  between(
    "a full queue, and seven that are there",
    [0, 7],
    ({ stage, subject, others }) => {
      call(subject, ...Array.from({ length: 15 }, (_, index) => said(nowhere(index), 5)));
      for (const { address } of others) call(subject, said(address, OUR_VERSION));
      stage.pass(30 * SECOND_MS);
      stage.expect("some of them are found", subject.listSize >= 3);
    },
    { maxCandidates: 10, maxDials: 8, maxDialsPerSecond: 1 },
  ),
  experiment("the clock of one is three years behind", { peers: 1, isChecked: false }, (stage) => {
    const peer = stage.sim.peer(0);
    stage.sim.jumpClock(peer, -3 * 365 * 86_400_000);
    stage.sim.restart(peer);
    stage.expect("its version is no original's", (peer.native?.own.version ?? 0) >= 2 ** 24);
  }),
  experiment("a stranger tells of native members", { peers: 3, isChecked: false }, (stage) => {
    const { sim } = stage;
    stage.pass(3 * SECOND_MS);
    const { address } = sim.peer(1);
    call(sim.peer(0), said(address, 2 ** 29, { name: "forged" }));
    stage.pass(SOON_MS);
    stage.atMost("dials", sim.peer(0).peer.stats().dialsStarted, 0);
  }),
  experiment(
    "a native member goes that 6 originals list",
    { peers: 12, start: "seeded", seedsOf: (index) => (index < 6 ? [0] : []), isChecked: false },
    (stage) => {
      const { sim } = stage;
      const natives = sim.peers.slice(0, 6);
      const listed = () =>
        natives.map(({ address, native }) => said(address, native?.own.version ?? 0));
      const originals = sim.peers.slice(6).map((peer) => {
        return new StandIn(peer, () => [said(peer.address, 9), ...listed()]);
      });
      stage.pass(3 * SECOND_MS);
      const told = originals.map(({ address }) => said(address, 9));
      for (const native of natives) call(native, ...told);
      const isKnown = () => natives.every(({ listSize }) => listSize === 12);
      stage.until("all are known to all", isKnown, 30 * SECOND_MS);
      stage.pass(3 * SECOND_MS);
      const dead = sim.peer(4);
      sim.crash(dead);
      stage.until("it is dead", () => !lists(sim.peer(0), dead.address), SECOND_MS);
      const isTold = (original: StandIn) =>
        original.heardOf(dead.address).some(({ deleted }) => deleted);
      stage.until("all originals are told soon", () => originals.every(isTold), 300);
    },
  ),
  experiment(
    "a seed is a server of something else",
    { peers: 2, start: "seeded", seedsOf: () => [], isChecked: false },
    (stage) => {
      const { sim } = stage;
      const [subject, server] = [sim.peer(0), sim.peer(1)];
      for (const service of ["links", "handler"]) {
        Object.defineProperty(server, service, { get: () => undefined });
      }
      const answered = effectsOf(subject, "seed-answered");
      const failed = effectsOf(subject, "seed-failed");
      subject.peer.addSeed(server.address).catch(() => {});
      stage.until("it is tried", () => answered.length + failed.length > 0, 10 * SECOND_MS);
      stage.expect("it is not said to have answered", answered.length === 0);
    },
  ),
  experiment(
    "one of 6 originals ends",
    { peers: 6, originals: 6, start: "seeded", isChecked: false },
    (stage) => {
      const { sim } = stage;
      stage.until("all agree", () => sim.agrees, 30 * SECOND_MS);
      stage.pass(5 * SECOND_MS);
      const original = nth(sim.originals, 2);
      const holders = () => sim.peers.filter((peer) => lists(peer, original.address)).length;
      sim.crash(original);
      stage.until("somebody notices", () => holders() < 6, 20 * SECOND_MS);
      stage.until("and soon all", () => holders() === 0, 500);
    },
  ),
];
