// Tests how a peer updates its own member record and sends the changes as deltas. A receiver that has a delta's base
// version reconstructs the full record. A receiver without that version detects that it cannot apply the delta.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { addressOf, nativeRecord } from "../../../../test/support/native-records.js";
import type { PeerInfo } from "../../../base/core/members/record.js";
import { deadRecord, type MemberRecord } from "./member-record.js";
import { compareLiveness, mergeRecords } from "./merge.js";
import {
  completedRecord,
  firstRecord,
  MAX_COUNTER,
  type OwnWrite,
  superseding,
  wholeRecord,
  writeInfo,
} from "./own-member.js";

const ADDRESS = addressOf(1);
const FIRST_VERSION = 60_000_000;

const infos: fc.Arbitrary<PeerInfo> = fc.record({
  name: fc.constantFrom("", "a", "b"),
  metadata: fc.option(
    fc.dictionary(
      fc.constantFrom("k", "l", "m"),
      fc.constantFrom<string | Uint8Array>("", "1", "2", Uint8Array.of(), Uint8Array.of(1)),
    ),
    { nil: undefined },
  ),
});

/**
 * Creates a peer's member record from the first name and metadata in the list, and then applies each further item as an
 * update. Returns the initial record and the result of each update.
 */
function written([first, ...others]: readonly PeerInfo[]): [MemberRecord, OwnWrite[]] {
  const begin = firstRecord(ADDRESS, first ?? { name: "" }, 1_000, FIRST_VERSION);
  let own = begin;
  const writes = others.map((info) => {
    const write = writeInfo(own, info);
    own = write.record;
    return write;
  });
  return [begin, writes];
}

function infoOf({ name, metadata }: MemberRecord): PeerInfo {
  return {
    name,
    metadata: Object.fromEntries(Array.from(metadata, ([key, { value }]) => [key, value])),
  };
}

describe("a write of the peer's own info", () => {
  test("writing a peer's own name and metadata stores exactly the given values, and raises its record's version by one", async () => {
    await fc.assert(
      fc.property(fc.array(infos, { minLength: 2, maxLength: 5 }), (list) => {
        const [first, writes] = written(list);
        for (const [index, record] of [first, ...writes.map((write) => write.record)].entries()) {
          const { name = "", metadata = {} } = list[index] ?? {};
          expect(infoOf(record)).toEqual({ name, metadata });
          expect(record).toMatchObject({
            address: ADDRESS,
            generation: 1_000,
            version: FIRST_VERSION + index,
          });
        }
      }),
    );
  });

  test("a write of a peer's own metadata sends only the keys that changed, and lists the keys that were removed", () => {
    const own = firstRecord(ADDRESS, { name: "a", metadata: { k: "1", l: "1", m: "1" } }, 1_000, 4);
    const { sent } = writeInfo(own, { name: "b", metadata: { k: "1", l: "2", n: "1" } });
    expect(sent).toMatchObject({ sinceVersion: 4, version: 5, name: "b", deletedKeys: ["m"] });
    expect([...sent.metadata]).toEqual([
      ["l", { value: "2", version: 5 }],
      ["n", { value: "1", version: 5 }],
    ]);
  });

  test("a peer starts a new generation and sends its complete record when a metadata write would exceed the maximum version", () => {
    const own = {
      ...nativeRecord(ADDRESS, { version: MAX_COUNTER, metadata: { k: "1" } }),
      incarnation: 3,
    };
    const { record, sent } = writeInfo(own, { name: "b", metadata: { k: "1" } });
    expect(record).toMatchObject({ generation: 1_001, version: 0, incarnation: 0, name: "b" });
    expect(sent).toMatchObject({ ...record, sinceVersion: 0 });
    expect(mergeRecords(own, record)).toBe(record);
    const last = writeInfo({ ...own, version: MAX_COUNTER - 1 }, { name: "b" });
    expect(last.record).toMatchObject({ generation: 1_000, version: MAX_COUNTER });
  });
});

describe("the delta or complete record that is sent when a peer writes its own info", () => {
  test("applying a metadata delta to the version that it is based on reconstructs the sender's record", async () => {
    await fc.assert(
      fc.property(fc.array(infos, { minLength: 2, maxLength: 5 }), (list) => {
        const [first, writes] = written(list);
        let held = first;
        for (const { record, sent } of writes) {
          const completed = completedRecord(sent, held);
          expect(completed).toEqual(record);
          held = completed ?? held;
        }
      }),
    );
  });

  test("a peer at version 0 sends its next metadata write as a complete record instead of a delta", () => {
    const own = firstRecord(ADDRESS, { name: "a", metadata: { k: "1", l: "1" } }, 1_000, 0);
    const { record, sent } = writeInfo(own, { name: "b", metadata: { k: "1", l: "2" } });
    expect(sent.sinceVersion).toBe(0);
    for (const held of [undefined, own]) expect(completedRecord(sent, held)).toMatchObject(record);
  });

  test("a metadata delta cannot be applied if the stored record is missing, is older than the delta's base version, or has another generation", () => {
    const [first, writes] = written([{ name: "a" }, { name: "b" }, { name: "c" }]);
    const [second, third] = writes;
    if (second === undefined || third === undefined) throw new Error("two were written");
    expect(third.sent.sinceVersion).toBe(FIRST_VERSION + 1);
    expect(completedRecord(third.sent, first)).toBeUndefined();
    expect(completedRecord(third.sent, undefined)).toBeUndefined();
    for (const generation of [999, 1_001]) {
      expect(completedRecord(third.sent, { ...second.record, generation })).toBeUndefined();
    }
    expect(completedRecord(third.sent, second.record)).toEqual(third.record);
  });

  test("an outdated metadata delta with a higher incarnation raises the stored record's incarnation, but does not change its version or name", () => {
    const [, writes] = written([{ name: "a" }, { name: "b", metadata: { k: "1" } }, { name: "c" }]);
    const [second, third] = writes;
    if (second === undefined || third === undefined) throw new Error("two were written");
    const sent = { ...third.sent, incarnation: 2 };
    const later = { ...third.record, version: FIRST_VERSION + 7, name: "later" };
    expect(completedRecord(sent, later)).toEqual({ ...later, incarnation: 2 });
  });

  test("a metadata delta cannot be applied to a tombstone of an earlier incarnation, and does not revive a tombstone of the same incarnation", () => {
    const [, writes] = written([{ name: "a" }, { name: "b", metadata: { k: "1" } }, { name: "c" }]);
    const [second, third] = writes;
    if (second === undefined || third === undefined) throw new Error("two were written");
    const dead = deadRecord(second.record, "failed", 100);
    expect(completedRecord({ ...third.sent, incarnation: 1 }, dead)).toBeUndefined();
    const beaten = completedRecord(third.sent, dead) ?? dead;
    expect(mergeRecords(dead, beaten)).toEqual({ ...dead, name: "c", version: third.sent.version });
  });

  test("a peer that is declared dead sends a metadata write as a complete record, because a delta cannot be applied to a tombstone", () => {
    const own = nativeRecord(ADDRESS, { version: 3, metadata: { k: "1", l: "1" } });
    const subject = { ...own, status: "failed" as const, expiresAt: 100 };
    const { record, sent } = writeInfo(subject, { name: "b", metadata: { k: "1" } });
    expect(sent.sinceVersion).toBe(0);
    expect([...record.metadata.keys()]).toEqual(["k"]);
  });

  test("a complete member record, unlike a delta, can be applied whether or not a record of that member is already stored", () => {
    const record = nativeRecord(ADDRESS, { version: 3, metadata: { k: "1" } });
    const whole = wholeRecord(record);
    expect(wholeRecord(record)).toBe(whole);
    expect(wholeRecord(whole)).toBe(whole);
    for (const held of [undefined, nativeRecord(ADDRESS, { generation: 5 }), record]) {
      expect(completedRecord(whole, held)).toMatchObject(record);
    }
  });
});

describe("refuting a claim about ourselves", () => {
  const own = nativeRecord(ADDRESS, { generation: 1_000, incarnation: 2, version: 5, name: "me" });

  test.each<[string, Partial<MemberRecord>]>([
    ["an exact copy of its own record", {}],
    ["an older version of its own record", { version: 4, name: "old" }],
    [
      "a failure declaration for an earlier incarnation",
      { incarnation: 1, status: "failed", expiresAt: 100 },
    ],
    [
      "a record of an earlier process at its address",
      { generation: 999, incarnation: 9, version: 9 },
    ],
  ])("a peer sends no refutation when it receives %s", (_, claim) => {
    expect(superseding(own, { ...own, ...claim })).toBeUndefined();
  });

  test.each<[string, Partial<MemberRecord>, Partial<MemberRecord>]>([
    ["the status failed", { status: "failed", expiresAt: 100 }, { incarnation: 3 }],
    ["a later incarnation", { incarnation: 7 }, { incarnation: 8 }],
    ["a later version", { version: 9, name: "other" }, { version: 10 }],
    ["another name at the same version", { name: "other" }, { version: 6 }],
    [
      "the status left and a later version",
      { status: "left", expiresAt: 9, version: 6 },
      { incarnation: 3, version: 7 },
    ],
    [
      "a later generation",
      { generation: 2_000, incarnation: 9 },
      { generation: 2_001, incarnation: 0 },
    ],
    // No counter can exceed the maximum value, so the peer refutes a record with that value by starting a new
    // generation.
    ["the maximum version", { version: MAX_COUNTER }, { generation: 1_001, incarnation: 0 }],
    [
      "the maximum incarnation",
      { incarnation: MAX_COUNTER },
      { generation: 1_001, incarnation: 0 },
    ],
    ["the version just below the maximum", { version: MAX_COUNTER - 1 }, { version: MAX_COUNTER }],
  ])(
    "a peer refutes a gossiped record about itself that has %s, and the refutation wins the merge",
    (_, claim, expected) => {
      const said = { ...own, ...claim };
      const risen = superseding(own, said);
      expect(risen).toEqual({ ...own, ...expected });
      // A peer that receives both the claim and our refutation keeps our refutation.
      expect(mergeRecords(said, risen ?? own)).toEqual(risen);
    },
  );

  test("a peer's refutation wins when it is merged with any gossiped record about that peer", async () => {
    const claims = fc.record({
      generation: fc.constantFrom(999, 1_000, 1_001),
      incarnation: fc.constantFrom(1, 2, 3, MAX_COUNTER),
      version: fc.constantFrom(4, 5, 6, MAX_COUNTER),
      name: fc.constantFrom("", "me", "other"),
      status: fc.constantFrom("live" as const, "failed" as const, "left" as const),
    });
    await fc.assert(
      fc.property(claims, (claim) => {
        const said = { ...own, ...claim };
        const answer = superseding(own, said) ?? own;
        const held = mergeRecords(mergeRecords(own, said), answer);
        expect(held).toEqual(answer);
        expect(held).toMatchObject({ status: "live", name: "me" });
        if (answer.generation === own.generation) {
          expect(compareLiveness(answer, own)).toBeGreaterThanOrEqual(0);
          expect(Math.max(answer.version, answer.incarnation)).toBeLessThanOrEqual(MAX_COUNTER);
        }
      }),
      { numRuns: 1_000 },
    );
  });
});
