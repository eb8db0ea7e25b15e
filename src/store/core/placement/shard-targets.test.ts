import { expect, test } from "vitest";
import { ShardTargets } from "./shard-targets.js";

const [SERVED, BACKUP, LATER] = [undefined, 1, 2].map((round) => ({ state: "current", round }));
const [WHOLE, PARTIAL] = ["whole", "partial"].map((state) => ({ state, round: 9 }));

/**
 * Creates a `ShardTargets` over a fake directory. Each letter is a member. Later changes to `facts` are visible in the
 * directory.
 */
function targetsOf(facts) {
  const claimsOf = () =>
    new Map(Object.entries(facts.claims ?? {}).map(([at, state]) => [at, { state }]));
  const directory = {
    group: "store/s",
    takers: new Set(facts.takers ?? "abc"),
    excluded: new Set(facts.excluded),
    dialect: { movesByCopy: !facts.isOlder, heedsPlacement: !facts.isOlder },
    probations: new Map(),
    claimsOf,
    claimOf: (_, at) => claimsOf().get(at),
    holderOf: () => facts.holder,
    copiesOf: () => new Map(Object.entries(facts.copies ?? {})),
    noticeOf: () => ({ successors: new Map([[0, facts.successor]]) }),
    lacksRoom: (at) => new Set(facts.full).has(at),
    weightOf: (at) => (at === "c" ? (facts.weightOfC ?? 9) : 1),
  };
  return { directory, targets: new ShardTargets(directory, 12) };
}

const SERVING = { holder: "a", copies: { a: SERVED, b: BACKUP } };
const OPENING = { claims: { c: "wanted" }, copies: { b: BACKUP } };

test.each([
  ["is new", {}, "c"],
  ["is new, at a full member", { full: "c" }, undefined],
  ["has no taker", { ...SERVING, takers: "" }, undefined],
  ["is shared with an older release", { isOlder: true }, undefined],
  ["serves at a leaver", { ...SERVING, takers: "bc" }, "a"],
  ["has a successor", { ...SERVING, successor: "b" }, "b"],
  ["has a successor that takes nothing", { ...SERVING, successor: "x" }, "a"],
  ["has an excluded holder", { ...SERVING, excluded: "a", claims: { a: "open" } }, "b"],
  ["opens at a whole copy", { holder: "a", copies: { a: WHOLE, b: BACKUP } }, "a"],
  ["opens at a partial copy", { holder: "a", copies: { a: PARTIAL, b: WHOLE } }, "b"],
  ["has its copy at no taker", { holder: "a", copies: { x: BACKUP } }, "a"],
  ["has two backups", { copies: { a: BACKUP, b: LATER, c: WHOLE } }, "b"],
  ["has one current copy", { copies: { a: SERVED, b: WHOLE, c: WHOLE } }, "a"],
  ["is given away", { claims: { a: "wanted", b: "moving" } }, "b"],
  ["has been taken", { claims: { b: "moving", a: "open" } }, "a"],
  ["is opening", { ...OPENING, copies: {} }, "c"],
  ["lists its first backup early", OPENING, "c"],
  ["is opening at a full member", { ...OPENING, full: "c" }, "b"],
  ["is opening beside an earlier copy", { ...OPENING, copies: { b: WHOLE } }, "b"],
  ["is wanted by a partial copy", { ...OPENING, copies: { b: BACKUP, c: PARTIAL } }, "b"],
])("chooses the expected target holder for a shard that %s", (_, facts, target) => {
  expect(targetsOf(facts).targets.targetOf(0)).toBe(target);
});

test("ties between members are broken deterministically, so that different releases agree", () => {
  const dealtWith = (copies) => {
    const { targets } = targetsOf({ copies, weightOfC: 1 });
    return Array.from({ length: 12 }, (_, shard) => targets.targetOf(shard)).join("");
  };
  expect(dealtWith({})).toBe("acbcbabaccab");
  expect(dealtWith({ a: WHOLE, b: WHOLE })).toBe("abbababbabaa");
});

test("a cached target is recomputed when its shard, the takers or the shortages change, and whenever the shard has two claims", () => {
  const facts = { claims: { a: "wanted" } };
  const { targets, directory } = targetsOf(facts);
  const targetWith = (holder) => {
    facts.holder = holder;
    return targets.targetOf(0);
  };
  targets.onShardChanged(0);
  expect([undefined, "a"].map(targetWith)).toEqual(["c", "c"]);
  targets.onShardChanged(0);
  expect(targetWith("a")).toBe("a");
  directory.shortages = new Map();
  expect(targetWith("b")).toBe("b");
  facts.claims.b = "wanted";
  expect(targetWith("a")).toBe("a");
  facts.claims = {};
  directory.takers = new Set("x");
  expect(targetWith(undefined)).toBe("x");
});

test.each([
  ["declines", { full: "a" }, "a"],
  ["declines", { full: "a", isOlder: true }, ""],
  ["hasData", { copies: { a: BACKUP, b: WHOLE } }, "a"],
  ["willHandOver", { full: "ab" }, "x"],
  ["willHandOver", { full: "abc" }, ""],
  ["willHandOver", { isOlder: true }, ""],
])("%s with %j is true for the members '%s'", (question, facts, members) => {
  const { targets } = targetsOf(facts);
  expect([..."abcx"].filter((at) => targets[question](at, 0))).toEqual([...members]);
});

test("a shard stays in the arriving set until it is marked as arrived", () => {
  const { targets } = targetsOf({});
  for (const shard of [1, 2]) targets.setArriving(shard, true);
  targets.setArriving(1, false);
  expect([...targets.arriving]).toEqual([2]);
});
