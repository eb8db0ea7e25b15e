import { describe, expect, test } from "vitest";
import { voter, voters } from "../../../test/support/voters/builders.js";
import { Absences, SILENT_VOTE_MS } from "./absences.js";

const B = voter("b");

/** The absences at the member `a`. The other fields are what its membership knows of `b`. */
function absencesWith({
  status = "failed",
  generation = 1,
  endedGeneration = 0,
  blocked = "",
} = {}) {
  const listed = new Set("ab");
  const absences = new Absences({
    membership: {
      address: "a",
      statusOf: () => status,
      generationOf: () => (status === "live" ? generation : 0),
      endedGenerationOf: () => endedGeneration,
    },
    blocked: new Set(blocked),
    seeds: {
      hasDropped: (address, present) =>
        !listed.has(address) && present.every((each) => listed.has(each)),
    },
  });
  const keepsVote = (now) => absences.policy({}, {}, now).keepsVote(B);
  return { absences, listed, keepsVote };
}

describe("the vote of a silent voter", () => {
  test("lasts two minutes from the start of its absence", () => {
    const { absences, keepsVote } = absencesWith();
    absences.update([B], true, 1_000);
    absences.update([B], true, 60_000);
    expect([keepsVote(120_999), keepsVote(121_000)]).toEqual([true, false]);
  });

  test("lasts anew after the voter has returned", () => {
    const { absences, keepsVote } = absencesWith();
    absences.update([B], true, 0);
    absences.update([], true, 1_000);
    expect(keepsVote(SILENT_VOTE_MS)).toBe(true);
  });

  test("does not run out while this side has stopped", () => {
    const { absences, keepsVote } = absencesWith();
    absences.update([B], true, 0);
    absences.update([B], false, 1_000);
    expect(keepsVote(SILENT_VOTE_MS)).toBe(true);
  });
});

describe("a member without a vote", () => {
  const NEEDS_DATA = { mayNeed: (address) => address === "b" };
  const NEEDS_NOTHING = { mayNeed: () => false };
  const ENDED = { b: "witnessed" };
  const WITH_DISK = voter("b", { directory: 7 });

  test.each([
    ["stays listed for two minutes", B, {}, {}, 0, true],
    ["is dropped after two minutes", B, {}, {}, SILENT_VOTE_MS, false],
    ["stays listed while its data may be needed", B, {}, NEEDS_DATA, SILENT_VOTE_MS, true],
    ["is dropped when it ends without a disk", B, ENDED, NEEDS_DATA, 0, false],
    ["stays listed after its end if its disk is needed", WITH_DISK, ENDED, NEEDS_DATA, 0, true],
    ["is dropped after its end if its disk is needless", WITH_DISK, ENDED, NEEDS_NOTHING, 0, false],
  ])("%s", (_, member, ends, application, now, isKept) => {
    const { absences } = absencesWith();
    absences.update([member], true, 0);
    expect(absences.policy(ends, application, now).keepsAbsent(member)).toBe(isKept);
  });

  test("counts as dropped once the seeds have not listed it for the given time", () => {
    const { absences, listed } = absencesWith();
    const isDropped = (now) => absences.isDropped(B, voters("a"), 500, now);
    expect(isDropped(0)).toBe(false);
    absences.update([B], true, 0);
    expect(isDropped(1_000)).toBe(false);
    listed.delete("b");
    expect([isDropped(1_499), isDropped(1_500)]).toEqual([false, true]);
  });

  test("never counts as dropped while the seeds list it, even if that time is 0", () => {
    const { absences, listed } = absencesWith();
    absences.update([B], true, 0);
    expect(absences.isDropped(B, voters("a"), 0, 1_000)).toBe(false);
    listed.delete("b");
    expect(absences.isDropped(B, voters("a"), 0, 1_000)).toBe(true);
  });
});

test.each([
  ["is listed as live", { status: "live" }, true],
  ["has failed", {}, false],
  ["is blocked", { status: "live", blocked: "b" }, false],
  ["has been replaced by a live process", { status: "live", generation: 2 }, false],
])("a voter whose process %s counts as live: %j, %s", (_, facts, isLive) => {
  expect(absencesWith(facts).absences.isLive(B)).toBe(isLive);
});

describe("a voter whose ballot is not here", () => {
  /** Whether the voter seems to have ended: first while silent seeds matter, and then while they do not. */
  function verdicts(member, facts = {}, present = voters("a")) {
    const { absences } = absencesWith(facts);
    return [false, true].map((trust) => absences.seemsEnded(member, present, () => trust));
  }

  test("has not ended merely because it has failed", () => {
    expect(verdicts(B)).toEqual([false, false]);
  });

  test("seems ended if its process has left, or is live and so no longer applies", () => {
    expect(verdicts(B, { status: "left", endedGeneration: 1 })).toEqual([true, true]);
    expect(verdicts(B, { status: "live" })).toEqual([true, true]);
  });

  test("seems ended if another process has its data directory", () => {
    const withDisk = voter("b", { directory: 7 });
    const presentWith = (directory) => voters(["a", voter("c", { directory })]);
    expect(verdicts(withDisk, {}, presentWith(7))).toEqual([true, true]);
    expect(verdicts(withDisk, {}, presentWith(8))).toEqual([false, false]);
  });

  test("seems ended if another process has its address, unless silent seeds matter", () => {
    const restarted = { status: "live", generation: 2, endedGeneration: 1 };
    expect(verdicts(B, restarted)).toEqual([false, true]);
    expect(verdicts(B, { status: "left", endedGeneration: 2 })).toEqual([false, true]);
    expect(verdicts(voter("former", { address: "a" }))).toEqual([false, true]);
  });
});
