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

function risks(holders, evicting = false) {
  const members = new Map(holders.map((each, index) => [`h${index}:1`, each]));
  const store = { name: "s", holders: [...members.keys()], evicting };
  return risksOf(members, [store]).map(({ check }) => check);
}

test.each([
  ["are on two machines", [], [on("a"), on("a"), on("b")]],
  ["are on one machine", ["one-machine"], [on("a"), on("a")]],
  ["will be on one machine", ["one-machine"], [on("a"), on("a"), stopping(on("b"))]],
  ["state no machine", [], [on(), on()]],
  ["are a single process", [], [on("a")]],
  ["ignore their one machine", [], [on("a"), on("a", { ignoredChecks: ["one-machine"] })]],
  ["have a backing store", [], [on("a", GUESSING), on("a", { backedStores: ["s"] })]],
  ["lack a grace period", ["no-grace-period"], [on("a", GUESSING), on("b")]],
  ["ignore that", [], [on("a", { ...GUESSING, ignoredChecks: ["no-grace-period"] })]],
  ["lack a grace period and seeds", [], [on("a", { ...GUESSING, hasSeeds: false })]],
  ["are agents", [], [on("a", { ...GUESSING, isAgent: true })]],
  ["replace one without a grace period", [], [stopping(on("a", GUESSING)), on("a"), on("b")]],
  ["are shutting down, but for one", ["store"], [stopping(on("a")), on("b")]],
])("if a store's holders %s, its risks are %j", (_, expected, holders) => {
  expect(risks(holders)).toEqual(expected);
});

test("a store that evicts has no risks", () => {
  expect(risks([on("a", GUESSING), on("a")], true)).toEqual([]);
});

test("a store that members call but nobody holds is one risk", () => {
  const caller = on("a", { calledStores: ["s", "unheld"] });
  expect(risks([caller, caller], true)).toEqual(["store"]);
});
