// Tests a peer's own record: its initial version, and how the version is raised to refute claims. The version never
// decreases, and does not follow a forged claim to the end of the range.

import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { DEFAULT_LIMITS, type Limits } from "../limits.js";
import { LEGACY_VERSION_END } from "./legacy-versions.js";
import { OwnRecord, startVersion } from "./own-record.js";
import type { PeerRecord } from "./record.js";

const ADDRESS = "10.0.0.1:7946";
const MAX_INT32 = 2 ** 31 - 1;
const START_MS = 5_000;
const LEGACY = "10.0.0.2:7946";
/** A legacy peer counts from 0 and never reaches this version. */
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
    ["is the number of seconds since 2024", "2026-01-01T00:00:00.000Z", 731 * 86_400],
    ["counts only whole seconds", "2026-01-01T00:00:00.999Z", 731 * 86_400],
    ["rises by one each second", "2026-01-01T00:00:01.000Z", 731 * 86_400 + 1],
    ["stays above legacy versions if the clock is behind", "2024-01-02T00:00:00.000Z", LOWEST],
    [
      "stays above legacy versions if the clock resets to 1970 at each host reboot",
      "1970-01-01T00:00:00.000Z",
      LOWEST,
    ],
    ["reaches the int32 maximum in 2092", "2092-01-19T03:14:07.000Z", MAX_INT32],
    ["stays in range if the clock is far ahead", "9999-12-31T23:59:59.999Z", MAX_INT32],
  ])("%s", (_, time, version) => {
    expect(startVersion(Date.parse(time))).toBe(version);
  });

  test("exceeds the last version of the previous process, if that process updated its record at most once per second", () => {
    const boot = ownRecord(startVersion(Date.parse("2026-01-01T00:00:00Z")));
    for (let second = 0; second < 60; second += 1) boot.updateInfo({ name: `name ${second}` });
    const restart = startVersion(Date.parse("2026-01-01T00:01:01Z"));
    expect(restart).toBeGreaterThan(boot.record.version);
  });
});

describe("changing the peer's own record", () => {
  test("leaving raises the version and marks the record deleted", () => {
    const own = ownRecord(100);
    own.leave();
    expect(own.record).toEqual({ address: ADDRESS, version: 101, deleted: true, name: "me" });
  });

  test("an update does not mutate a record that was returned earlier", () => {
    const own = ownRecord(100);
    const before = own.record;
    own.updateInfo({ name: "new" });
    expect(before).toEqual(claim(100, "me"));
  });
});

describe("a claim about the peer's own record", () => {
  test.each([
    ["a claim that equals the peer's record is not refuted", claim(100, "me"), false, 100],
    ["a claim with an older version is not refuted", claim(99, "forged"), false, 100],
    ["a deletion with an older version is not refuted", claim(99, "me", true), false, 100],
    [
      "a claim with the same version but a different name is refuted",
      claim(100, "forged"),
      true,
      101,
    ],
    ["a deletion at the same version is refuted", claim(100, "me", true), true, 101],
    ["a claim with a higher version is refuted", claim(500, "me"), true, 501],
    ["a deletion at a higher version is refuted", claim(500, "me", true), true, 501],
    [
      "a claim with a version of exactly maxVersion is refuted",
      claim(maxVersion, "x"),
      true,
      maxVersion + 1,
    ],
    ["a claim with a version above maxVersion is ignored", claim(maxVersion + 1, "x"), false, 100],
    ["a claim with the maximum int32 version is ignored", claim(MAX_INT32, "x", true), false, 100],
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
  test("the version rises by 2, because the legacy peer's tombstone has our version plus 1", () => {
    const own = ownRecord(100);
    expect(own.onUnlisted(LEGACY, 100, START_MS)).toBe(true);
    expect(own.record).toEqual(claim(102, "me"));
  });

  test("the version step doubles on each attempt, so that it soon exceeds the version of an earlier process", () => {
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

  test("the version does not rise if the record that was sent to the legacy peer is already outdated", () => {
    const own = ownRecord(100);
    own.updateInfo({ name: "new" });
    expect(own.onUnlisted(LEGACY, 100, START_MS)).toBe(true);
    expect(own.record).toEqual(claim(101, "new"));
  });

  test("the version rises at most maxVersionLead ahead of the clock", () => {
    const own = ownRecord(100, { maxVersionLead: 16 });
    const unlist = (now: number) => own.onUnlisted(LEGACY, own.record.version, now);
    expect([unlist(START_MS), unlist(START_MS), unlist(START_MS)]).toEqual([true, true, true]);
    expect(own.record.version).toBe(114);
    expect(unlist(START_MS)).toBe(false);
    expect(unlist(START_MS + 13_999)).toBe(false);
    expect(unlist(START_MS + 14_000)).toBe(true);
    expect(own.record.version).toBe(130);
  });

  test("the version never rises beyond the int32 range", () => {
    const own = ownRecord(MAX_INT32 - 1);
    expect(own.onUnlisted(LEGACY, MAX_INT32 - 1, START_MS)).toBe(false);
    expect(own.record.version).toBe(MAX_INT32 - 1);
  });
});

test("the version of a peer's own record never decreases, and claims by other peers never change its name", () => {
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
  fc.assert(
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
