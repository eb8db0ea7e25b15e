// Tests that a tombstone sent to a legacy peer never exceeds the int32 version limit. No simulated cluster reaches that
// limit. The other rules for these tombstones are tested in test/simulated/legacy-exchanges.test.ts.

import { expect, test } from "vitest";
import { DEFAULT_LIMITS } from "../../base/core/limits.js";
import { MAX_VERSION_ON_WIRE } from "../../base/core/members/record.js";
import { DeadCorrections } from "./dead-corrections.js";
import { LegacyTable } from "./legacy-table.js";

test.each([
  [MAX_VERSION_ON_WIRE - 1, [MAX_VERSION_ON_WIRE]],
  [MAX_VERSION_ON_WIRE, []],
])(
  "a peer sends a legacy peer a tombstone only if the dead member's version (%i) plus one fits in an int32",
  (version, sent) => {
    const record = { address: "10.0.0.2:7946", version, deleted: false, name: "" };
    const members = new LegacyTable({ own: "", limits: DEFAULT_LIMITS, onEvent: () => {} });
    members.join(record.address, { record, source: "first-hand" });
    members.remove(record.address, "it is silent", 0);
    const corrections = new DeadCorrections({
      members,
      natives: undefined,
      limits: DEFAULT_LIMITS,
    });
    corrections.onAbsent(record.address, version);
    expect(corrections.of([record], "10.0.0.3:7946").map((each) => each.version)).toEqual(sent);
  },
);
