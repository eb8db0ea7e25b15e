import { expect, test } from "vitest";
import { setupNotes } from "./setup-notes.js";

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
  ["an unchecked caller", [], [member(), member(), member(), member({ isChecked: false })]],
  ["agents", [], [member({ isChecked: false, isAgent: true })]],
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

test("holders that do not know their machines get no note about sharing one", () => {
  expect(setupNotes(byAddress([on(undefined), on(undefined), on("b")]), [STORE])).toEqual([]);
});
