import { expect, test } from "vitest";
import { isSingleProcess, setupNotes, survivalOf } from "./setup-notes.js";

const SETUP = { isChecked: true, isAgent: false, failedChecks: [], backedStores: [] };
const member = (setup = {}, metadata = {}) => ({
  setup: { ...SETUP, ...setup },
  info: { metadata },
});
const on = (machineId, machine?) => member({ machineId }, { machine });
const byAddress = (members) =>
  new Map(members.map((each, index) => [`h${index}:1`, { ...each, address: `h${index}:1` }]));
const STORE = { name: "s", holders: ["h0:1", "h1:1", "h2:1"] };

test.each([
  ["an unchecked holder", ["no-checks"], [member({ isChecked: false })]],
  ["an older holder", ["no-checks"], [{ info: {} }]],
  ["an unchecked caller", [], [member(), member(), member(), member({ isChecked: false })]],
  ["agents", [], [member({ isChecked: false, isAgent: true }), { info: {}, ownsKeys: "auto" }]],
  ["a member that has gone on alone", ["alone"], [member({ hasGoneAlone: true })]],
  [
    "holders that share a machine",
    ["shared-machine", "shared-machine"],
    [on("a"), on("a"), on("b")],
  ],
  ["holders that say so", [], [on("a", "one"), on("a", "one"), on("b")]],
  ["holders on the only known machine", [], [on("a"), on("a"), on(undefined)]],
])("the notes for %s are %j", (_, checks, members) => {
  expect(setupNotes(byAddress(members), [STORE]).map(({ check }) => check)).toEqual(checks);
});

test.each([
  ["backups", true, false, { shardsWithoutBackup: 0 }],
  ["one copy in memory", false, false, {}],
  ["a journal", true, true, { journal: "working" }],
  ["a failing disk", false, false, { journal: "stale", hasDataDir: true }],
  ["a disk but no journal", false, true, { hasDataDir: true }],
  ["a backing store", true, true, { backedStores: ["s"] }],
])(
  "a store with %s survives one crash: %s, and a stop of all: %s",
  (_, oneCrash, stopOfAll, facts) => {
    const { journal = "off", shardsWithoutBackup = 64, ...setup } = facts;
    const shares = [{ address: "h0:1", journal }];
    const store = { name: "s", holders: ["h0:1"], shares, shardsWithoutBackup };
    expect(survivalOf(store, byAddress([member(setup)]))).toEqual({
      store: "s",
      backed: "backedStores" in facts || undefined,
      oneCrash,
      stopOfAll,
    });
  },
);

test("a store without a holder does not survive a stop of all", () => {
  const store = { name: "s", holders: [], shares: [], shardsWithoutBackup: 64 };
  expect(survivalOf(store, byAddress([member()])).stopOfAll).toBe(false);
});

test("the remedy for an older holder's missing checks is an upgrade", () => {
  expect(setupNotes(byAddress([{ info: {} }]), [STORE])[0].remedy).toBe("upgrade it");
});

test("holders that do not know their machines get no note about sharing one", () => {
  expect(setupNotes(byAddress([on(undefined), on(undefined), on("b")]), [STORE])).toEqual([]);
});

test.each([
  ["a checked holder with a disk and no seeds", true, 1, {}],
  ["one of two holders", false, 2, {}],
  ["a holder with seeds", false, 1, { hasSeeds: true }],
  ["a holder without a disk", false, 1, { hasDataDir: false }],
  ["an unchecked holder", false, 1, { isChecked: false }],
])("%s counts as a single process: %s", (_, isSingle, count, setup) => {
  const members = byAddress([member({ hasDataDir: true, ...setup })]);
  expect(isSingleProcess(STORE.holders.slice(0, count), members)).toBe(isSingle);
});
