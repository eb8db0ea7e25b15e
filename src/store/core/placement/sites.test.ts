import { expect, test } from "vitest";
import { StoreDirectory } from "../cluster/store-directory.js";
import { probationNoticeOf } from "./hashed-probation.js";
import { surveyOf } from "./sites.js";

/** Each member has an age in seconds, and perhaps a zone and a weight. */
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
  const { sites, own } = surveyOf(context, undefined, 0);
  return { directory, own, sites: [...sites.values()] };
}

test.each([
  ["beside an old holder", [600, 179, 179], 1, ["other", "own"]],
  ["after three minutes", [600, 1, 181], 1, ["other"]],
  ["if all have started together", [20, 12, 11], 1, []],
  ["if the oldest takes no work", [600, 60, 1], 0, ["own"]],
])("the members on probation %s", (_, [old, other, own], weight, expected) => {
  const members = { old: { age: old, weight }, other: { age: other }, own: { age: own } };
  for (const clockErrorMs of [-3_600_000, 0, 3_600_000]) {
    const onProbation = survey(members, clockErrorMs).sites.filter((site) => site.isOnProbation);
    expect(onProbation.map(({ address }) => address)).toEqual(expected);
  }
});

test("beside an older release, a new member declines shards if only new members are in other zones", () => {
  const noticeWithOldIn = (zone) => {
    const { directory, own, sites } = survey({
      old: { age: 600, zone },
      other: { age: 1, zone: "b" },
      own: { age: 1, zone: "a" },
    });
    return probationNoticeOf(directory, own, sites);
  };
  expect(["a", "b"].map(noticeWithOldIn)).toEqual(["declines", undefined]);
});
