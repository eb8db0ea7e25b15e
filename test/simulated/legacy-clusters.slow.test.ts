// Tests clusters that use the legacy protocol: this library's peers in legacy mode (`failureDetection: "immediate"`),
// and clusters that mix this library's peers with peers of the original Go program.

import type { PeerRecord } from "../../src/base/core/members/record.js";
import { type SimPeer, Simulator } from "../../src/simulator/index.js";
import { ListWatch } from "./support/removals.js";
import { type Stage, scenario } from "./support/stage.js";
import { call } from "./support/stand-in.js";

const IMMEDIATE = { failureDetection: "immediate" } as const;
const NOBODY: PeerRecord = { address: "", version: 1, deleted: false, name: "invented" };

function addressesFrom(first: number, count: number): string[] {
  return Array.from({ length: count }, (_, index) => Simulator.addressOf(first + index));
}

function ipsFrom(first: number, count: number): string[] {
  return addressesFrom(first, count).map((address) => address.replace(/:\d+$/, ""));
}

scenario(
  "a legacy-protocol peer does not dial a seed name that resolves to its own address",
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
  "a legacy-protocol peer with a data directory restarts with a higher record version, even if its clock was set back",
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

/** Sends these records to the peer in an exchange from a caller that is not a member. */
function tell(peer: SimPeer, ...records: readonly Partial<PeerRecord>[]): void {
  call(peer, ...records.map((record) => ({ ...NOBODY, ...record })));
}

function versionOf(peer: SimPeer): number {
  return peer.core?.own.version ?? Number.NaN;
}

function isNamed(stage: Stage, subject: SimPeer, name: string): boolean {
  return stage.sim.running.every(
    ({ peer }) => peer.members().get(subject.address)?.info.name === name,
  );
}

scenario(
  "legacy-protocol peers agree on the member list after updates, crashes, restarts and leaves",
  { peers: 8, start: "seeded", options: IMMEDIATE },
  (stage) => {
    const { sim } = stage;
    stage.untilAgreed(3_000);
    stage.pass(5_000);
    sim.peer(2).peer.updateInfo({ name: "two" });
    stage.until("all peers list the new name", () => isNamed(stage, sim.peer(2), "two"), 5_000);
    sim.crash(sim.peer(5));
    stage.untilAgreed(12_000);
    stage.pass(5_000);
    sim.restart(sim.peer(5), "back");
    stage.until(
      "the member is back",
      () => sim.agrees && isNamed(stage, sim.peer(5), "back"),
      6_000,
    );
    sim.leave(sim.peer(6));
    stage.until("the member is dead", () => sim.agrees && sim.running.length === 7, 5_000);
    for (const { peer } of sim.running) {
      stage.check(
        "the member is recorded as left",
        peer.detail(sim.peer(6).address)?.status === "left",
      );
    }
  },
);

scenario(
  "a cluster of legacy-protocol peers merges again after a network split heals",
  { peers: 8, options: IMMEDIATE },
  (stage) => {
    const { sim } = stage;
    stage.pass(5_000);
    sim.partition(sim.peers.slice(0, 4), sim.peers.slice(4));
    stage.until(
      "the cluster is split in two",
      () => sim.peers.every(({ listSize }) => listSize === 4),
      30_000,
    );
    sim.peer(1).peer.updateInfo({ name: "apart" });
    stage.pass(10_000);
    sim.heal();
    stage.until("the split heals", () => sim.agrees && sim.peer(0).listSize === 8, 12_000);
  },
);

scenario(
  "a legacy-protocol peer that restarts with its clock set back is listed under its new name",
  { peers: 6, options: IMMEDIATE },
  (stage) => {
    const { sim } = stage;
    stage.pass(5_000);
    const peer = sim.peer(4);
    sim.crash(peer);
    sim.jumpClock(peer, -1_000 * 86_400_000);
    sim.restart(peer, "back");
    stage.until("all peers list the new name", () => isNamed(stage, peer, "back"), 20_000);
    peer.peer.updateInfo({ name: "again" });
    stage.until("all peers list the next name", () => isNamed(stage, peer, "again"), 20_000);
  },
);

scenario(
  "a legacy-protocol peer raises its version above a forged record of itself, unless the forged version is out of range",
  { peers: 4, options: IMMEDIATE, isChecked: false },
  (stage) => {
    const { sim } = stage;
    stage.pass(5_000);
    const told = sim.peer(1);
    const { address } = told;
    const said = versionOf(told) + 50;
    tell(told, { address, version: said, name: "forged" });
    stage.check("the version rises above the forged one", versionOf(told) === said + 1);
    tell(told, { address, version: 2 ** 30 + 1, name: "forged" });
    stage.check(
      "the version ignores a forged one that is out of range",
      versionOf(told) === said + 1,
    );
    tell(told, { address, version: 5, name: "forged" });
    stage.check("the version ignores an older forged one", versionOf(told) === said + 1);
    told.peer.updateInfo({ name: "own" });
    stage.until("all peers list the member's own name", () => isNamed(stage, told, "own"), 15_000);
  },
);

scenario(
  "a legacy-protocol peer lists at most maxMembers members",
  {
    peers: 6,
    start: "seeded",
    options: { ...IMMEDIATE, limits: { maxMembers: 4 } },
    isChecked: false,
  },
  (stage) => {
    for (let second = 0; second < 10; second += 1) {
      stage.pass(1_000);
      stage.atMost("members", Math.max(...stage.sim.peers.map(({ listSize }) => listSize)), 4);
    }
  },
);

scenario(
  "a legacy-protocol peer remembers at most maxDeadMembers dead members",
  {
    peers: 8,
    options: { ...IMMEDIATE, limits: { maxDeadMembers: 1 } },
  },
  (stage) => {
    const { sim } = stage;
    stage.pass(5_000);
    for (const peer of sim.peers.slice(4)) sim.crash(peer);
    stage.pass(15_000);
    for (const { peer } of sim.running) stage.atMost("dead members", peer.stats().deadMembers, 1);
  },
);

scenario(
  "a legacy-protocol peer forgets a dead member after deadRetentionMs",
  {
    peers: 4,
    options: { ...IMMEDIATE, deadRetentionMs: 60_000 },
  },
  (stage) => {
    const { sim } = stage;
    stage.pass(5_000);
    sim.crash(sim.peer(2));
    stage.pass(30_000);
    stage.check("the member is remembered", sim.peer(0).remembers(sim.peer(2).address));
    stage.pass(50_000);
    stage.check(
      "the member is forgotten",
      !sim.running.some((peer) => peer.remembers(sim.peer(2).address)),
    );
  },
);

scenario(
  "a legacy-protocol peer stays listed through repeated stalls of 2.3 s",
  { peers: 5, options: IMMEDIATE },
  (stage) => {
    const { sim } = stage;
    stage.pass(5_000);
    const watch = new ListWatch(sim);
    for (let round = 0; round < 6; round += 1) {
      sim.pause(sim.peer(3));
      stage.pass(2_300);
      sim.resume(sim.peer(3));
      stage.pass(3_000);
    }
    stage.atMost("removals of the slow peer", watch.removals.length, 0);
  },
);

scenario(
  "a legacy-protocol peer announces its leave to a cluster of 40 with at most 17 concurrent calls and 90 kB of traffic",
  { peers: 40, options: IMMEDIATE },
  (stage) => {
    const { sim } = stage;
    stage.pass(3_000);
    const leaver = sim.peer(7);
    const before = leaver.host.counters.bytesSent;
    sim.leave(leaver);
    let most = 0;
    stage.until(
      "the member has left",
      () => {
        most = Math.max(most, leaver.isRunning ? leaver.peer.stats().callsUnderWay : 0);
        return !leaver.isRunning;
      },
      5_000,
    );
    stage.atMost("concurrent calls by the leaver", most, 17);
    stage.atMost("bytes sent by the leaver", leaver.host.counters.bytesSent - before, 90_000);
    stage.until(
      "all peers record the member as left",
      () => sim.running.every(({ peer }) => peer.detail(leaver.address)?.status === "left"),
      10_000,
    );
  },
);

scenario(
  "non-legacy peers and legacy peers agree on the member list after updates, restarts and leaves",
  { peers: 5, originals: 2, start: "seeded" },
  (stage) => {
    const { sim } = stage;
    stage.until("all peers agree", () => sim.agrees, 10_000);
    const lists = (): boolean => sim.originals.every(({ members }) => members.size === 7);
    stage.until("legacy peers list all members", lists, 20_000);
    sim.peer(2).peer.updateInfo({ name: "two" });
    const isTold = (): boolean =>
      sim.originals.every(({ members }) => members.get(sim.peer(2).address) === "two");
    stage.until("legacy peers receive an update", isTold, 10_000);
    sim.originals[0]?.updateInfo("renamed");
    const hears = (): boolean =>
      sim.peers.every(({ peer }) =>
        [...peer.members().values()].some(({ info }) => info.name === "renamed"),
      );
    stage.until("our peers receive a legacy peer's update", hears, 15_000);
    sim.restart(sim.peer(3), "back");
    stage.until(
      "legacy peers list a restarted member",
      () => sim.originals.every(({ members }) => members.get(sim.peer(3).address) === "back"),
      20_000,
    );
    const [original] = sim.originals;
    if (original !== undefined) sim.restart(original);
    stage.until("a restarted legacy peer is back", () => sim.agrees && lists(), 30_000);
    stage.pass(10_000);
    sim.leave(sim.peer(4));
    stage.pass(10_000);
    stage.check(
      "legacy peers remove a member that left",
      sim.originals.every(({ members }) => !members.has(sim.peer(4).address)),
    );
  },
);
