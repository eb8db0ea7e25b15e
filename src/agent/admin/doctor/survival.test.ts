import { SHUTDOWN_REASON } from "gossip/internal/peer.js";
import { expect, test } from "vitest";
import { survivalOf } from "./survival.js";

const SETUP = { isChecked: true, isAgent: false, backedStores: [] };
const BACKED = { backedStores: ["s"] };
const member = (setup = {}) => ({ setup: { ...SETUP, ...setup } });
const stopping = (setup) => ({ ...member(setup), reason: SHUTDOWN_REASON });

function survival(holders, { journal = "off", ...facts } = {}) {
  const members = new Map(holders.map((each, index) => [`h${index}:1`, each]));
  const addresses = [...members.keys()];
  const shares = addresses.map((address) => ({ address, journal }));
  const store = { name: "s", holders: addresses, shares, shardsWithoutBackup: 64, ...facts };
  return survivalOf(store, members);
}

test.each([
  ["backups", true, false, {}, { shardsWithoutBackup: 0 }],
  ["one copy in memory", false, false, {}, {}],
  ["a journal", true, true, {}, { journal: "working" }],
  ["a failing disk", false, false, { hasDataDir: true }, { journal: "stale" }],
  ["a disk but no journal", false, true, { hasDataDir: true }, {}],
  ["a backing store", true, true, BACKED, {}],
])(
  "a store with %s survives one crash: %s, and a stop of all its holders: %s",
  (_, oneCrash, stopOfAll, setup, facts) => {
    expect(survival([member(setup)], facts)).toMatchObject({ store: "s", oneCrash, stopOfAll });
  },
);

test("a store without a holder is not reported to survive a stop of all its holders", () => {
  expect(survival([]).stopOfAll).toBe(false);
});

test.each([
  ["one of two replicas", true, [member(BACKED), member()]],
  ["only the replica that a deploy replaces", false, [stopping(BACKED), member()]],
  ["a replica that stops beside an agent", true, [stopping(BACKED), member({ isAgent: true })]],
])("if %s has a backing store, the store counts as backed: %s", (_, backed, holders) => {
  expect(survival(holders)).toMatchObject({ backed, stopOfAll: backed });
});

test.each([
  ["a checked holder with a disk and no seeds", true, 1, {}],
  ["one of two holders", false, 2, {}],
  ["a holder with seeds", false, 1, { hasSeeds: true }],
  ["a holder without a disk", false, 1, { hasDataDir: false }],
  ["an unchecked holder", false, 1, { isChecked: false }],
])("%s counts as a single process: %s", (_, isSingle, count, setup) => {
  const holders = Array(count).fill(member({ hasDataDir: true, ...setup }));
  expect(survival(holders).isSingleProcess).toBe(isSingle);
});
