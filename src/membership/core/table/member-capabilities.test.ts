// Tests how the capabilities of members are determined, with and without the capabilities metadata key.

import { expect, test } from "vitest";
import { addressOf, nativeRecord } from "../../../../test/support/native-records.js";
import { DEFAULT_LIMITS } from "../../../base/core/limits.js";
import { CAPABILITIES_KEY } from "./availability.js";
import { MemberCapabilities, withCapabilities } from "./member-capabilities.js";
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

test("a peer reads a member's capabilities from its metadata, or from its handshake if the metadata does not list them", () => {
  const { table, capabilities } = among(1);
  const metadata = new Map([[CAPABILITIES_KEY, { value: "7", version: 1 }]]);
  table.merge({ ...nativeRecord(addressOf(2)), metadata });
  expect([1, 2, 3].map((index) => capabilities.of(addressOf(index)))).toEqual([3, 7, 0]);
  expect(capabilities.takeUnknown()).toEqual([addressOf(1)]);
  expect(capabilities.live().size).toBe(2);
  capabilities.onHello(addressOf(1), 0);
  expect(capabilities.live().get(addressOf(1))?.capabilities).toBe(0);
  expect(capabilities.takeUnknown()).toEqual([]);
});

test("a member that does not support requests may own keys only while some live member runs an older release that treats it as an owner", () => {
  const { table, capabilities } = among(2);
  capabilities.onHello(addressOf(1), 0);
  capabilities.onHello(addressOf(2), 3);
  expect(capabilities.mayOwn(addressOf(1))).toBe(true);
  table.merge({ ...nativeRecord(addressOf(2)), status: "left", expiresAt: 1 });
  expect(capabilities.mayOwn(addressOf(1))).toBe(false);
});

test("members that do not support requests are left out of the overlay along which multi-member requests are relayed", () => {
  const { table, capabilities } = among(40);
  const others = [...capabilities.live().keys()];
  const far = others.find((address) => !table.neighbours().has(address));
  for (const address of others) capabilities.onHello(address, address === far ? 3 : 0);
  expect([...capabilities.requestOverlay().keys()]).toEqual([addressOf(0), far]);
});

test.each([{ maxMetadataKeys: 1 }, { maxMetadataBytes: 10 }])(
  "a peer omits the capabilities key from its metadata if adding the key would exceed the limits %o",
  (limits) => {
    const info = { name: "", metadata: { a: "b" } };
    expect(withCapabilities(info, { ...DEFAULT_LIMITS, ...limits })).toEqual(info);
    expect(withCapabilities(info, DEFAULT_LIMITS).metadata).toHaveProperty([CAPABILITIES_KEY]);
  },
);
