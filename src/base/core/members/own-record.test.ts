// Tests a peer's own record: its initial version, and how the version is raised to refute claims. The version never
// decreases, and a forged claim cannot push it to the int32 maximum.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { DEFAULT_LIMITS, type Limits } from "../limits.js";
import { LEGACY_VERSION_END } from "./legacy-versions.js";
import { OwnRecord, startVersion } from "./own-record.js";
import type { PeerRecord } from "./record.js";

const ADDRESS = "10.0.0.1:7946";
const MAX_INT32 = 2 ** 31 - 1;
const START_MS = 5_000;
const LEGACY = "10.0.0.2:7946";
/** The lowest version that a native peer starts with. A legacy peer counts from 0 and never reaches it. */
const LOWEST = LEGACY_VERSION_END;
const { maxVersion } = DEFAULT_LIMITS;

function ownRecord(version: number, limits: Partial<Limits> = {}): OwnRecord {
  const all = { ...DEFAULT_LIMITS, ...limits };
  return new OwnRecord(ADDRESS, { name: "me" }, version, all, START_MS);
}

function claim(version: number, name: string, deleted = false): PeerRecord {
  return { address: ADDRESS, version, deleted, name };
}

describe("the start version", () => {
  test.each([
    [
      "a peer's initial version is the number of seconds since the start of 2024",
      "2026-01-01T00:00:00.000Z",
      731 * 86_400,
    ],
    [
      "a peer's initial version counts only whole seconds of its start time",
      "2026-01-01T00:00:00.999Z",
      731 * 86_400,
    ],
    [
      "a peer's initial version is higher by one if the peer starts one second later",
      "2026-01-01T00:00:01.000Z",
      731 * 86_400 + 1,
    ],
    [
      "a peer whose clock is set to early 2024 still starts with a version above the range that legacy peers use",
      "2024-01-02T00:00:00.000Z",
      LOWEST,
    ],
    [
      "a peer whose clock has reset to 1970 still starts with a version above the range that legacy peers use",
      "1970-01-01T00:00:00.000Z",
      LOWEST,
    ],
    [
      "a peer's initial version reaches the int32 maximum in 2092",
      "2092-01-19T03:14:07.000Z",
      MAX_INT32,
    ],
    [
      "a peer's initial version is capped at the int32 maximum if its clock is far in the future",
      "9999-12-31T23:59:59.999Z",
      MAX_INT32,
    ],
  ])("%s", (_, time, version) => {
    expect(startVersion(Date.parse(time))).toBe(version);
  });

  test("a peer that made 60 updates and restarts 61 seconds after its first start has a higher version than before", () => {
    const boot = ownRecord(startVersion(Date.parse("2026-01-01T00:00:00Z")));
    for (let second = 0; second < 60; second += 1) boot.updateInfo({ name: `name ${second}` });
    const restart = startVersion(Date.parse("2026-01-01T00:01:01Z"));
    expect(restart).toBeGreaterThan(boot.record.version);
  });
});

describe("changing the peer's own record", () => {
  test("when a peer leaves, it raises the version of its own record and marks the record deleted", () => {
    const own = ownRecord(100);
    own.leave();
    expect(own.record).toEqual({ address: ADDRESS, version: 101, deleted: true, name: "me" });
  });

  test("updating a peer's info does not mutate the record object that was returned before the update", () => {
    const own = ownRecord(100);
    const before = own.record;
    own.updateInfo({ name: "new" });
    expect(before).toEqual(claim(100, "me"));
  });
});

describe("a claim about the peer's own record", () => {
  test.each([
    [
      "a peer does not refute a received record about itself that equals its own record",
      claim(100, "me"),
      false,
      100,
    ],
    ["a peer does not refute an outdated record about itself", claim(99, "forged"), false, 100],
    ["a peer does not refute an outdated tombstone for itself", claim(99, "me", true), false, 100],
    [
      "a peer refutes a record that gives it the wrong name at its current version",
      claim(100, "forged"),
      true,
      101,
    ],
    [
      "a peer refutes a tombstone for itself at its current version",
      claim(100, "me", true),
      true,
      101,
    ],
    [
      "a peer refutes a record about itself whose version is higher than the peer's current version",
      claim(500, "me"),
      true,
      501,
    ],
    [
      "a peer refutes a tombstone for itself whose version is higher than the peer's current version",
      claim(500, "me", true),
      true,
      501,
    ],
    [
      "a peer refutes a received record about itself whose version is exactly maxVersion",
      claim(maxVersion, "x"),
      true,
      maxVersion + 1,
    ],
    [
      "a peer ignores a received record about itself whose version exceeds maxVersion",
      claim(maxVersion + 1, "x"),
      false,
      100,
    ],
    [
      "a peer ignores a tombstone for itself whose version is the int32 maximum",
      claim(MAX_INT32, "x", true),
      false,
      100,
    ],
  ] as const)("%s", (_, said, rises, version) => {
    const own = ownRecord(100);
    expect(own.refute(said)).toBe(rises);
    expect(own.record).toEqual(claim(version, "me"));
  });

  test("a leaving peer refutes a record that shows it as live", () => {
    const own = ownRecord(100);
    own.leave();
    expect(own.refute(claim(200, "me"))).toBe(true);
    expect(own.record).toEqual(claim(201, "me", true));
  });
});

describe("when a legacy peer does not list this peer", () => {
  test("a peer raises its version by 2 when it is missing from a legacy peer's member list", () => {
    const own = ownRecord(100);
    expect(own.onUnlisted(LEGACY, 100, START_MS)).toBe(true);
    expect(own.record).toEqual(claim(102, "me"));
  });

  test("a peer doubles the increment of its record's version each time a legacy peer still omits it, and resets the increment once it is listed", () => {
    const own = ownRecord(100);
    const deletedAt = 100 + 86_400;
    let answers = 0;
    for (; own.record.version <= deletedAt; answers += 1) {
      own.onUnlisted(LEGACY, own.record.version, START_MS);
    }
    expect(answers).toBeLessThanOrEqual(Math.ceil(Math.log2(86_400)));
    own.onListed(LEGACY);
    const { version } = own.record;
    own.onUnlisted(LEGACY, version, START_MS);
    expect(own.record.version).toBe(version + 2);
  });

  test("a peer does not raise its record's version when a legacy peer ignores an outdated version of that record", () => {
    const own = ownRecord(100);
    own.updateInfo({ name: "new" });
    expect(own.onUnlisted(LEGACY, 100, START_MS)).toBe(true);
    expect(own.record).toEqual(claim(101, "new"));
  });

  test("a peer that a legacy peer keeps ignoring raises its record's version at most maxVersionLead above the version derived from its clock", () => {
    const own = ownRecord(100, { maxVersionLead: 16 });
    const unlist = (now: number) => own.onUnlisted(LEGACY, own.record.version, now);
    expect([unlist(START_MS), unlist(START_MS), unlist(START_MS)]).toEqual([true, true, true]);
    expect(own.record.version).toBe(114);
    expect(unlist(START_MS)).toBe(false);
    expect(unlist(START_MS + 13_999)).toBe(false);
    expect(unlist(START_MS + 14_000)).toBe(true);
    expect(own.record.version).toBe(130);
  });

  test("a peer never raises its record's version beyond the int32 maximum, even if a legacy peer does not list it", () => {
    const own = ownRecord(MAX_INT32 - 1);
    expect(own.onUnlisted(LEGACY, MAX_INT32 - 1, START_MS)).toBe(false);
    expect(own.record.version).toBe(MAX_INT32 - 1);
  });
});

test("the version of a peer's own record never decreases, and records received from other peers never change its name", async () => {
  const steps = fc.oneof(
    fc.record({ type: fc.constant("update" as const), name: fc.string({ maxLength: 3 }) }),
    fc.record({
      type: fc.constant("refute" as const),
      version: fc.oneof(fc.nat(300), fc.nat(MAX_INT32)),
      deleted: fc.boolean(),
      name: fc.string({ maxLength: 3 }),
    }),
    fc.record({ type: fc.constant("unlisted" as const), afterMs: fc.nat(60_000) }),
  );
  const starts = fc.oneof(fc.nat(200), fc.nat(MAX_INT32));
  await fc.assert(
    fc.property(starts, fc.array(steps, { maxLength: 30 }), (start, history) => {
      const own = ownRecord(start);
      let name = "me";
      let now = START_MS;
      for (const step of history) {
        const before = own.record;
        if (step.type === "update") {
          name = step.name;
          own.updateInfo({ name });
          expect(own.record.version).toBe(Math.min(before.version + 1, MAX_INT32));
        } else if (step.type === "refute") {
          const rose = own.refute(claim(step.version, step.name, step.deleted));
          expect(own.record.version > before.version).toBe(rose);
        } else {
          now += step.afterMs;
          own.onUnlisted(LEGACY, before.version, now);
        }
        expect(own.record.version).toBeGreaterThanOrEqual(before.version);
        expect(own.record.version).toBeLessThanOrEqual(MAX_INT32);
        expect(own.record.name).toBe(name);
      }
    }),
  );
});
