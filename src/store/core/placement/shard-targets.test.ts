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
  ["a new shard goes to the member with the highest weight", {}, "c"],
  ["a new shard gets no target if its preferred member refuses copies", { full: "c" }, undefined],
  ["a shard gets no target if no member takes work", { ...SERVING, takers: "" }, undefined],
  [
    "a serving holder that takes no work keeps its shard until it names a successor",
    { ...SERVING, takers: "bc" },
    "a",
  ],
  [
    "a shard goes to the next holder that its current holder has named",
    { ...SERVING, successor: "b" },
    "b",
  ],
  [
    "a shard stays at its holder if the named successor takes no work",
    { ...SERVING, successor: "x" },
    "a",
  ],
  [
    "a shard goes to its backup if its holder is excluded as blocked",
    { ...SERVING, excluded: "a", claims: { a: "open" } },
    "b",
  ],
  [
    "a holder that has a complete copy keeps its shard while it is still opening that shard",
    { holder: "a", copies: { a: WHOLE, b: BACKUP } },
    "a",
  ],
  [
    "a shard goes to a member with a complete copy if its holder has only a partial copy",
    { holder: "a", copies: { a: PARTIAL, b: WHOLE } },
    "b",
  ],
  [
    "a shard stays at its holder if the only copy is at a member that takes no work",
    { holder: "a", copies: { x: BACKUP } },
    "a",
  ],
  [
    "a shard without a holder goes to the most recently added backup",
    { copies: { a: BACKUP, b: LATER, c: WHOLE } },
    "b",
  ],
  [
    "a shard without a holder goes to the member with the only up-to-date copy",
    { copies: { a: SERVED, b: WHOLE, c: WHOLE } },
    "a",
  ],
  [
    "a shard that is being handed over stays with the old holder while the new claim is not open",
    { claims: { a: "wanted", b: "moving" } },
    "b",
  ],
  [
    "a shard that is being handed over goes to the member that has opened it",
    { claims: { b: "moving", a: "open" } },
    "a",
  ],
  ["a new shard stays at the member that is opening it", { ...OPENING, copies: {} }, "c"],
  [
    "a new shard stays at the member that is opening it, even if the registry lists the backup's copy before that member's own",
    OPENING,
    "c",
  ],
  [
    "a shard goes to its backup if the member that is opening it refuses copies",
    { ...OPENING, full: "c" },
    "b",
  ],
  [
    "a shard goes to a member with a complete but outdated copy, rather than to a claimant without a copy",
    { ...OPENING, copies: { b: WHOLE } },
    "b",
  ],
  [
    "a shard goes to its backup if the member that wants it has only a partial copy",
    { ...OPENING, copies: { b: BACKUP, c: PARTIAL } },
    "b",
  ],
])("choosing a shard's target holder: %s", (_, facts, target) => {
  expect(targetsOf(facts).targets.targetOf(0)).toBe(target);
});

test("ties between equally suitable holders for a shard are broken in a fixed way, so that different library versions agree", () => {
  const dealtWith = (copies) => {
    const { targets } = targetsOf({ copies, weightOfC: 1 });
    return Array.from({ length: 12 }, (_, shard) => targets.targetOf(shard)).join("");
  };
  expect(dealtWith({})).toBe("acbcbabaccab");
  expect(dealtWith({ a: WHOLE, b: WHOLE })).toBe("abbababbabaa");
});

test("the choice of a shard's next holder is cached until the shard or the eligible members change, unless two members claim the shard", () => {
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
  ["hasData", { copies: { a: BACKUP, b: WHOLE } }, "a"],
  ["willHandOver", { full: "ab" }, "x"],
  ["willHandOver", { full: "abc" }, ""],
])(
  "ShardTargets.%s() with the cluster state %j is true for exactly the members '%s'",
  (question, facts, members) => {
    const { targets } = targetsOf(facts);
    expect([..."abcx"].filter((at) => targets[question](at, 0))).toEqual([...members]);
  },
);

test("ShardTargets lists a shard as being transferred to this member until setArriving(shard, false) is called", () => {
  const { targets } = targetsOf({});
  for (const shard of [1, 2]) targets.setArriving(shard, true);
  targets.setArriving(1, false);
  expect([...targets.arriving]).toEqual([2]);
});
