import { expect, test } from "vitest";
import { nativeRecord } from "../../../../test/support/native-records.js";
import { ReporterTrust } from "./reporter-trust.js";

const [REPORTER, ACCUSED, OTHER] = ["127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"];

test.each([
  ["all members if our own probes are answered", false, [true, true]],
  ["only the accused member if a split may just have healed", true, [true, false]],
])("a refuted declaration costs a reporter our trust about %s", (_, hasMissed, areSpent) => {
  const trust = new ReporterTrust(1, { graceMs: 1_000, maxSuspicionMs: 5_000 });
  if (hasMissed) trust.onMissed(0);
  trust.onBelieved(nativeRecord(ACCUSED, { status: "failed", incarnation: 1 }), REPORTER, 10);
  trust.onLive(nativeRecord(ACCUSED, { incarnation: 2 }), 20);
  expect([ACCUSED, OTHER].map((address) => trust.isSpent(REPORTER, address, 30))).toEqual(areSpent);
});
