// Tests the table's invariants: after any input, its digest matches its records, its neighbours match a full search,
// and its counts are within their limits.

import { describe, expect, test } from "vitest";
import { forged } from "../../../../test/support/lone-node.js";
import { loneParts } from "../../../../test/support/lone-parts.js";
import { addressOf, changed, nativeRecord } from "../../../../test/support/native-records.js";
import { seededRandom } from "../../../../test/support/seeded-random.js";
import { DEFAULT_LIMITS, type Limits } from "../../../base/core/limits.js";
import { type Random, randomIndex } from "../../../base/core/random.js";
import type { MemberRecord } from "./member-record.js";
import { MembershipTable, type TableChange } from "./membership-table.js";
import { hashOf } from "./record-hash.js";
import { FULL_MESH_MEMBERS, NeighbourSearch, ringPositions } from "./rings.js";
import { SharedMembers } from "./shared-members.js";
import { Sketch } from "./sketch.js";
import { KEPT_SYMBOLS, TableDigest } from "./table-digest.js";
import type { TableEntry } from "./table-entry.js";

const OWN = nativeRecord(addressOf(0), { name: "own" });

interface Setup {
  readonly limits?: Partial<Limits>;
  readonly base?: SharedMembers;
  readonly own?: MemberRecord;
  readonly changes?: TableChange[];
}

function newTable({ limits = {}, base, own = OWN, changes = [] }: Setup = {}): MembershipTable {
  const onChange = (change: TableChange) => void changes.push(change);
  return new MembershipTable({ own, limits: { ...DEFAULT_LIMITS, ...limits }, base, onChange });
}

function entryOf(table: MembershipTable, address: string): TableEntry {
  const entry = table.get(address);
  if (entry === undefined) throw new Error(`${address} is not held`);
  return entry;
}

function isListed({ record, isUnreachable }: TableEntry): boolean {
  return record.status === "live" && !isUnreachable;
}

/** The neighbours of a member, found by a full search. */
function searchedAmongAll(table: MembershipTable, address: string): Set<string> {
  const listed = [...table.entries()].filter(isListed);
  const eligible = listed.filter((entry) => !entry.isSuspected && entry.address !== address);
  if (listed.length <= FULL_MESH_MEMBERS) return new Set(eligible.map((entry) => entry.address));
  const search = new NeighbourSearch(entryOf(table, address));
  for (const entry of eligible) search.offer(entry);
  return search.addresses;
}

/** Checks everything that a table maintains incrementally against a recomputation from its entries. */
function expectConsistent(table: MembershipTable): void {
  const entries = [...table.entries()];
  const records = entries.map(({ record }) => record);
  expect(new Set(entries.map(({ address }) => address)).size).toBe(entries.length);
  for (const entry of entries) expect(table.get(entry.address)).toBe(entry);
  const sum = new TableDigest();
  for (const record of records) sum.add(record);
  expect(table.fingerprint).toEqual(sum.fingerprint);
  expect(table.symbols(KEPT_SYMBOLS)).toEqual(sum.sketch.symbols);
  const long = new Sketch(100);
  for (const record of records) long.add(hashOf(record).item);
  expect(table.symbols(100)).toEqual(long.symbols);
  expect(table.symbols(10)).toEqual(long.symbols.slice(0, 10));
  expect(table.liveCount).toBe(entries.filter(isListed).length);
  expect(table.deadCount).toBe(records.filter(({ status }) => status !== "live").length);
  const mayBeBack = entries.filter(
    ({ record, isUnreachable }) => record.status === "failed" || isUnreachable,
  );
  expect(table.failed().sort()).toEqual(mayBeBack.map(({ address }) => address).sort());
  expect(table.neighbours()).toEqual(searchedAmongAll(table, OWN.address));
}

/** Returns a function that applies one random change to a member, and has the same effect on any table. */
function randomStep(members: number, random: Random): (table: MembershipTable) => void {
  const address = addressOf(1 + randomIndex(members - 1, random));
  const chance = random();
  const flag = random() < 0.5;
  if (chance < 0.2) return (table) => table.setSuspected(address, flag);
  if (chance < 0.3) return (table) => table.setUnreachable(address, flag);
  if (chance < 0.34) return (table) => table.forgetExpired(100);
  const seed = random() * 2 ** 32;
  return (table) => {
    const held = table.get(address)?.record;
    table.merge(held === undefined ? nativeRecord(address) : changed(held, seededRandom(seed)));
  };
}

function recordsUpTo(members: number): MemberRecord[] {
  return Array.from({ length: members }, (_, index) =>
    index === 0 ? OWN : nativeRecord(addressOf(index)),
  );
}

// The sizes are chosen around the largest cluster in which all members are neighbours (a full mesh), and well above
// that size.
describe.each([2, 9, 11, 12, 40])("a membership table of %i members", (members) => {
  test.each(["alone", "on a shared list"])(
    "a membership table keeps its digest, counts and neighbours consistent with its records after each random change (%s)",
    (kind) => {
      const base = kind === "alone" ? undefined : new SharedMembers(recordsUpTo(members));
      const random = seededRandom(members);
      for (let run = 0; run < 4; run += 1) {
        const table = newTable(base === undefined ? {} : { base });
        expectConsistent(table);
        for (let step = 0; step < 60; step += 1) {
          const version = table.listVersion;
          const before = table.neighbours();
          randomStep(members, random)(table);
          expectConsistent(table);
          // The neighbours must not change unless `listVersion` changes too, because the code that maintains links
          // checks only `listVersion`.
          if (table.listVersion === version) expect(table.neighbours()).toEqual(before);
        }
      }
    },
  );

  test("a membership table has the same fingerprint and neighbours whether it shares its initial members with other tables or stores them itself", {
    tags: "slow",
  }, () => {
    const records = recordsUpTo(members);
    const shared = newTable({ base: new SharedMembers(records) });
    const alone = newTable();
    for (const record of records) alone.merge(record);
    const random = seededRandom(100 + members);
    for (let step = 0; step < 200; step += 1) {
      const happen = randomStep(members, random);
      happen(shared);
      happen(alone);
      expect(shared.fingerprint).toEqual(alone.fingerprint);
      for (const { address } of alone.entries()) {
        const around = entryOf(shared, address);
        expect(shared.neighboursOf(around)).toEqual(alone.neighboursOf(entryOf(alone, address)));
      }
    }
  });
});

test("changing a membership table modifies neither its shared list of initial members nor other tables built on that list", () => {
  const base = new SharedMembers(recordsUpTo(20));
  const [one, two] = [newTable({ base }), newTable({ base })];
  const untouched = two.records();
  const random = seededRandom(7);
  for (let step = 0; step < 200; step += 1) randomStep(20, random)(one);
  expect(one.fingerprint).not.toEqual(two.fingerprint);
  expect(two.records()).toEqual(untouched);
  expectConsistent(two);
  expect([...base.entries.values()].every((entry) => isListed(entry) && !entry.isSuspected)).toBe(
    true,
  );
});

test("a membership table built on a shared member list finds the correct ring neighbours even if two members hash to the same position", {
  tags: "slow",
}, () => {
  // Find two addresses that hash to the same position on the first of the rings that determine neighbours.
  const seen = new Map<number, number>();
  let twins: readonly [number, number] | undefined;
  for (let index = 1; twins === undefined; index += 1) {
    const position = ringPositions(addressOf(index))[0] ?? 0;
    const other = seen.get(position);
    if (other !== undefined) twins = [other, index];
    seen.set(position, index);
  }
  const others = Array.from({ length: 300 }, (_, index) => index + 1).filter(
    (index) => !twins.includes(index),
  );
  for (const order of [twins, twins.toReversed()]) {
    const members = [...order, ...others].map((index) => nativeRecord(addressOf(index)));
    const shared = newTable({ base: new SharedMembers([OWN, ...members]) });
    for (const { address } of members) {
      const around = entryOf(shared, address);
      expect(shared.neighboursOf(around)).toEqual(searchedAmongAll(shared, address));
    }
  }
});

test("peers with equal member lists compute the same watchers, in whatever order the records arrived", () => {
  const random = seededRandom(5);
  const records = recordsUpTo(60).map((record) =>
    random() < 0.3 ? changed(record, random) : record,
  );
  const [first, second] = [records[0], records[1]];
  if (first === undefined || second === undefined) throw new Error("there are sixty");
  const one = newTable({ own: first });
  const two = newTable({ own: second });
  for (const record of records) one.merge(record);
  for (const record of records.toReversed()) {
    two.merge(nativeRecord(record.address));
    two.merge(record);
  }
  expect(two.fingerprint).toEqual(one.fingerprint);
  for (const { address } of records) {
    const watchers = one.neighboursOf(entryOf(one, address));
    expect(two.neighboursOf(entryOf(two, address))).toEqual(watchers);
    expect(watchers.has(address)).toBe(false);
    expect(watchers.size).toBeGreaterThan(4);
  }
  // The neighbour relation is symmetric: if one peer has the other as a neighbour, the reverse also holds.
  const isNeighbour = one.neighbours().has(second.address);
  expect(two.neighbours().has(first.address)).toBe(isNeighbour);
});

describe("the membership table's onChange callback", () => {
  test("the membership table passes a member's old and new record and listed state to onChange on each change", () => {
    const changes: TableChange[] = [];
    const table = newTable({ changes });
    changes.length = 0;
    const address = addressOf(1);
    const live = nativeRecord(address);
    const failed = { ...live, status: "failed" as const, expiresAt: 100 };
    expect(table.merge(live)).toBe(live);
    expect(table.merge({ ...live })).toBeUndefined();
    expect(table.merge(failed)).toEqual(failed);
    expect(table.merge(live)).toBeUndefined();
    table.forgetExpired(100);
    expect(changes).toEqual([
      { address, before: undefined, after: live, wasListed: false, isListed: true, reason: "" },
      { address, before: live, after: failed, wasListed: true, isListed: false, reason: "" },
      { address, before: failed, after: undefined, wasListed: false, isListed: false, reason: "" },
    ]);
  });

  test("marking a member unreachable unlists it without changing the table's fingerprint, and a newer record lists the member again", () => {
    const changes: TableChange[] = [];
    const table = newTable({ changes });
    const address = addressOf(1);
    const live = nativeRecord(address);
    table.merge(live);
    const { fingerprint } = table;
    changes.length = 0;
    table.setUnreachable(address, true);
    expect(table.fingerprint).toEqual(fingerprint);
    expect([table.live(address), table.liveCount]).toEqual([undefined, 1]);
    table.merge({ ...live, version: 2 });
    expect(table.live(address)?.record.version).toBe(2);
    expect(changes.map(({ wasListed, isListed }) => [wasListed, isListed])).toEqual([
      [true, false],
      [false, true],
    ]);
  });
});

describe("the table's limits", () => {
  const limits = { maxMembers: 5, maxDeadMembers: 3 };
  const dead = (index: number, expiresAt: number) =>
    nativeRecord(addressOf(index), { status: "failed", expiresAt });

  test("a full membership table rejects new live members, but still updates existing members", () => {
    const table = newTable({ limits });
    for (let index = 1; index < 10; index += 1) table.merge(nativeRecord(addressOf(index)));
    expect([table.liveCount, table.isFull]).toEqual([5, true]);
    expect(table.get(addressOf(5))).toBeUndefined();
    expect(table.merge(nativeRecord(addressOf(1), { version: 2 }))).toBeDefined();
    expect(table.merge(dead(1, 100))).toBeDefined();
    expect([table.liveCount, table.isFull]).toEqual([4, false]);
    expect(table.merge(nativeRecord(addressOf(5)))).toBeDefined();
    // Dead members do not count against the limit on live ones.
    expect(table.merge(dead(6, 100))).toBeDefined();
    expectConsistent(table);
  });

  test("a dead member that returns is rejected while the membership table is full", () => {
    const table = newTable({ limits });
    for (let index = 1; index < 5; index += 1) table.merge(nativeRecord(addressOf(index)));
    table.merge(dead(1, 100));
    table.merge(nativeRecord(addressOf(5)));
    expect(table.merge(nativeRecord(addressOf(1), { incarnation: 1 }))).toBeUndefined();
    expect(table.liveCount).toBe(5);
    table.merge(dead(2, 100));
    expect(table.merge(nativeRecord(addressOf(1), { incarnation: 1 }))).toBeDefined();
  });

  test("tombstones beyond maxDeadMembers are evicted earliest expiry first, in whatever order they arrived", () => {
    const records = [dead(1, 130), dead(2, 110), dead(3, 120), dead(4, 110), dead(5, 130)];
    for (const order of [records, records.toReversed()]) {
      const table = newTable({ limits });
      for (const record of order) table.merge(record);
      table.forgetExcess();
      expect(table.failed().sort()).toEqual([addressOf(1), addressOf(3), addressOf(5)]);
      table.forgetExcess();
      expect(table.deadCount).toBe(3);
      expectConsistent(table);
    }
  });

  test("an evicted tombstone is not accepted again until the membership table has capacity for it", () => {
    const table = newTable({ limits });
    for (const index of [1, 2, 3, 4, 5]) table.merge(dead(index, 100 + 10 * index));
    table.forgetExcess();
    expect(table.merge(dead(2, 120))).toBeUndefined();
    expect(table.merge(dead(1, 110))).toBeUndefined();
    expect(table.merge(dead(6, 160))).toBeDefined();
    table.forgetExcess();
    // When a live member dies, its tombstone is accepted as an update of its record, even though the table then exceeds
    // `maxDeadMembers`.
    table.merge(nativeRecord(addressOf(7)));
    expect(table.merge(dead(7, 90))).toBeDefined();
    table.forgetExcess();
    expect(table.merge(dead(3, 130))).toBeUndefined();
    table.merge(nativeRecord(addressOf(6), { incarnation: 1 }));
    expect(table.merge(dead(2, 120))).toBeDefined();
    expectConsistent(table);
  });

  test("the membership table can accept and keep a tombstone that it evicted earlier, after other tombstones have been removed", () => {
    const table = newTable({ limits });
    for (const index of [4, 5, 6, 7]) table.merge(dead(index, 100));
    table.forgetExcess();
    for (const index of [5, 6, 7]) {
      table.merge(nativeRecord(addressOf(index), { incarnation: 1 }));
    }
    for (const index of [1, 2, 3, 4]) table.merge(dead(index, 100));
    table.forgetExcess();
    expect(table.failed().sort()).toEqual([addressOf(2), addressOf(3), addressOf(4)]);
  });

  test("forgetExpired removes expired tombstones, and keeps unexpired tombstones and live members", () => {
    const table = newTable();
    for (const record of [dead(1, 99), dead(2, 100), dead(3, 101)]) table.merge(record);
    table.merge(nativeRecord(addressOf(4)));
    table.forgetExpired(100);
    const addresses = table.records().map(({ address }) => address);
    expect(addresses).toEqual([OWN.address, addressOf(3), addressOf(4)]);
    expectConsistent(table);
  });

  test("the membership table never expires or evicts the local peer's own tombstone after that peer has left", () => {
    const table = newTable({ limits: { maxDeadMembers: 0 } });
    table.merge({ ...OWN, status: "left", expiresAt: 10 });
    table.forgetExpired(100);
    table.forgetExcess();
    expect(table.own.status).toBe("left");
  });
});

test("isNew returns true for an address unless the membership table holds a live record for it", () => {
  const parts = loneParts();
  parts.table.merge(forged(addressOf(2)));
  parts.table.merge(forged(addressOf(3), { status: "failed" }));
  expect([2, 3, 4].map((index) => parts.table.isNew(addressOf(index)))).toEqual([
    false,
    true,
    true,
  ]);
});
