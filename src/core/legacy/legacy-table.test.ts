// The legacy member table: how each change affects the list, which events it emits, and that a table with
// a shared base behaves like one that learnt the same members itself.

import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { RecordSum } from "../base/fingerprint.js";
import { DEFAULT_LIMITS, type Limits } from "../base/limits.js";
import type { PeerRecord } from "../base/record.js";
import { AVAILABLE } from "../membership/availability.js";
import type { MemberEvent } from "../membership/member.js";
import type { MemberEntry } from "./legacy-entry.js";
import { LegacyTable } from "./legacy-table.js";
import type { Claim } from "./precedence.js";
import { SharedPeers } from "./shared-peers.js";

const OWN = "10.0.0.1:7946";
const ALICE = "10.0.0.2:7946";
const BOB = "10.0.0.3:7946";
const CAROL = "10.0.0.4:7946";

function record(address: string, version: number, name = ""): PeerRecord {
  return { address, version, deleted: false, name };
}

function firstHand(of: PeerRecord): Claim {
  return { record: of, source: "first-hand" };
}

function table(limits: Partial<Limits> = {}, base?: SharedPeers) {
  const events: MemberEvent[] = [];
  const members = new LegacyTable({
    own: OWN,
    limits: { ...DEFAULT_LIMITS, ...limits },
    onEvent: (event) => events.push(event),
    base,
  });
  return { members, events };
}

function entryOf(members: LegacyTable, address: string): MemberEntry {
  const entry = members.live(address);
  if (entry === undefined) throw new Error(`${address} is no live member`);
  return entry;
}

function recordsOf(members: LegacyTable, withheld = ""): PeerRecord[] {
  const records: PeerRecord[] = [];
  members.appendRecords(records, ({ address }) => address === withheld);
  return records.sort((a, b) => (a.address < b.address ? -1 : 1));
}

describe("a member", () => {
  test("is listed, and reported once", () => {
    const { members, events } = table();
    expect(members.join(ALICE, firstHand(record(ALICE, 3, "alice")))).toBe(true);
    const member = {
      address: ALICE,
      info: { name: "alice" },
      status: "live",
      ...AVAILABLE,
      version: 3,
    };
    expect(Array.from(members.snapshots("live"))).toEqual([member]);
    expect(events).toEqual([{ type: "member-joined", member }]);
    expect(recordsOf(members)).toEqual([record(ALICE, 3, "alice")]);
    expect(recordsOf(members, ALICE)).toEqual([]);
  });

  test("that fails is reported with the reason, and remembered as failed", () => {
    const { members, events } = table();
    members.join(ALICE, firstHand(record(ALICE, 3, "alice")));
    members.remove(ALICE, "connection refused", 50);
    const member = {
      address: ALICE,
      info: { name: "alice" },
      status: "failed",
      ...AVAILABLE,
      version: 3,
    };
    expect(events.at(-1)).toEqual({
      type: "member-failed",
      member,
      reason: "connection refused",
    });
    expect(Array.from(members.snapshots("live"))).toEqual([]);
    expect(Array.from(members.snapshots("all"))).toEqual([member]);
    expect([members.liveCount, members.deadCount]).toEqual([0, 1]);
    expect(members.live(ALICE)).toBeUndefined();
    expect(members.get(ALICE)?.deadAtMs).toBe(50);
    expect(recordsOf(members)).toEqual([]);
  });

  test("that was said to leave is reported as left, unless that claim was cleared", () => {
    for (const heardSince of [false, true]) {
      const { members, events } = table();
      members.join(ALICE, firstHand(record(ALICE, 3)));
      members.setSaidToLeave(entryOf(members, ALICE), true);
      if (heardSince) members.setSaidToLeave(entryOf(members, ALICE), false);
      members.remove(ALICE, "connection refused", 50);
      expect(events.at(-1)?.type).toBe(heardSince ? "member-failed" : "member-left");
    }
  });

  test("that is dead already is not removed again", () => {
    const { members, events } = table();
    members.join(ALICE, firstHand(record(ALICE, 3)));
    members.remove(ALICE, "connection refused", 50);
    members.remove(ALICE, "connection refused", 60);
    members.remove(BOB, "connection refused", 60);
    expect(events.length).toBe(2);
    expect(members.get(ALICE)?.deadAtMs).toBe(50);
  });

  test("is reported as updated if its name changes, but not if only its version does", () => {
    const { members, events } = table();
    members.join(ALICE, firstHand(record(ALICE, 3, "alice")));
    members.acceptRelayed(entryOf(members, ALICE), record(ALICE, 4, "alice"));
    expect(events.length).toBe(1);
    members.acceptRelayed(entryOf(members, ALICE), record(ALICE, 5, "renamed"));
    expect(events.at(-1)).toMatchObject({
      type: "member-updated",
      member: { info: { name: "renamed" }, version: 5 },
    });
    expect(recordsOf(members)).toEqual([record(ALICE, 5, "renamed")]);
  });

  test("never has our own address", () => {
    const { members, events } = table();
    expect(members.join(OWN, firstHand(record(OWN, 3)))).toBe(false);
    expect([members.liveCount, events.length]).toEqual([0, 0]);
  });
});

describe("the ceiling", () => {
  test.each([
    ["is absent while the version only rises", [3, 5], -1],
    ["is the version before a drop", [7, 0], 7],
    ["does not change with a second drop", [7, 2, 0], 7],
    ["stays until the version exceeds it", [7, 0, 6, 7], 7],
    ["is removed once the version exceeds it", [7, 0, 8], -1],
  ])("%s", (_, versions, ceiling) => {
    const { members } = table();
    const [first = 0, ...later] = versions;
    members.join(ALICE, firstHand(record(ALICE, first)));
    for (const version of later) {
      const entry = entryOf(members, ALICE);
      members.adoptFirstHand(entry, record(ALICE, version), entry.claim.record.version);
    }
    expect(entryOf(members, ALICE).ceiling).toBe(ceiling);
  });

  test("is also set by another name at the held version", () => {
    const { members } = table();
    members.join(ALICE, firstHand(record(ALICE, 7, "before")));
    members.adoptFirstHand(entryOf(members, ALICE), record(ALICE, 7, "after"), 7);
    expect(entryOf(members, ALICE).ceiling).toBe(7);
  });

  test("is set when a dead member returns with a lower version", () => {
    const { members } = table();
    members.join(ALICE, firstHand(record(ALICE, 7)));
    members.remove(ALICE, "connection refused", 50);
    members.join(ALICE, firstHand(record(ALICE, 0)));
    expect(entryOf(members, ALICE).ceiling).toBe(7);
    expect(members.deadCount).toBe(0);
  });
});

describe("a member's first-hand record", () => {
  function heardMeanwhile(): LegacyTable {
    const { members } = table();
    members.join(ALICE, firstHand(record(ALICE, 3, "when we asked")));
    members.acceptRelayed(entryOf(members, ALICE), record(ALICE, 5, "meanwhile"));
    return members;
  }

  test.each([3, 4])(
    "at version %d loses to a newer record that was relayed during the call",
    (version) => {
      const members = heardMeanwhile();
      members.adoptFirstHand(entryOf(members, ALICE), record(ALICE, version, "answer"), 3);
      expect(recordsOf(members)).toEqual([record(ALICE, 5, "meanwhile")]);
      expect(entryOf(members, ALICE).ceiling).toBe(-1);
    },
  );

  test("below the version held when the call began still counts as a drop", () => {
    const members = heardMeanwhile();
    members.adoptFirstHand(entryOf(members, ALICE), record(ALICE, 2, "answer"), 3);
    expect(recordsOf(members)).toEqual([record(ALICE, 2, "answer")]);
    expect(entryOf(members, ALICE).ceiling).toBe(5);
  });
});

describe("the table's limits", () => {
  test("the peer itself counts towards maxMembers", () => {
    const { members } = table({ maxMembers: 3 });
    expect(members.join(ALICE, firstHand(record(ALICE, 1)))).toBe(true);
    expect(members.isFull).toBe(false);
    expect(members.join(BOB, firstHand(record(BOB, 1)))).toBe(true);
    expect(members.isFull).toBe(true);
    expect(members.join(CAROL, firstHand(record(CAROL, 1)))).toBe(false);
    members.remove(ALICE, "connection refused", 50);
    expect(members.join(CAROL, firstHand(record(CAROL, 1)))).toBe(true);
  });

  test("the oldest dead member is forgotten first", () => {
    const { members } = table({ maxDeadMembers: 2 });
    for (const [index, address] of [CAROL, ALICE, BOB].entries()) {
      members.join(address, firstHand(record(address, 1)));
      members.remove(address, "connection refused", index);
    }
    expect(Array.from(members.snapshots("all"), (member) => member.address)).toEqual([ALICE, BOB]);
  });

  test("no dead member is remembered if maxDeadMembers is 0", () => {
    const { members } = table({ maxDeadMembers: 0 });
    members.join(ALICE, firstHand(record(ALICE, 1)));
    members.remove(ALICE, "connection refused", 50);
    expect(members.deadCount).toBe(0);
    expect(members.get(ALICE)).toBeUndefined();
  });

  test("old dead members are forgotten, but a member that rejoined is not", () => {
    const { members } = table();
    for (const [index, address] of [ALICE, BOB, CAROL].entries()) {
      members.join(address, firstHand(record(address, 1)));
      members.remove(address, "connection refused", index * 100);
    }
    members.join(ALICE, firstHand(record(ALICE, 2)));
    members.forgetDeadBefore(200);
    expect(members.get(BOB)).toBeUndefined();
    expect(members.get(CAROL)?.status).toBe("failed");
    expect(members.live(ALICE)).toBeDefined();
  });
});

test("a dead member is picked at random, all equally likely", () => {
  const { members } = table();
  expect(members.pickDead(() => 0)).toBeUndefined();
  for (const address of [ALICE, BOB, CAROL]) {
    members.join(address, firstHand(record(address, 1)));
    members.remove(address, "connection refused", 0);
  }
  const picked = [0, 0.34, 0.67, 0.999].map((chance) => members.pickDead(() => chance));
  expect(picked).toEqual([ALICE, BOB, CAROL, CAROL]);
});

describe("a base", () => {
  const shared = [OWN, ALICE, BOB].map((address) => record(address, 5, "shared"));
  interface Step {
    readonly type: "join" | "adopt" | "accept" | "mark" | "remove" | "forget";
    readonly address: string;
    readonly version: number;
    readonly name: string;
    readonly askedVersion: number;
  }
  const steps: fc.Arbitrary<Step> = fc.record({
    type: fc.constantFrom("join", "adopt", "accept", "mark", "remove", "forget"),
    address: fc.constantFrom(ALICE, BOB, CAROL),
    version: fc.nat({ max: 9 }),
    name: fc.constantFrom("shared", "other"),
    askedVersion: fc.integer({ min: -1, max: 9 }),
  });

  function act(members: LegacyTable, step: Step): void {
    const { type, address, version, name, askedVersion } = step;
    const entry = members.live(address);
    const said = record(address, version, name);
    if (type === "join" && entry === undefined) members.join(address, firstHand(said));
    if (type === "forget") members.forgetDeadBefore(version);
    if (entry === undefined) return;
    if (type === "adopt") members.adoptFirstHand(entry, said, askedVersion);
    if (type === "accept") members.acceptRelayed(entry, said);
    if (type === "mark") members.setSaidToLeave(entry, true);
    if (type === "remove") members.remove(address, "connection refused", version);
  }

  function stateOf(members: LegacyTable) {
    const entries = [ALICE, BOB, CAROL].map((address) => members.get(address));
    const addresses = members.liveAddresses().sort();
    const { liveCount, deadCount, isFull } = members;
    const fingerprint = members.fingerprint(record(OWN, 1));
    const records = recordsOf(members);
    return { entries, addresses, liveCount, deadCount, isFull, fingerprint, records };
  }

  function expectFingerprintOfRecords(members: LegacyTable): void {
    const sum = new RecordSum();
    for (const each of recordsOf(members)) sum.add(each);
    const own = record(OWN, 1);
    expect(members.fingerprint(own)).toEqual(sum.fingerprintWith(own));
  }

  test("gives the same results as a table that learnt the same members, after any operations", () => {
    fc.assert(
      fc.property(fc.array(steps, { maxLength: 30 }), (history) => {
        const based = table({ maxMembers: 4 }, new SharedPeers(shared));
        const learnt = table({ maxMembers: 4 });
        for (const each of shared) learnt.members.join(each.address, firstHand(each));
        learnt.events.length = 0;
        expect(stateOf(based.members)).toEqual(stateOf(learnt.members));
        for (const each of history) {
          act(based.members, each);
          act(learnt.members, each);
          expect(stateOf(based.members)).toEqual(stateOf(learnt.members));
          expectFingerprintOfRecords(based.members);
        }
        expect(based.events).toEqual(learnt.events);
      }),
    );
  });

  test("is not changed by a table that shares it", () => {
    fc.assert(
      fc.property(fc.array(steps, { maxLength: 30 }), (history) => {
        const base = new SharedPeers(shared);
        const { members } = table({}, base);
        for (const each of history) act(members, each);
        expect(stateOf(table({}, base).members)).toEqual(
          stateOf(table({}, new SharedPeers(shared)).members),
        );
      }),
    );
  });
});

test("after a sleep, only members that have answered since waking are passed on", () => {
  const { members } = table();
  const records = [record(ALICE, 1), record(BOB, 1)];
  for (const each of records) members.join(each.address, firstHand(each));
  members.touch(ALICE, 999);
  members.touch(BOB, 1_000);
  members.onAway(3_600_000, 1_000);
  expect(members.withoutUnheard(records)).toEqual([record(BOB, 1)]);
});
