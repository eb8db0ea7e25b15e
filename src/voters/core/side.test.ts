import { describe, expect, test } from "vitest";
import { ballot, lettersOf, list, voter, voters } from "../../../test/support/voters/builders.js";
import { forgetCure, Side } from "./side.js";

const ABC = list("abc");
const WITH_ARBITER = list("abc", { arbiter: "X" });

/** What the member `a` knows. The remaining fields are those of its ballot. */
function factsOf({
  present = "abc",
  awaited = "",
  blocked = "",
  isIsolated = false,
  arbiterFault,
  ...known
} = {}) {
  return {
    ballot: ballot("a", { list: ABC, awaited: voters(awaited), ...known }),
    present: voters(present),
    awaited: voters(awaited),
    blocked: new Set(blocked),
    isIsolated,
    arbiterFault,
  };
}

/** A side that has had the facts since time 0. */
function sideWith(facts = {}, whenSplit = "stop") {
  const side = new Side(whenSplit, factsOf(facts));
  side.update(factsOf(facts), 0);
  return side;
}

function verdictAt(side, facts, now) {
  side.update(factsOf(facts), now);
  return side.verdict;
}

function stoppedSide(facts) {
  const side = sideWith(facts);
  side.update(factsOf(facts), 10_000);
  return side;
}

const ALONE = { present: "a", awaited: "bc" };
const MOST = { present: "ab", awaited: "c" };

describe("the verdict", () => {
  test("a side is unsure before its first update", () => {
    expect(new Side("stop", factsOf())).toMatchObject({
      verdict: "unsure",
      isAdmitted: false,
      silent: [],
      lostWinners: [],
    });
  });

  test("a quorum goes on, and has outweighed the silent voters if there are any", () => {
    expect(sideWith()).toMatchObject({ goesOn: true, hasOutweighed: false, fault: undefined });
    expect(sideWith(MOST)).toMatchObject({ goesOn: true, hasOutweighed: true });
    expect(sideWith(ALONE)).toMatchObject({
      goesOn: false,
      hasOutweighed: false,
      fault: undefined,
    });
  });

  test("a side that ignores splits always goes on", () => {
    const side = sideWith(ALONE, "continue");
    expect(side).toMatchObject({ verdict: "larger", isAdmitted: true });
    expect([side.prevailsWith([]), side.prevailsWithout(["a"])]).toEqual([true, true]);
  });

  test("a side that awaits nobody stays unsure until the voters agree", () => {
    expect(stoppedSide({ list: undefined }).verdict).toBe("unsure");
  });

  test.each([
    ["the probe of a crash", {}, 1_200],
    ["the arbiter", { list: WITH_ARBITER }, 10_000],
    ["an arbiter that has failed", { list: WITH_ARBITER, arbiterFault: "down" }, 1_200],
    ["an arbiter that cannot help", { list: WITH_ARBITER, proposals: [list("bc")] }, 1_200],
    ["seeds", { list: undefined }, 1_200],
  ])("a side without a quorum waits a limited time for %s", (_, more, patienceMs) => {
    const side = sideWith();
    const facts = { ...ALONE, ...more };
    expect(verdictAt(side, facts, 500)).toBe("unsure");
    expect(verdictAt(side, facts, 500 + patienceMs - 1)).toBe("unsure");
    expect(verdictAt(side, facts, 500 + patienceMs)).toBe("outnumbered");
  });

  test("the time in which a side had a quorum does not count as waiting", () => {
    expect(verdictAt(sideWith(MOST), ALONE, 5_000)).toBe("unsure");
  });

  test("a side that had stopped waits 2 s for the members that have not returned yet", () => {
    const side = stoppedSide(ALONE);
    expect(verdictAt(side, MOST, 20_000)).toBe("unsure");
    expect(verdictAt(side, MOST, 21_999)).toBe("unsure");
    expect(verdictAt(side, MOST, 22_000)).toBe("larger");
  });

  test("a side that had stopped goes on at once when all members have returned", () => {
    expect(verdictAt(stoppedSide(ALONE), {}, 20_000)).toBe("larger");
  });

  test.each([
    ["one of three voters", {}, "isolated"],
    ["the voter that breaks a tie", { list: list("ab") }, "larger"],
    ["the voter that loses a tie", { list: list("ba") }, "isolated"],
    ["one of three voters with an arbiter", { list: WITH_ARBITER }, "isolated"],
    ["the tie-breaker with an arbiter", { list: list("ab", { arbiter: "X" }) }, "larger"],
    [
      "the tie-breaker with a failed arbiter",
      { list: list("ab", { arbiter: "X" }), arbiterFault: "down" },
      "isolated",
    ],
    [
      "the tie-breaker that loses a proposal's tie",
      { list: list("ab"), proposals: [list("ba")] },
      "isolated",
    ],
  ])("the verdict for %s that nobody answers", (_, facts, verdict) => {
    expect(sideWith({ ...facts, isIsolated: true }).verdict).toBe(verdict);
  });

  test("an isolated side that loses its quorum, but awaits nobody, is only unsure", () => {
    expect(verdictAt(sideWith({ isIsolated: true }), { list: undefined }, 1)).toBe("unsure");
  });

  test("an isolated side that loses its quorum is outnumbered at once", () => {
    expect(verdictAt(sideWith({ isIsolated: true }), ALONE, 1)).toBe("outnumbered");
  });
});

describe("the members", () => {
  test("a member is admitted by its first vote, and stays admitted", () => {
    const side = sideWith({ list: list("bc"), proposals: [ABC] });
    expect(side.isAdmitted).toBe(false);
    side.update(factsOf(), 1);
    side.update(factsOf({ list: list("bc") }), 2);
    expect(side.isAdmitted).toBe(true);
  });

  test("the voters are the signers and silent voters that have not ended", () => {
    const agreed = list("ab", { silent: "c", absent: "d" });
    const side = sideWith({ list: agreed, ends: { b: "presumed" } });
    expect(side).toMatchObject({ list: agreed, voters: ["a", "c"] });
    expect(sideWith({ list: undefined }).voters).toEqual([]);
  });

  test("a member of any binding list is silent while it is away and has not ended", () => {
    const side = sideWith({ present: "a", proposals: [list("ad")], ends: { b: "presumed" } });
    expect(lettersOf(side.silent)).toBe("cd");
    expect([side.isSilent("c"), side.isSilent("b")]).toEqual([true, false]);
  });

  test("a forgotten member's data directory is given up until it returns", () => {
    const [b, c, d] = [..."bcd"].map((id, index) => voter(id, { directory: index + 1 }));
    const ends = { b: "forgotten", c: "witnessed", d: "forgotten" };
    const side = sideWith({ list: list(["a", b, c]), awaited: [d], present: "a", ends });
    expect([...side.forgottenDirectories]).toEqual([1, 3]);
    side.update(factsOf({ present: ["a", voter("new", { directory: 1 })] }), 1);
    expect([...side.forgottenDirectories]).toEqual([3]);
  });

  test("a voter that ends unseen and without a disk while this side has stopped is a lost winner", () => {
    const agreed = list(["a", "b", "c", voter("d", { directory: 7 })]);
    const ends = { b: "presumed", c: "witnessed", d: "presumed" };
    const ended = factsOf({ list: agreed, present: "a", ends });
    const [stopped, working] = [stoppedSide(ALONE), sideWith()];
    stopped.update(ended, 20_000);
    working.update(ended, 20_000);
    expect([lettersOf(stopped.lostWinners), lettersOf(working.lostWinners)]).toEqual(["b", ""]);
  });
});

describe("a possible split", () => {
  const FIVE = { list: list("abcde"), present: "abcde" };

  test("a member prevails with the others that make it a quorum", () => {
    const side = sideWith(FIVE);
    const groups = [[], ["b"], ["b", "c"], ["b", "x"]];
    expect(groups.map((others) => side.prevailsWith(others))).toEqual([false, false, true, false]);
  });

  test("the answer follows a change of the list", () => {
    const side = sideWith();
    expect(side.prevailsWith(["b"])).toBe(true);
    side.update(factsOf(FIVE), 1);
    expect(side.prevailsWith(["b"])).toBe(false);
  });

  test("blocked voters do not count against the others, unless there is an arbiter", () => {
    expect(sideWith({ blocked: "bc" }).prevailsWith([])).toBe(true);
    expect(sideWith({ blocked: "bc", list: WITH_ARBITER }).prevailsWith([])).toBe(false);
    expect(sideWith({ blocked: "bc", list: undefined }).prevailsWith([])).toBe(false);
  });

  test("the remaining members prevail if they are a quorum without the blocked voters", () => {
    expect(sideWith(FIVE).prevailsWithout(["a", "b"])).toBe(true);
    expect(sideWith(FIVE).prevailsWithout(["a", "b", "c"])).toBe(false);
    expect(sideWith({ ...FIVE, blocked: "e" }).prevailsWithout(["a", "b"])).toBe(false);
  });

  test("ended voters do not count when the size of a side is judged", () => {
    expect(sideWith().isMost(voters("b"))).toBe(false);
    expect(sideWith({ ends: { a: "presumed" } }).isMost(voters("b"))).toBe(true);
  });
});

describe("the fault", () => {
  test("an outnumbered side says how many holders it reaches, and whom to forget", () => {
    expect(stoppedSide(ALONE).fault).toBe(
      `this member reaches only 1 of 3 holders, so the others may go on without it. Repair the network, or start those members. ${forgetCure(["b", "c"])}`,
    );
  });

  test("a side without a list blames the silent seeds", () => {
    expect(stoppedSide({ ...ALONE, list: undefined }).fault).toMatch(
      /^some seeds or holders do not answer/,
    );
  });

  test("an isolated member names the other voters", () => {
    expect(sideWith({ isIsolated: true }).fault).toBe(
      `no other member answers this one, so they may go on without it. Repair the network. ${forgetCure(["b", "c"])}`,
    );
  });

  test("an isolated member says that it asks the arbiter, or why the arbiter fails", () => {
    const facts = { list: WITH_ARBITER, isIsolated: true };
    expect(sideWith(facts).fault).toBe("no other member answers, and it asks the arbiter");
    expect(sideWith({ ...facts, arbiterFault: "down" }).fault).toContain(
      "the arbiter does not decide (down)",
    );
  });

  test("a side that reaches no voter of the arbiter's list says that it has lost", () => {
    const faultWith = (stored) => stoppedSide({ ...ALONE, list: stored }).fault;
    expect(faultWith(list("bc", { via: "X" }))).toMatch(/^the arbiter has chosen the other side/);
    expect(faultWith(list("abc", { via: "X" }))).toContain("1 of 3 holders");
    expect(faultWith(list("bc"))).toContain("0 of 2 holders");
  });
});

describe("the command that forgets members", () => {
  const argumentsFor = (addresses) => forgetCure(addresses).split("gossip forget ")[1];

  test("names each address once, and quotes an IPv6 address", () => {
    expect(argumentsFor(["a-1.b:1", "a-1.b:1", "[fe80::1%eth0]:1"])).toBe(
      "a-1.b:1 '[fe80::1%eth0]:1' --join",
    );
  });

  test("leaves out an address that a shell or the command would interpret", () => {
    expect(argumentsFor(["a:1;b", "$a:1", "--all", "b:1"])).toBe("b:1 --join");
  });

  test("names at most 20 members", () => {
    const addresses = Array.from({ length: 21 }, (_, index) => `a:${index}`);
    expect(argumentsFor(addresses)).toBe(`${addresses.slice(0, 20).join(" ")} --join`);
  });
});
