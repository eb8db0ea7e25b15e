// Tests the facts that the checks read from a peer. The conditions are tested beside their table.

import { expect, test, vi } from "vitest";
import { SetupChecks } from "./setup-checks.js";

const OWN = "10.0.0.1:7946";
const STORE = { name: "auth", hasKeys: true };

/** Returns the checks of a correctly configured peer, with the given overrides. */
function checksOf({
  options = {},
  store,
  hasSeeds = true,
  ignored = [],
  isShuttingDown = false,
} = {}) {
  const warn = vi.fn();
  const own = { address: OWN, keys: ["key"], logger: { warn } };
  const checks = new SetupChecks({
    setup: { options: { ...own, ...options }, checks: { isEnabled: true, ignored } },
    members: { others: "none" },
    join: {},
    hasSeeds,
    features: { built: [{ describe: () => ({ heldStores: store && [{ ...STORE, ...store }] }) }] },
    shutdown: { aborted: isShuttingDown },
  });
  const failed = () => checks.report().failedChecks.map(({ check }) => check);
  return { checks, failed, warn };
}

test.each([
  ["a mistake, during its shutdown", [], { store: {}, isShuttingDown: true }],
  ["a store's only copy", ["no-backup"], { store: {} }],
  ["a cache's only copy", [], { store: { isEvicting: true } }],
  ["a second holder", [], { store: { hasOtherHolder: true } }],
])("a peer with %s fails the checks %j", (_, expected, changes) => {
  expect(checksOf(changes).failed()).toEqual(expected);
});

test("the only member is told to start a second replica", () => {
  const { failedChecks } = checksOf({ store: {} }).checks.report();
  expect(failedChecks[0].remedy).toContain("second replica");
});
