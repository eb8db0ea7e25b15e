import { expect, test } from "vitest";
import { failedChecks } from "./check-table.js";

const STORE = { name: "auth", hasKeys: true, hasOtherHolder: true };
const REPLICA = { stores: [STORE] };
const onlyHolder = (store = {}) => ({ stores: [{ ...STORE, hasOtherHolder: false, ...store }] });

test.each([
  ["no-backup", 60_000, "at the start", onlyHolder()],
  ["no-backup", 60_000, "second replica", { ...onlyHolder(), isAlone: true }],
  ["lost-signal", 0, "node directly", { launcher: "npm" }],
])("%s warns after %i ms, and its remedy says %s", (check, toleratedMs, remedy, facts) => {
  const failed = failedChecks({ ...REPLICA, ...facts });
  expect(failed).toMatchObject([{ check, remedy: expect.stringContaining(remedy) }]);
  expect(failed[0].toleratedMs ?? 0).toBe(toleratedMs);
});

test.each([
  ["a single process with a disk", { ...onlyHolder(), hasDataDir: true }],
  ["the only holder of an empty store", onlyHolder({ hasKeys: false })],
  ["the only holder of a cache", onlyHolder({ isEvicting: true })],
])("%s passes every check", (_, facts) => {
  expect(failedChecks({ ...REPLICA, ...facts })).toEqual([]);
});
