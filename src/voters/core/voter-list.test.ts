import { expect, test } from "vitest";
import { lettersOf, list } from "../../../test/support/voters/builders.js";
import { isReplaced, membersOf, nameOf, standingOf, strongerEnd } from "./voter-list.js";

const ARBITER = { arbiter: "X" };

test.each([
  ["all voters", "quorum", list("abc"), "abc", {}],
  ["most voters", "quorum", list("abc"), "bc", {}],
  ["a minority with the first voter", "none", list("abc"), "a", {}],
  ["a minority with many newcomers", "none", list("abc"), "axyz", {}],
  ["newcomers alone", "none", list("abc"), "xyz", {}],
  ["the half with the first voter", "quorum", list("abcd"), "ad", {}],
  ["the half without the first voter", "none", list("abcd"), "bc", {}],
  ["the half with the first voter that counts", "quorum", list("abc"), "b", { a: "witnessed" }],
  ["a signer and a silent voter", "quorum", list("ab", { silent: "c" }), "bc", {}],
  ["a signer and an absent member", "none", list("ab", { absent: "c" }), "bc", {}],
  ["the survivor of known ends", "quorum", list("abc"), "c", { a: "witnessed", b: "forgotten" }],
  ["the survivor of presumed ends", "quorum", list("abc"), "c", { a: "presumed", b: "presumed" }],
  ["a voter beside a presumed end and a silent voter", "none", list("abc"), "b", { a: "presumed" }],
  ["a voter whose own end is known", "none", list("ab"), "a", { a: "forgotten" }],
  ["a newcomer after witnessed ends", "vacant", list("a"), "x", { a: "witnessed" }],
  ["a newcomer after presumed ends", "vacant", list("a"), "x", { a: "presumed" }],
  ["all voters with an arbiter", "quorum", list("abc", ARBITER), "abc", {}],
  ["most voters with an arbiter", "arbiter", list("abc", ARBITER), "ab", {}],
  ["a minority with an arbiter", "arbiter", list("abc", ARBITER), "c", {}],
  ["a newcomer with an arbiter", "none", list("abc", ARBITER), "x", {}],
  ["a presumed survivor with an arbiter", "arbiter", list("ab", ARBITER), "a", { b: "presumed" }],
])("the standing of %s is %s", (_, standing, voters, members, ends) => {
  expect(standingOf(voters, new Set(members), ends)).toBe(standing);
});

test("only the arbiter knows the fate of a list whose proposer crashed while asking it", () => {
  const asked = list("ab", { via: "X" });
  expect(standingOf(asked, new Set("b"), { a: "witnessed" })).toBe("arbiter");
  expect(standingOf(asked, new Set("x"), { a: "witnessed" })).toBe("none");
  expect(standingOf(asked, new Set("b"), { a: "forgotten" })).toBe("quorum");
});

test("the members of several lists include silent and absent members, each once", () => {
  const lists = [list("ab", { silent: "c" }), list("bd", { absent: "e" })];
  expect(lettersOf(membersOf(lists))).toBe("abcde");
});

test("only a later list of the same origin replaces a list", () => {
  const name = nameOf(list("a", { origin: 7, number: 2 }));
  expect(isReplaced(name, list("a", { origin: 7, number: 3 }))).toBe(true);
  expect(isReplaced(name, list("a", { origin: 7, number: 2 }))).toBe(false);
  expect(isReplaced(name, list("a", { origin: 8, number: 3 }))).toBe(false);
  expect(isReplaced(name, undefined)).toBe(false);
});

test.each([
  ["presumed", "witnessed"],
  ["witnessed", "forgotten"],
])("a %s end yields to a %s end, in either order", (weaker, stronger) => {
  expect(strongerEnd(weaker, stronger)).toBe(stronger);
  expect(strongerEnd(stronger, weaker)).toBe(stronger);
});
