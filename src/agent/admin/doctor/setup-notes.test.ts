import { expect, test } from "vitest";
import { setupNotes } from "./setup-notes.js";

const SETUP = { isChecked: true, isAgent: false, failedChecks: [], backedStores: [] };
const member = (setup = {}, metadata = {}) => ({
  setup: { ...SETUP, ...setup },
  info: { metadata },
});
const byAddress = (members) =>
  new Map(members.map((each, index) => [`h${index}:1`, { ...each, address: `h${index}:1` }]));
const STORE = { name: "s", holders: ["h0:1", "h1:1", "h2:1"] };

test.each([
  ["an unchecked holder", ["no-checks"], [member({ isChecked: false })]],
  ["an unchecked caller", [], [member(), member(), member(), member({ isChecked: false })]],
  ["agents", [], [member({ isChecked: false, isAgent: true })]],
  ["a member that has gone on alone", ["alone"], [member({ hasGoneAlone: true })]],
])("the notes for %s are %j", (_, checks, members) => {
  expect(setupNotes(byAddress(members), [STORE]).map(({ check }) => check)).toEqual(checks);
});
