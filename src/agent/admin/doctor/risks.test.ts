import { SHUTDOWN_REASON } from "gossip/internal/peer.js";
import { expect, test } from "vitest";
import { risksOf } from "./risks.js";

const SETUP = { isAgent: false, hasSeeds: true, hasGracePeriod: true, backedStores: [] };
const on = (machine?, setup = {}) => ({
  info: { metadata: { machine } },
  setup: { ...SETUP, ...setup },
});
const stopping = (member) => ({ ...member, reason: SHUTDOWN_REASON });
const GUESSING = { hasGracePeriod: false };
const IGNORING = { ...GUESSING, ignoredChecks: ["no-grace-period"] };
const VOLUME = { hasDataDir: true };

function notes(holders, evicting = false, ignored = []) {
  const members = new Map(holders.map((each, index) => [`h${index}:1`, each]));
  const store = { name: "s", holders: [...members.keys()], shares: [], evicting };
  return risksOf(members, [store], ignored);
}
const risks = (...setup) => notes(...setup).map(({ check }) => check);

test.each([
  ["are on two machines", [], [on("a"), on("a"), on("b")]],
  ["are on one machine", ["one-machine"], [on("a"), on("a")]],
  ["will be on one machine", ["one-machine"], [on("a"), on("a"), stopping(on("b"))]],
  ["state no machine", [], [on(), on()]],
  ["are a single process", [], [on("a")]],
  ["ignore their one machine", [], [on("a"), on("a", { ignoredChecks: ["one-machine"] })]],
  ["have a backing store", [], [on("a", GUESSING), on("a", { backedStores: ["s"] })]],
  ["lack a grace period", ["no-grace-period"], [on("a", GUESSING), on("b")]],
  ["ignore that, and have only memory", ["no-grace-period"], [on("a", IGNORING)]],
  ["ignore that, and have volumes", [], [on("a", { ...IGNORING, ...VOLUME })]],
  ["ignore that, and include an agent", [], [on("a", IGNORING), on("b", { isAgent: true })]],
  ["lack a grace period and seeds", [], [on("a", { ...GUESSING, hasSeeds: false })]],
  ["are agents", [], [on("a", { ...GUESSING, isAgent: true })]],
  ["replace one without a grace period", [], [stopping(on("a", GUESSING)), on("a"), on("b")]],
  ["are shutting down, but for one", ["store"], [stopping(on("a")), on("b")]],
])("if a store's holders %s, its risks are %j", (_, expected, holders) => {
  expect(risks(holders)).toEqual(expected);
});

test.each([
  ["only memory", ["no-grace-period"], GUESSING],
  ["volumes", [], { ...GUESSING, ...VOLUME }],
])(
  "if the examining peer ignores no-grace-period and one-machine, holders with %s have the risks %j",
  (_, expected, setup) => {
    const ignored = ["no-grace-period", "one-machine"];
    const holders = [on("a", setup), on("a", VOLUME)];
    expect(risks(holders, false, ignored)).toEqual(expected);
  },
);

test("the remedy advises ignoring no-grace-period only if the store survives a stop of all its holders", () => {
  expect(notes([on("a", GUESSING)])[0].remedy).toMatch(/start, keep the data on a volume/);
  expect(notes([on("a", { ...GUESSING, ...VOLUME })])[0].remedy).toContain("IGNORE_CHECKS");
});

test("a store that evicts has no risks", () => {
  expect(risks([on("a", GUESSING), on("a")], true)).toEqual([]);
});

test("a store that has no holder is reported once, however many members call it", () => {
  const caller = on("a", { calledStores: ["s", "unheld"] });
  expect(risks([caller, caller], true)).toEqual(["store"]);
});
