// A peer's own record: its first version, and how it rises above claims about it without ever falling or following them
// to the end of the range.

import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { LEGACY_VERSION_END } from "./legacy-versions.js";
import { DEFAULT_LIMITS, type Limits } from "./limits.js";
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
      "stays above legacy versions if the clock resets at each boot",
      "1970-01-01T00:00:00.000Z",
      LOWEST,
    ],
    ["reaches the int32 maximum in 2092", "2092-01-19T03:14:07.000Z", MAX_INT32],
    ["stays in range if the clock is far ahead", "9999-12-31T23:59:59.999Z", MAX_INT32],
  ])("%s", (_, time, version) => {
    expect(startVersion(Date.parse(time))).toBe(version);
  });

  test("is above the previous boot's version, at up to one update per second", () => {
    const boot = ownRecord(startVersion(Date.parse("2026-01-01T00:00:00Z")));
    for (let second = 0; second < 60; second += 1) boot.updateInfo({ name: `name ${second}` });
    const restart = startVersion(Date.parse("2026-01-01T00:01:01Z"));
    expect(restart).toBeGreaterThan(boot.record.version);
  });
});

describe("writing", () => {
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

describe("refuting", () => {
  test.each([
    ["the peer's own record needs no refutation", claim(100, "me"), false, 100],
    ["an older record needs no refutation", claim(99, "forged"), false, 100],
    ["an older deletion needs no refutation", claim(99, "me", true), false, 100],
    ["another name at the same version is refuted", claim(100, "forged"), true, 101],
    ["a deletion at the same version is refuted", claim(100, "me", true), true, 101],
    ["a higher version is refuted", claim(500, "me"), true, 501],
    ["a deletion at a higher version is refuted", claim(500, "me", true), true, 501],
    ["the highest accepted version is refuted", claim(maxVersion, "x"), true, maxVersion + 1],
    ["a version above the limit is ignored", claim(maxVersion + 1, "x"), false, 100],
    ["the int32 maximum is ignored", claim(MAX_INT32, "x", true), false, 100],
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

describe("a legacy peer that does not list us", () => {
  test("raises our version by 2, because it deleted us at our version plus 1", () => {
    const own = ownRecord(100);
    expect(own.onUnlisted(LEGACY, 100, START_MS)).toBe(true);
    expect(own.record).toEqual(claim(102, "me"));
  });

  test("doubles the increase each time, so that our version soon passes any earlier boot's", () => {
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

  test("does not raise our version if it was sent an outdated record", () => {
    const own = ownRecord(100);
    own.updateInfo({ name: "new" });
    expect(own.onUnlisted(LEGACY, 100, START_MS)).toBe(true);
    expect(own.record).toEqual(claim(101, "new"));
  });

  test("raises our version at most maxVersionLead ahead of the clock", () => {
    const own = ownRecord(100, { maxVersionLead: 16 });
    const unlist = (now: number) => own.onUnlisted(LEGACY, own.record.version, now);
    expect([unlist(START_MS), unlist(START_MS), unlist(START_MS)]).toEqual([true, true, true]);
    expect(own.record.version).toBe(114);
    expect(unlist(START_MS)).toBe(false);
    expect(unlist(START_MS + 13_999)).toBe(false);
    expect(unlist(START_MS + 14_000)).toBe(true);
    expect(own.record.version).toBe(130);
  });

  test("never raises our version out of range", () => {
    const own = ownRecord(MAX_INT32 - 1);
    expect(own.onUnlisted(LEGACY, MAX_INT32 - 1, START_MS)).toBe(false);
    expect(own.record.version).toBe(MAX_INT32 - 1);
  });
});

test("the version never falls, and only the owner changes the name", () => {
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
