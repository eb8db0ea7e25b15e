import { SHUTDOWN_REASON } from "gossip/internal/peer.js";
import { expect, test } from "vitest";
import { risksOf } from "./risks.js";

const SETUP = {
  isAgent: false,
  hasSeeds: true,
  backedStores: [],
  ignoredChecks: [],
  calledStores: [],
};
const on = (machine?, setup = {}) => ({
  info: { metadata: { machine } },
  setup: { ...SETUP, ...setup },
});
const booted = (machineId) => on(undefined, { machineId });
const stopping = (member) => ({ ...member, reason: SHUTDOWN_REASON });
const HASTY = { skipsSuccessorWait: true };
const ARBITER = { arbiter: "id" };
const VOLUME = { hasDataDir: true };

function notes(holders, evicting = false, ignored = []) {
  const members = new Map(holders.map((each, index) => [`h${index}:1`, each]));
  const store = { name: "s", holders: [...members.keys()], shares: [], evicting };
  return risksOf(members, [store], ignored);
}
const risks = (...setup) =>
  notes(...setup)
    .filter(({ harmless }) => !harmless)
    .map(({ check }) => check);

test.each([
  ["are on three machines", [], [on("a"), on("a"), on("b"), on("b"), on("c")]],
  ["are half on one machine", ["one-machine"], [on("a"), on("a"), on("b"), on("c")]],
  ["share a machine that they do not name", ["one-machine"], ["a", "a", "b"].map(booted)],
  ["are all on a machine that they do not name", [], ["a", "a", "a"].map(booted)],
  ["are half on one machine, with an arbiter", [], ["a", "a", "b"].map((at) => on(at, ARBITER))],
  ["do not all have the arbiter", ["arbiter"], [on("a", ARBITER), on("b"), on("c")]],
  ["are on one machine", ["one-machine"], [on("a"), on("a")]],
  ["will be on one machine", ["one-machine"], [on("a"), on("a"), stopping(on("b"))]],
  ["state no machine", [], [on(), on()]],
  ["are a single process", [], [on("a")]],
  ["ignore their one machine", [], [on("a"), on("a", { ignoredChecks: ["one-machine"] })]],
  ["have a backing store", [], [on("a", HASTY), on("a", { backedStores: ["s"] })]],
  ["wait for no successor, and have only memory", ["no-successor-wait"], [on("a", HASTY)]],
  ["wait for no successor, and have volumes", [], [on("a", { ...HASTY, ...VOLUME })]],
  ["wait for no successor beside an agent", [], [on("a", HASTY), on("b", { isAgent: true })]],
  ["replace one that waits for no successor", [], [stopping(on("a", HASTY)), on("a"), on("b")]],
  ["are shutting down, but for one", ["store"], [stopping(on("a")), on("b")]],
])("if a store's holders %s, its risks are %j", (_, expected, holders) => {
  expect(risks(holders)).toEqual(expected);
});

test("a check that the examining peer ignores counts as ignored at every holder", () => {
  const ignored = ["no-successor-wait", "one-machine"];
  expect(risks([on("a", HASTY), on("a")], false, ignored)).toEqual([]);
});

test("a store with two holders gets the advice to run three, which fails no check", () => {
  expect(notes([on("a"), on("b")])).toMatchObject([{ check: "two-holders", harmless: true }]);
});

test("a store that evicts has no risks", () => {
  expect(risks([on("a", HASTY), on("a")], true)).toEqual([]);
});

test("a store that has no holder is reported once, however many members call it", () => {
  const caller = on("a", { calledStores: ["s", "unheld"] });
  expect(risks([caller, caller], true)).toEqual(["store"]);
});
