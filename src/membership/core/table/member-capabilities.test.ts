// Tests how the capabilities of members are determined, with and without the capabilities metadata key.

import { expect, test } from "vitest";
import { addressOf, nativeRecord } from "../../../../test/support/native-records.js";
import { DEFAULT_LIMITS } from "../../../base/core/limits.js";
import { CAPABILITIES_KEY } from "./availability.js";
import { MemberCapabilities } from "./member-capabilities.js";
import { MembershipTable } from "./membership-table.js";

/** Builds a table with members 1 to `count`, none of which has the capabilities key. */
function among(count: number) {
  const own = nativeRecord(addressOf(0));
  const table = new MembershipTable({
    own,
    limits: DEFAULT_LIMITS,
    onChange: (change) => change.address === own.address || capabilities.onChange(change),
  });
  const capabilities: MemberCapabilities = new MemberCapabilities(table);
  for (let index = 1; index <= count; index += 1) table.merge(nativeRecord(addressOf(index)));
  return { table, capabilities };
}

test("a member has the capabilities in its metadata, or else the required ones", () => {
  const { table, capabilities } = among(1);
  const metadata = new Map([[CAPABILITIES_KEY, { value: "7", version: 1 }]]);
  table.merge({ ...nativeRecord(addressOf(2)), metadata });
  expect([1, 2, 3].map((index) => capabilities.of(addressOf(index)))).toEqual([519_423, 7, 0]);
});
