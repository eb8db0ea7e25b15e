import { describe, expect, test } from "vitest";
import { ballot, lettersOf, list, voter, voters } from "../../../test/support/voters/builders.js";
import { Founding } from "./founding.js";

function foundingWith({
  silent = "",
  live = 1,
  untried = 0,
  arbiter,
  hasWorkingGroup = false,
} = {}) {
  return new Founding({
    seeds: { silent: () => [...silent], liveCount: () => live, untriedCount: () => untried },
    arbiter,
    hasWorkingGroup: () => hasWorkingGroup,
  });
}

/** The addresses for which the member `a` waits before it begins a list. */
function awaited(founding, { own = ballot("a"), present = "a", application = {} } = {}) {
  return lettersOf(founding.awaited(own, voters(present), application));
}

describe("silent seeds", () => {
  test.each([
    ["are awaited if they are as many as the live seeds", { live: 2 }, "xy"],
    ["are not awaited if more seeds are live", { live: 3 }, ""],
    ["are always awaited with an arbiter", { live: 3, arbiter: { id: "X" } }, "xy"],
    ["are not awaited if another group has outweighed them", { hasWorkingGroup: true }, ""],
  ])("%s", (_, facts, expected) => {
    expect(awaited(foundingWith({ silent: "xy", ...facts }))).toBe(expected);
  });

  test("are not awaited by a group that ignores seeds", () => {
    const application = { ignoresSeeds: () => true };
    expect(awaited(foundingWith({ silent: "x" }), { application })).toBe("");
  });

  test("each have an id of their own, so that an operator can forget them one by one", () => {
    const [x, y] = foundingWith({ silent: "xy" }).awaited(ballot("a"), voters("a"), {});
    expect(x.id).not.toBe(y.id);
  });

  test("are not awaited at the address of a voter that has ended", () => {
    const own = ballot("a", { list: list("wxy"), ends: { w: "witnessed", x: "witnessed" } });
    expect(awaited(foundingWith({ silent: "xy" }), { own })).toBe("y");
  });

  test("are not awaited once the data directories of all voters have returned", () => {
    const founding = foundingWith({ silent: "x" });
    const withDisks = (...directories) => directories.map((directory) => voter("v", { directory }));
    const awaitedWith = (before, present) =>
      awaited(founding, { own: ballot("a", { list: list(before) }), present });
    expect(awaitedWith(withDisks(1, 2), withDisks(2, 1))).toBe("");
    expect(awaitedWith(withDisks(1, 2), withDisks(1, 3))).toBe("x");
    expect(awaitedWith(withDisks(1, 0), withDisks(1, 0))).toBe("x");
  });
});

describe("untried seeds", () => {
  test.each([
    ["count like silent seeds", { silent: "x", untried: 1, live: 2 }, true, false],
    ["do not matter beside more live seeds", { silent: "x", untried: 1, live: 3 }, false, true],
    ["are not awaited once all dials have ended", { silent: "x" }, false, false],
    ["do not matter if all seeds have answered", { arbiter: { id: "X" } }, false, true],
  ])("%s", (_, facts, awaitsDials, trustsSeeds) => {
    const founding = foundingWith(facts);
    expect([founding.awaitsDials, founding.trustsSeeds]).toEqual([awaitsDials, trustsSeeds]);
  });
});

describe("silent applicants", () => {
  test("are awaited unless more applicants are present", () => {
    const founding = foundingWith();
    founding.onPresent(voters("abcd"), false);
    founding.onPresent(voters("ab"), false);
    expect(awaited(founding, { present: "ab" })).toBe("cd");
    expect(awaited(founding, { present: "abc" })).toBe("");
  });

  test("are awaited together with silent seeds", () => {
    const founding = foundingWith({ silent: "x" });
    founding.onPresent(voters("ab"), false);
    expect(awaited(founding)).toBe("bx");
  });

  test("are no longer awaited once a voter has been present without them", () => {
    const founding = foundingWith();
    founding.onPresent(voters("ab"), false);
    founding.onPresent(voters("a"), true);
    expect(awaited(founding)).toBe("");
  });
});
