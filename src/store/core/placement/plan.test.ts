import { expect, test } from "vitest";
import { forkRandom } from "../../../simulator/world/random.js";
import { exposureOf, NO_EXPOSURE } from "./outgoing.js";
import { planOf } from "./plan.js";

const range = (length) => Array.from({ length }, (_, index) => index);
const ROOM = { inMemory: Infinity, inMaxBytes: Infinity };
const IDLE = { status: "idle", mayHold: false };
const LEAVING = { status: "leaving", mayHold: false };
const NEW = { isOnProbation: true };
const OUTGOING = { isOutgoing: true };
const NO_MEMORY = { room: { ...ROOM, inMemory: 0 } };

const sitesOf = (traits) =>
  traits.map((own, index) => ({
    address: index,
    hash: Math.imul(index + 1, 0x2545_f491),
    machine: `machine ${index}`,
    weight: 1,
    status: "working",
    mayHold: true,
    isSilent: false,
    unreachable: [],
    isOnProbation: false,
    isOutgoing: false,
    refusesCopies: false,
    room: ROOM,
    ...own,
  }));
const shardAt = (holder, ...others) => ({
  holder,
  copies: new Map([holder, ...others].map((site) => [site, "whole"])),
});
const addressesOf = ({ sites }) => sites.map(({ address }) => address).sort();
const loadsOf = (plan, sites) =>
  sites.map((site) => plan.filter((shard) => shard.sites.includes(site)).length);

test.each([
  ["silent", [{}, { isSilent: true }, IDLE], [0, 2]],
  ["cut", [{}, { unreachable: [0, 2] }, {}], [0, 2]],
  ["leaving", [LEAVING, {}, IDLE], [1, 2]],
  ["unfit", [{}, IDLE, {}], [0, 2]],
  ["unfit", [{}, { ...NO_MEMORY, zone: "b" }, {}], [0, 2]],
  ["zone", [{}, NEW, { ...NEW, zone: "b" }], [0, 2]],
  ["machine", [{ machine: "m" }, { ...NEW, machine: "m" }, NEW], [0, 2]],
  ["max-bytes", [NEW, { room: { ...ROOM, inMaxBytes: 0 } }, NEW], [0, 2]],
  ["outgoing", [OUTGOING, { ...OUTGOING, machine: "machine 2" }, NEW], [0, 2]],
  ["probation", [NEW, NEW, { machine: "machine 0" }], [1, 2]],
])(
  "the placement plan moves a shard's copy to avoid the risk named '%s'",
  (reason, traits, expected) => {
    const sites = sitesOf(traits);
    const [plan] = planOf({ sites, shards: [shardAt(sites[0], sites[1])] });
    expect([plan.reason, addressesOf(plan)]).toEqual([reason, expected]);
  },
);

test.each([
  ["a member joins", [{}, {}, {}]],
  ["every other member lacks memory or takes no work", [{}, NO_MEMORY, { ...IDLE, zone: "b" }]],
  ["all members leave", [LEAVING, LEAVING, LEAVING]],
  [
    "a backup is leaving, but the only other member refuses copies",
    [{}, LEAVING, { refusesCopies: true }],
  ],
])("without rebalancing, the placement plan moves no copy if %s", (_, traits) => {
  const sites = sitesOf(traits);
  const plan = planOf({ sites, shards: range(8).map(() => shardAt(sites[0], sites[1])) });
  expect(loadsOf(plan, sites)).toEqual([8, 8, 0]);
});

test.each([
  ["the new member of a small store", true, {}, 2],
  ["the backup in a large store", false, {}, 1],
  ["the backup if the new member refuses copies", true, { refusesCopies: true }, 1],
])(
  "a leaving holder whose backup serves half of the shards hands over to %s",
  (_, isSmall, traits, expected) => {
    const sites = sitesOf([LEAVING, {}, traits]);
    const shards = [shardAt(sites[0], sites[1]), shardAt(sites[1], sites[0])];
    expect(planOf({ sites, shards, isSmall, balances: "nothing" })[0].holder).toBe(sites[expected]);
  },
);

test("a returning member that still has shard copies keeps its fair share of them, even without rebalancing", () => {
  const sites = sitesOf([{}, {}, { status: "starting", mayHold: false }]);
  const plan = planOf({ sites, shards: range(60).map(() => shardAt(...sites)) });
  expect(loadsOf(plan, sites)).toEqual([40, 40, 40]);
});

test("after rebalancing, the number of copies at each member is proportional to its weight", () => {
  const sites = sitesOf([{}, {}, {}, { weight: 2 }]);
  const shards = range(20).map(() => shardAt(sites[0], sites[1]));
  expect(loadsOf(planOf({ sites, shards, balances: "copies" }), sites)).toEqual([8, 8, 8, 16]);
});

test("the backups of one holder's shards are spread over the other members, so that they share the load after its crash", () => {
  const sites = sitesOf([{}, {}, {}]);
  let shards = range(64).map(() => shardAt(sites[0]));
  for (const count of [2, 2, 3, 3]) {
    const plan = planOf({ sites: sites.slice(0, count), shards, balances: "copies" });
    shards = plan.map((shard) => shardAt(shard.holder, ...shard.sites));
  }
  for (const site of sites) {
    const held = shards.filter(({ holder }) => holder === site);
    const counts = sites.map((other) => held.filter(({ copies }) => copies.has(other)).length);
    expect(Math.min(...counts)).toBeGreaterThan(5);
  }
});

/**
 * Plans the shards in `texts`. Each shard is written as the digits of its members, holder first. A "~" marks a partial
 * copy.
 */
function planned(traits, texts, rules) {
  const sites = sitesOf(traits);
  const shards = texts.split(" ").map((text) => ({
    holder: sites[text[0]],
    copies: new Map(
      Array.from(text.matchAll(/(\d)(~?)/g), ([, at, mark]) => [
        sites[at],
        mark ? "partial" : "whole",
      ]),
    ),
  }));
  const plan = planOf({ sites, shards, balances: "nothing", ...rules });
  return plan
    .map((shard) =>
      `${shard.holder?.address} of ${addressesOf(shard).join("")} ${shard.reason ?? ""}`.trim(),
    )
    .join(", ");
}

const FULL = { refusesCopies: true };
const QUIET = { mayHold: false };
const HEAVY = { weight: 4 };
const HOLDERS = { balances: "holders" };
const COPIES = { balances: "copies" };

test.each([
  [
    "the last member that is not leaving gets all shards",
    [LEAVING, {}],
    "0 01",
    {},
    "1 of 1 leaving, 1 of 1",
  ],
  [
    "the last member that is not leaving is planned as the backup if it cannot be a holder",
    [LEAVING, IDLE],
    "0",
    {},
    "0 of 01 missing",
  ],
  [
    "a store's only member keeps its shard even if that member accepts no new work",
    [IDLE],
    "0",
    COPIES,
    "0 of 0",
  ],
  ["a shard without a holder or copies gets no copy", [IDLE, IDLE], "-", HOLDERS, "undefined of"],
  [
    "a shard's missing second copy goes to the least loaded member",
    [{}, {}, {}],
    "01 0",
    HOLDERS,
    "0 of 01, 0 of 02 missing",
  ],
  [
    "a shard's missing second copy is placed according to the members' weights",
    [{}, HEAVY, {}],
    "01 0",
    {},
    "0 of 01, 0 of 01 missing",
  ],
  [
    "the placement plan reports only the first reason if a shard has several reasons to move",
    [LEAVING, {}, QUIET],
    "0",
    {},
    "1 of 12 missing",
  ],
  [
    "the placement plan moves a partial copy away from a member without free memory, but leaves a complete copy there",
    [{}, FULL, IDLE],
    "01~ 01",
    {},
    "0 of 02 no-memory, 0 of 01",
  ],
  [
    "the placement plan moves a shard's copy if neither member with a copy can be the holder",
    [IDLE, QUIET, NO_MEMORY],
    "01",
    {},
    "2 of 12 no-holder",
  ],
  [
    "the placement plan does not move an idle member's copy to a member that is still starting",
    [{}, IDLE, { status: "starting" }],
    "01",
    {},
    "0 of 01",
  ],
  [
    "a member with capacity for one copy receives only one of an idle member's two copies",
    [{}, IDLE, { room: { ...ROOM, inMemory: 1 } }],
    "01 01",
    {},
    "0 of 02 unfit, 0 of 01",
  ],
  [
    "without rebalancing, the placement plan keeps the holder's copy when it drops one of three equally safe copies",
    [{}, { weight: 2 }, HEAVY],
    "012",
    {},
    "0 of 02",
  ],
  [
    "rebalancing may drop the holder's copy when a shard has three copies",
    [{}, { weight: 2 }, HEAVY],
    "012",
    HOLDERS,
    "2 of 12",
  ],
  [
    "a leaving holder's shard goes to a member with a complete copy rather than to a member with a partial copy",
    [LEAVING, {}, HEAVY],
    "012~",
    {},
    "1 of 12",
  ],
  [
    "a leaving holder's shard goes to a member with a partial copy rather than to a member without a copy",
    [LEAVING, {}, HEAVY],
    "01~",
    {},
    "1 of 12 leaving",
  ],
  [
    "an uneven distribution of shards does not change their holders unless rebalancing is allowed",
    [{}, {}],
    "01 01",
    {},
    "0 of 01, 0 of 01",
  ],
  [
    "rebalancing distributes the holder role evenly among the members",
    [{}, {}],
    "01 01 01",
    HOLDERS,
    "1 of 01, 0 of 01, 0 of 01",
  ],
  [
    "rebalancing does not make a member with a partial copy the holder",
    [{}, {}],
    "01~ 01",
    HOLDERS,
    "0 of 01, 1 of 01",
  ],
  [
    "rebalancing does not make an unresponsive member the holder",
    [{}, { isSilent: true }],
    "01 01",
    HOLDERS,
    "0 of 01, 0 of 01",
  ],
  [
    "rebalancing moves no shard copy to a member that accepts no new work",
    [{}, IDLE, { ...IDLE, ...HEAVY }],
    "01",
    COPIES,
    "0 of 01",
  ],
])("%s", (_, traits, shards, rules, expected) => {
  expect(planned(traits, shards, rules)).toBe(expected);
});

function randomSituation(random, traits) {
  const pick = (items) => items[Math.floor(random() * items.length)];
  const sites = sitesOf(
    range(pick([2, 3, 4, 6, 12])).map(() => ({ ...pick(traits), ...pick(traits) })),
  );
  const some = sites.slice(0, pick([2, 3, 12]));
  const shards = range(32).map(() => shardAt(...range(pick([1, 2, 2, 3])).map(() => pick(some))));
  return { sites, shards, balances: "copies" };
}

/**
 * Applies placement plans until nothing moves, and returns the final plan. Each iteration applies only a random part of
 * the plan, because some holders are slower than others.
 */
function restOf(situation, random) {
  const { shards } = situation;
  for (let round = 0; round < 60; round += 1) {
    const plan = planOf(situation);
    const wanted = plan.map(({ holder, sites }) => ({ ...shardAt(...sites), holder }));
    const textOf = ({ holder, copies }) =>
      `${holder.address} ${addressesOf({ sites: [...copies.keys()] })}`;
    const due = range(32).filter((shard) => textOf(shards[shard]) !== textOf(wanted[shard]));
    if (due.length === 0) return plan;
    for (const shard of due) {
      if (shard !== due[0] && random() < 0.5) continue;
      const { holder, copies } = shards[shard];
      const isCopied = plan[shard].sites.every((site) => copies.has(site));
      shards[shard] = isCopied
        ? wanted[shard]
        : shardAt(holder, ...copies.keys(), ...plan[shard].sites);
    }
  }
  throw new Error("the moves do not end");
}

const FIT_TRAITS = [{}, NEW, OUTGOING, { zone: "b" }, { zone: "c" }, { weight: 3 }];
const TRAITS = [
  ...FIT_TRAITS,
  ...[
    IDLE,
    LEAVING,
    NO_MEMORY,
    { isSilent: true },
    { refusesCopies: true },
    { machine: "m" },
    { unreachable: [0] },
  ],
  ...[{ room: { ...ROOM, inMemory: 9 } }, { room: { ...ROOM, inMaxBytes: 9 } }],
];

test("the placement plan does not depend on the order of the members, and repeated planning converges", () => {
  for (const seed of range(150)) {
    const random = forkRandom(seed, "plan");
    const situation = randomSituation(random, TRAITS);
    const sites = situation.sites.toReversed();
    const shards = situation.shards.map(({ holder, copies }) => ({
      holder,
      copies: new Map([...copies].reverse()),
    }));
    const outcomeOf = (plan) => plan.map((shard) => [shard.holder.address, addressesOf(shard)]);
    expect(outcomeOf(planOf({ ...situation, sites, shards }))).toEqual(
      outcomeOf(planOf(situation)),
    );
    const staying = sites.filter(({ status }) => status !== "leaving");
    const counts = restOf(situation, random).map((shard) => shard.sites.length);
    if (staying.length > 1) expect(new Set(counts)).toEqual(new Set([2]));
  }
});

test("after all planned moves, each shard has copies in two zones and on a long-running member, where possible", () => {
  for (const seed of range(100)) {
    const random = forkRandom(seed, "plan");
    const situation = randomSituation(random, FIT_TRAITS);
    const safetyOf = (sites) => [
      sites.some(({ zone }) => zone !== sites[0].zone),
      sites.some(({ isOnProbation }) => !isOnProbation),
    ];
    for (const { sites } of restOf(situation, random))
      expect(safetyOf(sites)).toEqual(safetyOf(situation.sites));
  }
});

test("after all planned moves, equal members have about the same number of copies", () => {
  for (const seed of range(50)) {
    const random = forkRandom(seed, "plan");
    const situation = randomSituation(random, [{}]);
    const loads = loadsOf(restOf(situation, random), situation.sites);
    expect(Math.max(...loads)).toBeLessThanOrEqual(1.1 * (Math.min(...loads) + 1));
  }
});

test("a shard is not reported as at risk during a deploy if a newly deployed member has a copy, even while that member is starting", () => {
  const sites = sitesOf([OUTGOING, NEW, { ...NEW, status: "starting", mayHold: false }]);
  const shards = [shardAt(sites[0], sites[2])];
  const situation = { sites, shards, balances: "nothing" };
  expect(exposureOf(situation)).toEqual(NO_EXPOSURE);
});
