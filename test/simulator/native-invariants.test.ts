// The checkers of the native protocol can fail: for each invariant, cores that are broken in a way
// that only it forbids are caught under exactly its name, and the sound core passes the same scenarios.

import { afterEach, describe, expect, test, vi } from "vitest";
import { DEFAULT_LIMITS } from "../../src/base/core/limits.js";
import type { PeerInfo } from "../../src/base/core/record.js";
import type * as SendingModule from "../../src/legacy/core/outgoing-records.js";
import type * as DetectorModule from "../../src/membership/core/detection/detector.js";
import type * as LinkTableModule from "../../src/membership/core/links/link-table.js";
import type * as NativeCoreModule from "../../src/membership/core/node.js";
import type * as SketchModule from "../../src/membership/core/replication/sketch.js";
import type * as DigestModule from "../../src/membership/core/replication/table-digest.js";
import { deadRecord, type MemberRecord } from "../../src/membership/core/table/member-record.js";
import type * as TableModule from "../../src/membership/core/table/membership-table.js";
import type * as MergeModule from "../../src/membership/core/table/merge.js";
import type * as OwnMemberModule from "../../src/membership/core/table/own-member.js";
import type * as RecordHashModule from "../../src/membership/core/table/record-hash.js";
import type { NativeRules } from "../../src/simulator/checkers/native-rules.js";
import { type Invariant, STATE_INVARIANTS } from "../../src/simulator/checkers/violation.js";
import type { Simulator } from "../../src/simulator/world/simulator.js";
import type { SimulatorOptions } from "../../src/simulator/world/simulator-options.js";

/** What a scenario has: a cluster of eight, and what makes it run. */
interface Stage {
  readonly sim: Simulator;
  readonly checker: NativeRules;
}

interface Broken {
  readonly invariant: Invariant;
  readonly how: string;
  /** The module of src/ that is replaced. */
  readonly module: string;
  /** Gives what of the module is replaced. */
  readonly replace: (sound: never) => object;
  readonly options?: Partial<SimulatorOptions>;
  readonly scenario: (stage: Stage) => void;
}

const LIMITS = { maxDeadMembers: 2, maxLinks: 32 };

/** All that wants to be known is asked at the end of every scenario. */
function endWithAgreement({ sim, checker }: Stage): void {
  sim.heal();
  // What is wrong already is known, and such peers may take long to show that they never agree.
  if (checker.violations.length > 0) return;
  checker.checkAgreement(60_000);
}

/** Updates, a crash, a restart and a partition, none of which a sound core minds. */
function troubledHour(stage: Stage): void {
  const { sim } = stage;
  sim.runFor(3_000);
  sim.peer(2).peer.updateInfo({ name: "updated", metadata: { role: "reader" } });
  sim.runFor(2_000);
  sim.crash(sim.peer(6));
  sim.runFor(8_000);
  sim.restart(sim.peer(6), "restarted");
  sim.runFor(3_000);
  sim.partition(sim.peers.slice(0, 4), sim.peers.slice(4));
  sim.runFor(10_000);
  endWithAgreement(stage);
}

/** One peer dead for good, while the others go on. */
function lastingCrash(stage: Stage): void {
  const { sim } = stage;
  sim.runFor(3_000);
  sim.crash(sim.peer(6));
  sim.runFor(15_000);
  endWithAgreement(stage);
}

/** A core is told to forget a live member, past the check of its peer. */
function forgetLive(stage: Stage): void {
  const { sim } = stage;
  sim.runFor(3_000);
  const { native, host } = sim.peer(0);
  native?.forget(sim.peer(1).address, host.monotonicMs());
  sim.runFor(3_000);
  endWithAgreement(stage);
}

/** Updates travel, and nobody is in trouble. */
function calmWeather(stage: Stage): void {
  const { sim } = stage;
  for (let round = 0; round < 10; round += 1) {
    sim.peer(round % 8).peer.updateInfo({ name: `round ${round}` });
    sim.runFor(1_000);
  }
  endWithAgreement(stage);
}

/** All write more than there is room for together, and then nothing. */
function muchMetadata(stage: Stage): void {
  const { sim } = stage;
  sim.runFor(3_000);
  const write = (metadata: PeerInfo["metadata"]): void => {
    for (const { name, peer } of sim.peers) peer.updateInfo({ name, metadata });
  };
  write({ notes: "n".repeat(4_000) });
  sim.runFor(5_000);
  write({});
  endWithAgreement(stage);
}

/** Two sides declare one peer failed apart from each other, by clocks that differ. */
function declarationsOfTwoClocks(stage: Stage): void {
  const { sim } = stage;
  sim.runFor(3_000);
  // Half of all, so that each side has clocks of its own.
  for (const index of [0, 1, 2, 3]) {
    sim.jumpClock(sim.peer(index), 3_600_000);
    sim.restart(sim.peer(index));
    sim.runFor(3_000);
  }
  sim.partition(sim.peers.slice(0, 4), sim.peers.slice(4));
  sim.crash(sim.peer(7));
  sim.runFor(10_000);
  endWithAgreement(stage);
}

/** The seed is started anew, and then others, which hear of both its boots. */
function restarts(stage: Stage): void {
  const { sim } = stage;
  sim.runFor(3_000);
  for (const index of [0, 3, 4]) {
    sim.restart(sim.peer(index), `anew ${index}`);
    sim.runFor(1_000);
  }
  endWithAgreement(stage);
}

/** Many join at once through one seed, then most of them go. */
function massJoinAndExit(stage: Stage): void {
  const { sim } = stage;
  sim.runFor(5_000);
  for (const peer of sim.peers.slice(4)) sim.crash(peer);
  sim.runFor(10_000);
  endWithAgreement(stage);
}

/** Two halves cannot reach each other for long. */
function split(stage: Stage): void {
  const { sim } = stage;
  sim.runFor(3_000);
  sim.partition(sim.peers.slice(0, 4), sim.peers.slice(4));
  sim.runFor(10_000);
  endWithAgreement(stage);
}

/** Many join at once through one seed. */
function massJoin({ sim }: Stage): void {
  sim.runFor(1_000);
}

/** Something in between resets all connections of one peer after the other. */
function resets(stage: Stage): void {
  const { sim } = stage;
  sim.runFor(3_000);
  for (const peer of sim.peers) {
    sim.resetConnections(peer);
    sim.runFor(1_000);
  }
  endWithAgreement(stage);
}

/** An original is renamed some times, and then starts anew under another name. */
function restartedOriginal(stage: Stage): void {
  const { sim } = stage;
  const original = sim.originals[0];
  if (original === undefined) throw new Error("there is no original");
  sim.runFor(5_000);
  for (const name of ["one", "two", "three"]) original.updateInfo(name);
  sim.runFor(5_000);
  sim.restart(original, "anew");
  sim.runFor(10_000);
  endWithAgreement(stage);
}

function declareFailed(
  context: DetectorModule.DetectorContext,
  address: string,
  now: number,
): void {
  const { table, wallClock, rumorSender } = context;
  const record = table.live(address)?.record;
  if (record !== undefined)
    rumorSender.announce(deadRecord(record, "failed", wallClock.expiry(now)), now);
  table.forgetExcess();
}

const BROKEN: readonly Broken[] = [
  {
    invariant: "owner-writes",
    how: "takes versions of others for higher than their owner wrote",
    module: "membership/core/table/membership-table",
    replace: ({ MembershipTable }: typeof TableModule) => ({
      MembershipTable: class extends MembershipTable {
        override merge(record: MemberRecord): MemberRecord | undefined {
          const isOwn = record.address === this.own.address;
          return super.merge(isOwn ? record : { ...record, version: record.version | 1 });
        }
      },
    }),
    scenario: troubledHour,
  },
  {
    invariant: "owner-writes",
    how: "raises the incarnation of another whom it hears from",
    module: "membership/core/table/membership-table",
    replace: ({ MembershipTable }: typeof TableModule) => ({
      MembershipTable: class extends MembershipTable {
        override setUnreachable(address: string, isUnreachable: boolean): void {
          const record = this.get(address)?.record;
          super.setUnreachable(address, isUnreachable);
          if (isUnreachable || record?.status !== "failed") return;
          const incarnation = record.incarnation + 1;
          this.merge({ ...record, incarnation, status: "live", expiresAt: 0 });
        }
      },
    }),
    scenario: split,
  },
  {
    invariant: "owner-writes",
    how: "takes an earlier boot for the later one",
    module: "membership/core/table/merge",
    replace: ({ mergeRecords }: typeof MergeModule) => ({
      mergeRecords: (a: MemberRecord, b: MemberRecord): MemberRecord => {
        if (a.generation === b.generation) return mergeRecords(a, b);
        return a.generation < b.generation ? a : b;
      },
    }),
    scenario: restarts,
  },
  {
    invariant: "owner-writes",
    how: "writes two infos at one version",
    module: "membership/core/table/own-member",
    replace: ({ writeInfo, wholeRecord }: typeof OwnMemberModule) => ({
      writeInfo: (own: MemberRecord, info: PeerInfo): OwnMemberModule.OwnWrite => {
        const { record } = writeInfo(own, { ...info, name: `z ${info.name}` });
        const again = { ...record, version: own.version };
        return { record: again, sent: wholeRecord(again) };
      },
    }),
    scenario: calmWeather,
  },
  {
    invariant: "returns-by-itself",
    how: "forgets who is dead before its time",
    module: "membership/core/table/membership-table",
    replace: ({ MembershipTable }: typeof TableModule) => ({
      MembershipTable: class extends MembershipTable {
        override forgetExpired(nowMinutes: number): void {
          super.forgetExpired(nowMinutes + 100_000);
        }
      },
    }),
    scenario: lastingCrash,
  },
  {
    invariant: "merge-order",
    how: "leaves the expiry of a declaration to whoever passed it first",
    module: "membership/core/table/merge",
    replace: ({ mergeRecords }: typeof MergeModule) => ({
      mergeRecords: (a: MemberRecord, b: MemberRecord): MemberRecord => {
        const isOneDeclaration = a.status === b.status && a.incarnation === b.incarnation;
        return mergeRecords(a, isOneDeclaration ? { ...b, expiresAt: a.expiresAt } : b);
      },
    }),
    scenario: declarationsOfTwoClocks,
  },
  {
    invariant: "fingerprint",
    how: "forgets to take out of it what was replaced",
    module: "membership/core/replication/table-digest",
    replace: ({ TableDigest }: typeof DigestModule) => ({
      TableDigest: class extends TableDigest<MemberRecord> {
        override subtract(): void {}
      },
    }),
    scenario: lastingCrash,
  },
  {
    invariant: "fingerprint",
    how: "leaves what was replaced in the sketch",
    module: "membership/core/replication/sketch",
    replace: ({ Sketch }: typeof SketchModule) => ({
      Sketch: class extends Sketch {
        override subtract(): void {}
      },
    }),
    scenario: lastingCrash,
  },
  {
    invariant: "fingerprint",
    how: "leaves the info out of it, so that different lists look equal",
    module: "membership/core/table/record-hash",
    replace: ({ hashOf }: typeof RecordHashModule) => ({
      hashOf: (record: MemberRecord) =>
        hashOf({ ...record, name: "", version: 0, metadata: new Map() }),
    }),
    scenario: (stage) => {
      stage.sim.runFor(5_000);
      stage.sim.peer(3).peer.updateInfo({ name: "updated just now" });
      endWithAgreement(stage);
    },
  },
  {
    invariant: "agreement",
    how: "never dials again who is dead",
    module: "membership/core/discovery/dial-queue",
    replace: ({ DialQueue }: { DialQueue: new () => { suggest(): void } }) => ({
      DialQueue: class extends DialQueue {
        override suggest(): undefined {}
      },
    }),
    options: { start: "converged" },
    scenario: split,
  },
  {
    invariant: "agreement",
    how: "does not take in what another wrote",
    module: "membership/core/table/membership-table",
    replace: ({ MembershipTable }: typeof TableModule) => ({
      MembershipTable: class extends MembershipTable {
        override merge(record: MemberRecord): MemberRecord | undefined {
          const held = this.get(record.address)?.record;
          const isOwn = record.address === this.own.address;
          const isUpdate = held?.generation === record.generation && held.version < record.version;
          return !isOwn && isUpdate ? undefined : super.merge(record);
        }
      },
    }),
    scenario: calmWeather,
  },
  {
    invariant: "no-false-removal",
    how: "declares a member failed that another only asks about",
    module: "membership/core/detection/detector",
    replace: ({ Detector }: typeof DetectorModule) => ({
      Detector: class extends Detector {
        constructor(context: DetectorModule.DetectorContext) {
          super(context);
          this.frames["indirect-probe"] = (_, { address }, now) =>
            declareFailed(context, address, now);
        }
      },
    }),
    options: {
      options: { probeTimeoutMs: 40 },
      network: { latency: { oneWayMs: 5, jitterMs: 10 } },
    },
    scenario: calmWeather,
  },
  {
    invariant: "no-false-removal",
    how: "takes a broken link for a declaration",
    module: "membership/core/detection/detector",
    replace: ({ Detector }: typeof DetectorModule) => ({
      Detector: class extends Detector {
        constructor(context: DetectorModule.DetectorContext) {
          super(context);
          this.facts["peer-lost"] = ({ address }, now) => declareFailed(context, address, now);
        }
      },
    }),
    scenario: resets,
  },
  {
    invariant: "no-false-removal",
    how: "forgets whoever it is told to",
    module: "membership/core/node",
    replace: ({ Node }: typeof NativeCoreModule) => ({
      Node: class extends Node {
        override lists(): boolean {
          return false;
        }
      },
    }),
    scenario: forgetLive,
  },
  {
    invariant: "limits",
    how: "remembers all who ever went",
    module: "membership/core/table/membership-table",
    replace: ({ MembershipTable }: typeof TableModule) => ({
      MembershipTable: class extends MembershipTable {
        override forgetExcess(): void {}
      },
    }),
    scenario: massJoinAndExit,
  },
  {
    invariant: "limits",
    how: "takes as many links as others open",
    module: "membership/core/links/link-table",
    replace: ({ LinkTable }: typeof LinkTableModule) => ({
      LinkTable: class extends LinkTable {
        override get isFull(): boolean {
          return false;
        }
      },
    }),
    options: { peers: 40 },
    scenario: massJoin,
  },
  {
    invariant: "limits",
    how: "holds whatever metadata others write",
    module: "membership/core/table/membership-table",
    replace: ({ MembershipTable }: typeof TableModule) => ({
      MembershipTable: class extends MembershipTable {
        override hasRoomForMetadata(): boolean {
          return true;
        }
      },
    }),
    options: { options: { limits: { maxMetadataOfAllBytes: 20_000 } } },
    scenario: muchMetadata,
  },
  {
    invariant: "original-unharmed",
    how: "sends originals what it holds of them",
    module: "legacy/core/outgoing-records",
    replace: (_sound: typeof SendingModule) => {
      type Held = Parameters<typeof SendingModule.answerTo>;
      const all = (own: Held[1], members: Held[2]) => {
        const records = [own];
        members.appendRecords(records, () => false);
        return records;
      };
      return {
        recordsFor: (_to: string, own: Held[1], members: Held[2]) => all(own, members),
        answerTo: (_records: unknown, own: Held[1], members: Held[2]) => all(own, members),
      };
    },
    options: { originals: 1 },
    scenario: restartedOriginal,
  },
];

/** The scenario with whatever core is loaded now; the violations by name. */
async function violationsOf({ options, scenario }: Broken): Promise<string[]> {
  const { Simulator } = await import("../../src/simulator/world/simulator.js");
  const { NativeRules } = await import("../../src/simulator/checkers/native-rules.js");
  const limits = { ...LIMITS, ...options?.options?.limits };
  const sim = new Simulator({
    seed: 1,
    peers: 8,
    ...options,
    options: { pingPeriodMs: 200, ...options?.options, limits },
  });
  const checker = new NativeRules(sim, { limits: { ...DEFAULT_LIMITS, ...limits } });
  sim.observe(checker);
  scenario({ sim, checker });
  return checker.violations.map(({ invariant, message }) => `${invariant}: ${message}`);
}

/** The name before the colon. */
function namesOf(violations: readonly string[]): Set<string> {
  return new Set(violations.map((violation) => violation.slice(0, violation.indexOf(":"))));
}

afterEach(() => {
  for (const { module } of BROKEN) vi.doUnmock(`../../src/${module}.js`);
  vi.resetModules();
});

describe.each(STATE_INVARIANTS)("the native checker of %s", (invariant) => {
  const broken = BROKEN.filter((one) => one.invariant === invariant);

  test("is tried on a broken core", () => {
    expect(broken).not.toEqual([]);
  });

  test.each(broken)("catches a core that $how", async (one) => {
    const path = `../../src/${one.module}.js`;
    vi.resetModules();
    const sound = await vi.importActual<object>(path);
    vi.doMock(path, () => ({ ...sound, ...one.replace(sound as never) }));
    const violations = await violationsOf(one);
    const names = namesOf(violations);
    // Peers that hold what they should not may never agree: that is what follows, not what is wrong.
    if (invariant !== "agreement") names.delete("agreement");
    expect(names).toEqual(new Set([invariant]));
  });

  test.each(broken)("has nothing to say of the sound core where another $how", async (one) => {
    vi.resetModules();
    expect(await violationsOf(one)).toEqual([]);
  });
});
