// Tests how a peer that speaks the legacy protocol handles answers and relayed records. In most tests, the other
// members are scripted.

import type { Limits } from "../../src/base/core/limits.js";
import { DEFAULT_TIMING } from "../../src/base/core/timing/shared-timing.js";
import type { SimPeer } from "../../src/simulator/index.js";
import { errorCodeOf } from "../support/peers.js";
import { RecordingLogger } from "../support/recording-logger.js";
import { SECOND_MS } from "./support/durations.js";
import { unusedAddressOf } from "./support/forger.js";
import { lists, nth } from "./support/scene.js";
import { eventsOf } from "./support/sim-events.js";
import { type Stage, scenario } from "./support/stage.js";
import { call, legacyRecord, OUR_VERSION, StandIn } from "./support/stand-in.js";

const SOON_MS = 50;

interface Play {
  readonly stage: Stage;
  readonly subject: SimPeer;
  /** The scripted fake members that the peer under test already lists. Each answers an exchange with its own record. */
  readonly members: readonly StandIn[];
  /** The scripted peers that the peer under test does not know yet. */
  readonly others: readonly StandIn[];
}

/**
 * Declares a test with one real peer in legacy mode, `known` scripted members that it lists, and `unknown` scripted
 * peers that it does not list.
 */
function scriptedScenario(
  name: string,
  [known, unknown]: readonly [number, number],
  play: (scene: Play) => void | Promise<void>,
  limits: Partial<Limits> = {},
): void {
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
  scenario(name, options, (stage) => {
    const { peers } = stage.sim;
    const subject = stage.sim.peer(0);
    const all = peers.slice(1).map((peer) => {
      return new StandIn(peer, () => [legacyRecord(peer.address, OUR_VERSION)]);
    });
    const members = all.slice(0, known);
    call(subject, ...members.map(({ address }) => legacyRecord(address, OUR_VERSION)));
    stage.pass(SOON_MS);
    stage.check("the peer lists the members that answer", subject.listSize === 1 + known);
    return play({ stage, subject, members, others: all.slice(known) });
  });
}

function nameOf({ peer }: SimPeer, { address }: StandIn): string | undefined {
  return peer.members().get(address)?.info.name;
}

/**
 * Makes the scripted member stop answering exchanges, and runs the simulation until that member has received one more
 * exchange, which stays pending.
 */
function asked(stage: Stage, member: StandIn): void {
  member.answer = undefined;
  const before = member.received.length;
  stage.until(
    "the member receives an exchange",
    () => member.received.length > before,
    10 * SECOND_MS,
  );
}

scriptedScenario(
  "a legacy-protocol peer makes at least two anti-entropy exchanges with each of its four members within 12 s",
  [4, 0],
  ({ stage, members }) => {
    const before = members.map(({ received }) => received.length);
    stage.pass(12 * SECOND_MS);
    const turns = members.map(({ received }, index) => received.length - nth(before, index));
    stage.check("each member had at least two exchanges", Math.min(...turns) >= 2);
  },
);

scriptedScenario(
  "a legacy-protocol peer prefers a member's own record to a relayed record of the same version, and keeps a newer relayed record only until the member answers",
  [2, 0],
  (scene) => {
    const { stage, subject, members } = scene;
    const member = nth(members, 0);
    const { address } = member;
    const tell = (version: number, name: string) =>
      call(subject, legacyRecord(address, version, { name }));
    tell(OUR_VERSION, "zzz");
    stage.check(
      "the member's own record wins at an equal version",
      nameOf(subject, member) === "said",
    );
    tell(OUR_VERSION + 1, "bbb");
    tell(OUR_VERSION + 1, "aaa");
    stage.check(
      "of two relayed names, the one that sorts last wins",
      nameOf(subject, member) === "bbb",
    );
    tell(OUR_VERSION + 100, "forged");
    stage.check("a newer relayed record is accepted", nameOf(subject, member) === "forged");
    stage.until(
      "the member's own record replaces a newer relayed one",
      () => nameOf(subject, member) === "said",
      5 * SECOND_MS,
    );
    tell(OUR_VERSION + 50, "forged");
    stage.check(
      "a superseded relayed record is not accepted again",
      nameOf(subject, member) === "said",
    );
  },
);

scriptedScenario(
  "in the legacy protocol, a member's delayed answer to an anti-entropy exchange does not overwrite a newer record of that member",
  [1, 0],
  ({ stage, subject, members }) => {
    const member = nth(members, 0);
    asked(stage, member);
    call(subject, legacyRecord(member.address, OUR_VERSION + 1, { name: "newer" }));
    member.release(legacyRecord(member.address, OUR_VERSION));
    stage.pass(SOON_MS);
    stage.check("the update stays", nameOf(subject, member) === "newer");
  },
);

scriptedScenario(
  "in the legacy protocol, a member that has left is not revived by its delayed answer to an anti-entropy exchange",
  [1, 0],
  (scene) => {
    const { stage, subject, members } = scene;
    const member = nth(members, 0);
    asked(stage, member);
    call(subject, legacyRecord(member.address, OUR_VERSION + 1, { deleted: true }));
    member.release(legacyRecord(member.address, OUR_VERSION));
    member.fallSilent();
    stage.until("the member is dead", () => !lists(subject, member.address), 10 * SECOND_MS);
    stage.check(
      "the member is recorded as left",
      subject.peer.detail(member.address)?.status === "left",
    );
  },
);

scriptedScenario(
  "in the legacy protocol, a failed ping does not remove a member that answered an anti-entropy exchange while the ping was pending",
  [1, 0],
  (scene) => {
    const { stage, subject, members } = scene;
    const member = nth(members, 0);
    member.pongs = false;
    asked(stage, member);
    stage.until("the member is pinged", () => member.pings > 0, 5 * SECOND_MS);
    member.answer = () => [legacyRecord(member.address, OUR_VERSION)];
    stage.pass(SOON_MS);
    call(subject, legacyRecord(member.address, OUR_VERSION + 2 ** 20 + 5));
    for (let step = 0; step < 20; step += 1) {
      stage.pass(100);
      stage.check("the member stays listed", lists(subject, member.address));
    }
  },
);

scriptedScenario(
  "a legacy-protocol peer immediately dials a dead member that another peer reports as alive, and lists it again",
  [1, 0],
  ({ stage, subject, members }) => {
    const member = nth(members, 0);
    member.fallSilent();
    stage.until("the member is dead", () => !lists(subject, member.address), 10 * SECOND_MS);
    member.answer = () => [legacyRecord(member.address, OUR_VERSION)];
    call(subject, legacyRecord(member.address, OUR_VERSION));
    stage.pass(SOON_MS);
    stage.check("the member is dialled at once", lists(subject, member.address));
  },
);

scriptedScenario(
  "a legacy-protocol peer does not add a reported address to its member list if the peer at that address advertises a different address",
  [1, 1],
  ({ stage, subject, members, others }) => {
    const [member, alias] = [nth(members, 0), nth(others, 0)];
    alias.answer = () => [legacyRecord(unusedAddressOf(1), OUR_VERSION)];
    call(subject, legacyRecord(alias.address, OUR_VERSION));
    stage.pass(SOON_MS);
    stage.check("the alias is dialled", alias.received.length === 1);
    stage.check("the alias is not listed", !lists(subject, alias.address));
    stage.check(
      "the alias receives no other member's record",
      alias.heardOf(member.address).length === 0,
    );
  },
);

scriptedScenario(
  "a legacy-protocol peer contacts its seeds again after one of its members fails",
  [1, 1],
  (scene) => {
    const { stage, subject, members, others } = scene;
    const [member, seed] = [nth(members, 0), nth(others, 0)];
    seed.answer = () => [legacyRecord(unusedAddressOf(1), OUR_VERSION)];
    subject.peer.addSeed(seed.address).catch(() => {});
    stage.pass(4 * SECOND_MS);
    member.fallSilent();
    stage.until("the member is removed", () => !lists(subject, member.address), 10 * SECOND_MS);
    const before = seed.received.length;
    stage.until("the seed is asked", () => seed.received.length > before, 5_100);
  },
);

scriptedScenario(
  "a peer raises its own record's version by doubling increments until a legacy peer includes that record in its answers",
  [0, 1],
  ({ stage, subject, others }) => {
    const original = nth(others, 0);
    const version = subject.core?.own.version ?? 0;
    original.answer = () => [legacyRecord(original.address, 3)];
    call(subject, legacyRecord(original.address, 3));
    stage.pass(SOON_MS);
    const versions = original.heardOf(subject.address).map((record) => record.version - version);
    stage.check(
      "the version rises at once by two, and each further rise doubles",
      versions.slice(0, 4).join() === "0,2,6,14",
    );
    stage.check(
      "the legacy peer never receives its own record",
      original.heardOf(original.address).length === 0,
    );
  },
);

scriptedScenario(
  "a peer does not send a restarted legacy peer its outdated record from before the restart",
  [2, 1],
  ({ stage, subject, members, others }) => {
    const original = nth(others, 0);
    original.answer = () => [
      legacyRecord(original.address, 9),
      legacyRecord(subject.address, 63_158_400),
    ];
    call(subject, legacyRecord(original.address, 9));
    stage.pass(SOON_MS);
    stage.check("the member is listed", lists(subject, original.address));
    const anew = call(subject, legacyRecord(original.address, 1));
    stage.check(
      "its former record is withheld",
      !anew.some(({ address }) => address === original.address) && anew.length === 3,
    );
    const replaced = call(subject, legacyRecord(nth(members, 0).address, 1));
    stage.check(
      "a legacy peer at a former member's address receives only our record",
      replaced.length === 1,
    );
  },
);

scriptedScenario(
  "a peer reports a member's leave to a legacy peer immediately, but omits a member's failure from the next anti-entropy exchange",
  [2, 1],
  (scene) => {
    const { stage, subject, members, others } = scene;
    const [leaver, failed, original] = [nth(members, 0), nth(members, 1), nth(others, 0)];
    original.answer = () => [
      legacyRecord(original.address, 9),
      legacyRecord(subject.address, 2 ** 30),
      legacyRecord(leaver.address, OUR_VERSION),
      legacyRecord(failed.address, OUR_VERSION),
    ];
    call(subject, legacyRecord(leaver.address, OUR_VERSION + 1, { deleted: true }));
    leaver.fallSilent();
    stage.until("the member is dead", () => !lists(subject, leaver.address), 10 * SECOND_MS);
    call(subject, legacyRecord(original.address, 9));
    const isDeleted = ({ address }: StandIn) => {
      return original.heardOf(address).some(({ deleted }) => deleted);
    };
    stage.until("the legacy peer is told of the leave", () => isDeleted(leaver), 200);
    failed.fallSilent();
    stage.until("the second member fails", () => !lists(subject, failed.address), 10 * SECOND_MS);
    const before = original.received.length;
    stage.until(
      "the legacy peer receives another exchange",
      () => original.received.length > before,
      2 * SECOND_MS,
    );
    stage.pass(SOON_MS);
    stage.check("the first failure is not reported", !isDeleted(failed));
    stage.until("the second failure is reported", () => isDeleted(failed), 30 * SECOND_MS);
  },
);

scriptedScenario(
  "a peer does not gossip a tombstone for a former member's address after a legacy peer has started at that address",
  [1, 1],
  (scene) => {
    const { stage, subject, members, others } = scene;
    const [replaced, original] = [nth(members, 0), nth(others, 0)];
    const own = () => legacyRecord(subject.address, 2 ** 30);
    replaced.answer = () => [legacyRecord(replaced.address, 2), own()];
    stage.pass(3 * SECOND_MS);
    original.answer = () => [
      legacyRecord(original.address, 9),
      own(),
      legacyRecord(replaced.address, 2),
    ];
    call(subject, legacyRecord(original.address, 9));
    stage.pass(3 * SECOND_MS);
    const isDeleted = original.heardOf(replaced.address).some(({ deleted }) => deleted);
    stage.check("no peer is told that the legacy peer is dead", !isDeleted);
  },
);

scriptedScenario(
  "a legacy-protocol peer rejects a relayed member record whose version is above 2^30",
  [1, 0],
  ({ stage, subject, members }) => {
    const member = nth(members, 0);
    member.answer = () => [legacyRecord(member.address, 2 ** 30 - 10)];
    stage.pass(3 * SECOND_MS);
    call(subject, legacyRecord(member.address, 2 ** 30 + 5, { name: "beyond" }));
    stage.check("the out-of-range version is rejected", nameOf(subject, member) === "said");
  },
);

scriptedScenario(
  "a legacy-protocol peer forwards the unknown protobuf fields of a member record",
  [1, 0],
  ({ subject, members, stage }) => {
    const { address } = nth(members, 0);
    // Protobuf field 9, as a varint with the value 7.
    const unknownFields = new Uint8Array([0x48, 7]);
    call(subject, legacyRecord(address, OUR_VERSION + 1, { unknownFields }));
    const record = call(subject).find((each) => each.address === address);
    stage.check("the unknown fields are passed on", record?.unknownFields?.length === 2);
  },
);

scriptedScenario(
  "a legacy-protocol peer adds a reported member to its list if that member answers pings, even if it ignores anti-entropy exchanges",
  [0, 2],
  (scene) => {
    const { stage, subject, others } = scene;
    const [busy, deleted] = [nth(others, 0), nth(others, 1)];
    busy.answer = undefined;
    call(subject, legacyRecord(busy.address, 5, { name: "newest" }), legacyRecord(busy.address, 4));
    call(subject, legacyRecord(deleted.address, 5, { deleted: true }));
    stage.until("the busy peer is listed", () => lists(subject, busy.address), 5 * SECOND_MS);
    stage.equal("its name", nameOf(subject, busy), "newest");
    stage.equal("dials of an address that is reported as deleted", deleted.received.length, 0);
  },
);

scriptedScenario(
  "a legacy-protocol peer records a member as left when that member sends its own record marked as deleted",
  [1, 0],
  (scene) => {
    const { stage, subject, members } = scene;
    const member = nth(members, 0);
    member.answer = () => [legacyRecord(member.address, OUR_VERSION + 1, { deleted: true })];
    stage.pass(2 * SECOND_MS);
    stage.equal("status", subject.peer.detail(member.address)?.status, "left");
  },
);

scriptedScenario(
  "a legacy-protocol peer records a crashed member as failed, not as left, despite earlier disproved or stale reports that it left",
  [1, 0],
  (scene) => {
    const { stage, subject, members } = scene;
    const member = nth(members, 0);
    member.answer = undefined;
    call(subject, legacyRecord(member.address, OUR_VERSION + 1, { deleted: true }));
    stage.pass(10 * SECOND_MS);
    member.fallSilent();
    call(subject, legacyRecord(member.address, OUR_VERSION, { deleted: true }));
    stage.until("the member is dead", () => !lists(subject, member.address), 10 * SECOND_MS);
    stage.equal("status", subject.peer.detail(member.address)?.status, "failed");
  },
);

scriptedScenario(
  "a legacy-protocol peer limits how often it re-checks a live member that is repeatedly reported as deleted",
  [1, 0],
  (scene) => {
    const { stage, subject, members } = scene;
    const member = nth(members, 0);
    for (let step = 0; step < 100; step += 1) {
      call(subject, legacyRecord(member.address, OUR_VERSION + 1, { deleted: true }));
      stage.pass(SOON_MS);
    }
    stage.atMost("exchanges in 5 s", member.received.length, 25);
  },
);

scriptedScenario(
  "a legacy-protocol peer ignores relayed records from before a member's restart, even if the member restarted with a lower version",
  [1, 0],
  (scene) => {
    const { stage, subject, members } = scene;
    const member = nth(members, 0);
    const { address } = member;
    member.fallSilent();
    stage.until("the member is dead", () => !lists(subject, address), 10 * SECOND_MS);
    member.answer = () => [legacyRecord(address, OUR_VERSION - 7)];
    stage.until("the member is back", () => lists(subject, address), 10 * SECOND_MS);
    call(subject, legacyRecord(address, OUR_VERSION, { name: "former" }));
    stage.equal("name after a former record", nameOf(subject, member), "said");
    call(subject, legacyRecord(address, OUR_VERSION + 1, { name: "newer" }));
    stage.equal("name after a newer record", nameOf(subject, member), "newer");
  },
);

scriptedScenario(
  "a peer does not raise the version of its own member record when a legacy peer's answer is malformed or empty",
  [0, 1],
  (scene) => {
    const { stage, subject, others } = scene;
    const original = nth(others, 0);
    const version = subject.core?.own.version;
    original.answer = () => [legacyRecord(original.address, 3), legacyRecord("no address", 3)];
    call(subject, legacyRecord(original.address, 3));
    stage.pass(3 * SECOND_MS);
    original.answer = () => [];
    stage.pass(3 * SECOND_MS);
    stage.equal("version", subject.core?.own.version, version);
    stage.check("a member that omits itself stays listed", lists(subject, original.address));
  },
);

scriptedScenario(
  "after a stall, a legacy-protocol peer does not send a burst of the anti-entropy exchanges that it missed",
  [4, 0],
  (scene) => {
    const { stage, subject } = scene;
    stage.sim.pause(subject);
    stage.pass(10 * SECOND_MS);
    const before = subject.peer.stats().exchangesStarted;
    stage.sim.resume(subject);
    stage.pass(SOON_MS);
    stage.atMost("exchanges", subject.peer.stats().exchangesStarted - before, 2);
  },
);

scriptedScenario(
  "a legacy-protocol peer's leave waits for an unresponsive member, but completes within leaveTimeoutMs",
  [1, 0],
  (scene) => {
    const { stage, subject, members } = scene;
    const member = nth(members, 0);
    member.fallSilent();
    stage.sim.leave(subject);
    stage.pass(SOON_MS);
    stage.check("the leaver waits for the member", subject.isRunning);
    stage.until("the leave ends", () => !subject.isRunning, DEFAULT_TIMING.leaveTimeoutMs);
    stage.equal("pings", member.pings, 0);
  },
);

scriptedScenario(
  "a peer that detects a legacy peer's failure does not report that failure to other legacy peers",
  [0, 2],
  (scene) => {
    const { stage, subject, others } = scene;
    const [failed, original] = [nth(others, 0), nth(others, 1)];
    const records = [legacyRecord(failed.address, 4), legacyRecord(original.address, 9)];
    for (const each of others) each.answer = () => [...records, legacyRecord(subject.address, 1)];
    call(subject, ...records);
    stage.until("both are listed", () => subject.listSize === 3, SECOND_MS);
    failed.fallSilent();
    stage.pass(60 * SECOND_MS);
    stage.check("the failure is detected", !lists(subject, failed.address));
    stage.check(
      "no deletion is sent",
      !original.heardOf(failed.address).some((each) => each.deleted),
    );
  },
);

scriptedScenario(
  "a legacy-protocol peer does not ping a newly reported address that has just refused a connection",
  [0, 1],
  (scene) => {
    const { stage, subject } = scene;
    const closed = stage.sim.peer(1);
    stage.sim.crash(closed);
    call(subject, legacyRecord(closed.address, 5));
    stage.pass(SOON_MS);
    const { exchangesFailed, pingsStarted } = subject.peer.stats();
    stage.equal("failed exchanges and pings", [exchangesFailed, pingsStarted], [1, 0]);
  },
);

scriptedScenario(
  "a legacy-protocol peer persists a dead member with the time left on its tombstone, and lists the member again when it answers a ping",
  [1, 0],
  (scene) => {
    const { stage, subject, members } = scene;
    const member = nth(members, 0);
    member.fallSilent();
    stage.until("the member is dead", () => !lists(subject, member.address), 10 * SECOND_MS);
    stage.pass(5 * SECOND_MS);
    const kept = [...(subject.core?.keptMembers(subject.host.monotonicMs()) ?? [])];
    const mostMs = DEFAULT_TIMING.deadRetentionMs - 4 * SECOND_MS;
    stage.atMost("saved retention", nth(kept, 0).remainingMs, mostMs);
    member.pongs = true;
    stage.until("the member is back", () => lists(subject, member.address), 30 * SECOND_MS);
  },
);

scriptedScenario(
  "a legacy-protocol peer counts a record with an implausible version under the rejection reason version-out-of-range or version-jump",
  [1, 0],
  (scene) => {
    const { stage, subject, members } = scene;
    const { address } = nth(members, 0);
    for (const version of [2 ** 30 + 1, OUR_VERSION + 2 ** 21])
      call(subject, legacyRecord(address, version));
    const { rejected } = subject.peer.stats();
    stage.equal("rejections", [rejected["version-out-of-range"], rejected["version-jump"]], [1, 1]);
  },
);

scriptedScenario(
  "with the legacy protocol, `addSeed` fails with SEED_UNREACHABLE if the seed's answer contains no member record",
  [0, 1],
  async (scene) => {
    const { stage, subject, others } = scene;
    const seed = nth(others, 0);
    seed.answer = () => [];
    const code = errorCodeOf(subject.peer.addSeed(seed.address));
    stage.pass(SECOND_MS);
    stage.equal("error", await code, "SEED_UNREACHABLE");
  },
);

scriptedScenario(
  "a leaving legacy-protocol peer notifies a member of its leave only once, and dials no newly reported address",
  [1, 1],
  (scene) => {
    const { stage, subject, members, others } = scene;
    const [member, stranger] = [nth(members, 0), nth(others, 0)];
    member.fallSilent();
    stage.sim.leave(subject);
    stage.pass(SOON_MS);
    subject.core?.leave(subject.host.monotonicMs());
    call(subject, legacyRecord(stranger.address, 5));
    stage.pass(SOON_MS);
    const notices = member.heardOf(subject.address).filter(({ deleted }) => deleted);
    stage.equal("notices and dials", [notices.length, stranger.received.length], [1, 0]);
  },
);

scriptedScenario(
  "a legacy-protocol peer emits member-updated for a member's changed name, but not if only the record's version changed",
  [1, 0],
  async (scene) => {
    const { stage, subject, members } = scene;
    const { address } = nth(members, 0);
    const events = eventsOf(subject);
    call(subject, legacyRecord(address, OUR_VERSION + 1));
    call(subject, legacyRecord(address, OUR_VERSION + 2, { name: "renamed" }));
    stage.equal("events", await events(), ["member-updated renamed"]);
  },
);

scenario(
  "legacy-protocol peers that start together begin their anti-entropy exchanges at different times",
  { peers: 12, options: { failureDetection: "immediate" } },
  (stage) => {
    stage.pass(DEFAULT_TIMING.pingPeriodMs / 2);
    const begun = stage.sim.peers.filter(({ peer }) => peer.stats().exchangesStarted > 0);
    stage.check("only some peers have begun", begun.length > 2 && begun.length < 10);
  },
);

const logger = new RecordingLogger();

scenario(
  "a legacy-protocol peer logs at most ten rejected records per second, but counts all of them in its statistics",
  { peers: 1, options: { failureDetection: "immediate", logger } },
  (stage) => {
    const subject = stage.sim.peer(0);
    for (const seconds of [1, 2]) {
      for (let count = 0; count < 25; count += 1)
        call(subject, legacyRecord(subject.address, 2 ** 30 + 1));
      const warnings = logger.lines.filter(({ level }) => level === "warn");
      stage.equal("warnings", warnings.length, 10 * seconds);
      stage.equal("count", subject.peer.stats().rejected["version-out-of-range"], 25 * seconds);
      stage.pass(SECOND_MS);
    }
  },
);

scenario(
  "a legacy-protocol peer resolves a seed's DNS name again on each retry, and stopping the peer during a lookup fails `addSeed` with STOPPED",
  { peers: 3, start: "seeded", seedsOf: () => [], options: { failureDetection: "immediate" } },
  async (stage) => {
    const { peer } = stage.sim.peer(0);
    const first = errorCodeOf(peer.addSeed("seeds.test:7946"));
    stage.pass(SECOND_MS);
    stage.equal("error for an unknown name", await first, "SEED_UNREACHABLE");
    stage.sim.setDns("seeds.test", ["10.0.0.2", "10.0.0.3", "10.9.9.9"]);
    stage.until("both peers are found", () => peer.members().size === 3, 10 * SECOND_MS);
    const second = errorCodeOf(peer.addSeed("other.test:7946"));
    void peer.stop();
    stage.equal("error after a stop", await second, "STOPPED");
  },
);

scenario(
  "a peer's member record starts at version 2^24 or higher, above the legacy peers' range, even if its clock is three years behind",
  { peers: 1, isChecked: false },
  (stage) => {
    const peer = stage.sim.peer(0);
    stage.sim.jumpClock(peer, -3 * 365 * 86_400_000);
    stage.sim.restart(peer);
    stage.check(
      "the version is above the legacy range",
      (peer.native?.own.version ?? 0) >= 2 ** 24,
    );
  },
);

scenario(
  "a peer does not dial a native-protocol member when a non-member sends it a legacy-protocol record about that member",
  { peers: 3, isChecked: false },
  (stage) => {
    const { sim } = stage;
    stage.pass(3 * SECOND_MS);
    const { address } = sim.peer(1);
    call(sim.peer(0), legacyRecord(address, 2 ** 29, { name: "forged" }));
    stage.pass(SOON_MS);
    stage.atMost("dials", sim.peer(0).peer.stats().dialsStarted, 0);
  },
);

scenario(
  "when a native-protocol member crashes, all legacy peers are notified within 300 ms of its removal",
  { peers: 12, start: "seeded", seedsOf: (index) => (index < 6 ? [0] : []), isChecked: false },
  (stage) => {
    const { sim } = stage;
    const natives = sim.peers.slice(0, 6);
    const listed = () =>
      natives.map(({ address, native }) => legacyRecord(address, native?.own.version ?? 0));
    const originals = sim.peers.slice(6).map((peer) => {
      return new StandIn(peer, () => [legacyRecord(peer.address, 9), ...listed()]);
    });
    stage.pass(3 * SECOND_MS);
    const told = originals.map(({ address }) => legacyRecord(address, 9));
    for (const native of natives) call(native, ...told);
    const isKnown = () => natives.every(({ listSize }) => listSize === 12);
    stage.until("all lists are complete", isKnown, 30 * SECOND_MS);
    stage.pass(3 * SECOND_MS);
    const dead = sim.peer(4);
    sim.crash(dead);
    stage.until("the member is dead", () => !lists(sim.peer(0), dead.address), SECOND_MS);
    const isTold = (original: StandIn) =>
      original.heardOf(dead.address).some(({ deleted }) => deleted);
    stage.until("all legacy peers are told", () => originals.every(isTold), 300);
  },
);
