// Tests failure reports, which wait for a grace period so that the accused member can refute them.

import { expect, test } from "vitest";
import { addressOf, nativeRecord } from "../../../../test/support/native-records.js";
import { FailureReports } from "./failure-reports.js";

const NOW = 5_000;
const GRACE_MS = 1_000;
const LIMIT = 3;
const FAILED = nativeRecord(addressOf(1), { status: "failed", incarnation: 3, expiresAt: 10 });

test("a failure report becomes due after its grace period, and takeDue returns it only once", () => {
  const failureReports = new FailureReports(GRACE_MS, LIMIT);
  expect(failureReports.nextAtMs()).toBe(Number.POSITIVE_INFINITY);
  expect(
    failureReports.hold(
      { record: FAILED, from: "10.0.0.9:7946", isDoubted: true, reason: "it is silent" },
      NOW,
    ),
  ).toBe("held");
  expect(failureReports.nextAtMs()).toBe(NOW + GRACE_MS);
  expect(failureReports.takeDue(NOW + GRACE_MS - 1)).toEqual([]);
  const [due] = failureReports.takeDue(NOW + GRACE_MS);
  expect(due).toMatchObject({ record: FAILED, from: "10.0.0.9:7946", reason: "it is silent" });
  expect([failureReports.size, failureReports.takeDue(NOW + GRACE_MS)]).toEqual([0, []]);
});

test("a repeated failure report does not restart the grace period for refuting it, even if its tombstone expiry differs", () => {
  const failureReports = new FailureReports(GRACE_MS, LIMIT);
  failureReports.hold(
    { record: FAILED, from: undefined, isDoubted: true, reason: "it is silent" },
    NOW,
  );
  expect(
    failureReports.hold(
      { record: FAILED, from: undefined, isDoubted: true, reason: "it is silent" },
      NOW + 500,
    ),
  ).toBe("known");
  const later = { ...FAILED, expiresAt: 11 };
  expect(
    failureReports.hold(
      { record: later, from: undefined, isDoubted: true, reason: "it is silent" },
      NOW + 500,
    ),
  ).toBe("known");
  expect(failureReports.nextAtMs()).toBe(NOW + GRACE_MS);
});

test("a failure report about a later incarnation or generation replaces the pending report about the same member", () => {
  const failureReports = new FailureReports(GRACE_MS, LIMIT);
  failureReports.hold(
    { record: FAILED, from: undefined, isDoubted: true, reason: "it is silent" },
    NOW,
  );
  for (const change of [{ incarnation: 4 }, { generation: FAILED.generation + 1 }]) {
    const later = { ...FAILED, ...change };
    expect(
      failureReports.hold(
        { record: later, from: undefined, isDoubted: true, reason: "again" },
        NOW + 500,
      ),
    ).toBe("held");
  }
  expect(
    failureReports.hold(
      { record: FAILED, from: undefined, isDoubted: true, reason: "the first" },
      NOW + 600,
    ),
  ).toBe("known");
  expect(failureReports.size).toBe(1);
  expect(failureReports.nextAtMs()).toBe(NOW + 500 + GRACE_MS);
});

test("a stall of this process does not count towards a failure report's grace period", () => {
  const failureReports = new FailureReports(GRACE_MS, LIMIT);
  failureReports.hold(
    { record: FAILED, from: undefined, isDoubted: true, reason: "it is silent" },
    NOW,
  );
  failureReports.delayBy(30_000);
  expect(failureReports.takeDue(NOW + 30_000)).toEqual([]);
  expect(failureReports.takeDue(NOW + 30_000 + GRACE_MS)).toHaveLength(1);
});

test("a peer accepts only a limited number of pending failure reports per sender, and accepts more after those reports become due", () => {
  const failureReports = new FailureReports(GRACE_MS, LIMIT);
  const failed = (index: number) => ({ ...FAILED, address: addressOf(index) });
  const hold = (index: number, from: string | undefined, now: number) =>
    failureReports.hold(
      { record: failed(index), from: from, isDoubted: true, reason: "it is silent" },
      now,
    );
  for (let index = 0; index < LIMIT; index += 1) expect(hold(index, "liar:1", NOW)).toBe("held");
  expect(hold(LIMIT, "liar:1", NOW)).toBe("too-many");
  expect(hold(LIMIT, "other:1", NOW)).toBe("held");
  expect(hold(LIMIT + 1, undefined, NOW)).toBe("held");
  expect(failureReports.takeDue(NOW + GRACE_MS)).toHaveLength(LIMIT + 2);
  expect(hold(LIMIT, "liar:1", NOW + GRACE_MS)).toBe("held");
});
