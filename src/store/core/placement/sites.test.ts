import { expect, test } from "vitest";
import { StoreDirectory } from "../directory/store-directory.js";
import { changedSites, isNewMember, surveyOf } from "./sites.js";

/**
 * Builds the input for shard placement from the given holders. Each holder has an age in seconds, and optionally a zone
 * and a weight.
 */
function survey(members, wallMs = 0) {
  const candidates = new Map(
    Object.entries(members).map(([name, { weight = 1 }]) => [name, { weight }]),
  );
  const notices = new Map(
    Object.entries(members).map(([name, { age }]) => [name, `[${age < 180}]`]),
  );
  const directory = new StoreDirectory("s", {
    registry: { ownersOf: () => notices },
    shards: { candidatesOf: () => candidates },
    metadataOf: (name, key) => members[name][key],
  });
  const generationOf = (name) => -1_000 * members[name].age;
  const membership = {
    address: "own",
    wallMs: () => wallMs,
    generation: () => generationOf("own"),
    generationOf,
  };
  const context = { directory, mesh: { membership }, silence: { isSilent: () => false } };
  const { sites, own } = surveyOf(context, 0);
  return { directory, own, sites: [...sites.values()] };
}

test.each([
  ["young members that joined an old holder count as new", [600, 179, 179], 1, ["other", "own"]],
  ["a member stops counting as new after three minutes", [600, 1, 181], 1, ["other"]],
  ["no member counts as new if all have started together", [20, 12, 11], 1, []],
  [
    "a long-running member that takes no work does not make the younger members count as new",
    [600, 60, 1],
    0,
    ["own"],
  ],
])(
  "placement decides which holders are new even if the local clock is an hour off: %s",
  (_, [old, other, own], weight, expected) => {
    const members = { old: { age: old, weight }, other: { age: other }, own: { age: own } };
    for (const clockErrorMs of [-3_600_000, 0, 3_600_000]) {
      const onProbation = survey(members, clockErrorMs).sites.filter((site) => site.isOnProbation);
      expect(onProbation.map(({ address }) => address)).toEqual(expected);
    }
  },
);

test("a holder that has stopped taking work does not count as starting, however young it is", () => {
  const { directory } = survey({ own: { age: 1 }, old: { age: 9 }, new: { age: 1, weight: 0 } });
  directory.candidates.set("old", { weight: 0 });
  expect(["old", "new"].map((address) => directory.hasWorked(address))).toEqual([true, false]);
});

/** Creates a context with the members `own` and `other`. Both start at 1,000 ms unless their traits override it. */
function contextOf(other = {}, own = {}) {
  const members = { own, other };
  const those = (has) => new Map(Object.entries(members).filter(([, traits]) => has(traits)));
  const generationOf = (at) => members[at].startMs ?? 1_000;
  const directory = {
    holders: those(({ isLeaving }) => !isLeaving),
    candidates: those(() => true),
    takers: those(({ isQuiet }) => !isQuiet),
    excluded: those(({ isExcluded }) => isExcluded),
    shortages: those((traits) => "refusesCopies" in traits),
    weightOf: (at) => members[at].weight ?? 2,
    hasWorked: (at) => members[at].hasWorked,
    noticeOf: (at) => ({ isNew: false, room: members[at].room ?? {} }),
    placeOf: () => ({}),
  };
  const membership = {
    address: "own",
    wallMs: (now) => now,
    generation: () => generationOf("own"),
    generationOf,
  };
  const mesh = { membership, blocked: those(({ isBlocked }) => isBlocked) };
  return { directory, mesh, silence: { isSilent: (at) => members[at].isSilent } };
}

test.each([
  [{ isBlocked: true }, { status: "working", mayHold: true, isSilent: false, weight: 2 }, []],
  [{ refusesCopies: false }, { refusesCopies: false }, []],
  [{ refusesCopies: true }, { refusesCopies: true }, ["other"]],
  [{ isLeaving: true }, { status: "leaving", mayHold: false }, ["other"]],
  [{ weight: 0 }, { status: "idle", weight: 1 }, ["other"]],
  [{ isQuiet: true }, { mayHold: false }, ["other"]],
  [{ isSilent: true }, { isSilent: true }, ["other"]],
  [{ isExcluded: true }, { isSilent: true }, ["other"]],
])(
  "the placement snapshot reflects a holder's state: %j is described as %j",
  (traits, site, changed) => {
    const before = surveyOf(contextOf(), 2_000);
    const after = surveyOf(contextOf({ ...traits, hasWorked: true }), 2_000);
    expect(after.sites.get("other")).toMatchObject(site);
    expect([...changedSites(before, after)]).toEqual(changed);
  },
);

test("shard placement leaves out a holder that is both excluded and blocked, unless that holder is the local member", () => {
  const blocked = { isExcluded: true, isBlocked: true };
  const without = surveyOf(contextOf(blocked, blocked), 0);
  const back = surveyOf(contextOf(), 0);
  expect([...without.sites.keys()]).toEqual(["own"]);
  expect([...changedSites(without, back), ...changedSites(back, without)]).toEqual([
    "other",
    "other",
  ]);
});

test("shard placement treats a member with weight 0 as starting for its first minute, and as new for its first three minutes", () => {
  const context = contextOf({ weight: 0 });
  const surveys = [60_999, 61_000].map((now) => surveyOf(context, now));
  expect(surveys.map(({ sites }) => sites.get("other").status)).toEqual(["starting", "idle"]);
  expect(surveys).toMatchObject([
    { isJointStart: true, validUntilMs: 61_000 },
    { isJointStart: false, validUntilMs: 181_000 },
  ]);
  expect([...changedSites(...surveys)]).toEqual(["other"]);
  expect([180_999, 181_000].map((now) => isNewMember(context, now))).toEqual([true, false]);
});

test("placement treats members that start within ten seconds of each other as having started together", () => {
  const isJoint = (startMs) => surveyOf(contextOf({ startMs }), 20_000).isJointStart;
  expect([11_000, 11_001].map(isJoint)).toEqual([true, false]);
});
