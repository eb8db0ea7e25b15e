import { describe, expect, test } from "vitest";
import {
  ballot,
  lettersOf,
  list,
  signatureOf,
  voter,
  voters,
} from "../../../test/support/voters/builders.js";
import {
  adopt,
  isQuorum,
  learn,
  nextList,
  propose,
  sign,
  signedProposal,
  UNREACHED,
  withEnd,
  withoutStaleEnds,
} from "./agreement.js";

const ABC = list("abc");
const WITH_ARBITER = list("abc", { arbiter: "X" });

describe("a quorum", () => {
  test("a side must also be a quorum of each open proposal", () => {
    const own = ballot("b", { list: ABC, proposals: [list("ab", { number: 2 })] });
    expect(isQuorum(own, new Set("bc"))).toBe(false);
    expect(isQuorum(own, new Set("ab"))).toBe(true);
  });

  test("a proposal whose signers have all ended stops nobody", () => {
    const proposals = [list("a", { number: 2 })];
    const own = ballot("b", { list: ABC, proposals, ends: { a: "witnessed" } });
    expect(isQuorum(own, new Set("bc"))).toBe(true);
  });

  test("neither a first proposal nor a vacant list gives a vote", () => {
    const founder = ballot("a", { proposals: [list("a")] });
    const heir = ballot("b", { list: list("a"), ends: { a: "witnessed" } });
    expect(isQuorum(founder, new Set("a"))).toBe(false);
    expect(isQuorum(heir, new Set("b"))).toBe(false);
  });
});

describe("learning", () => {
  /** Returns the list that a bystander learns from the ballots, and checks that their order does not matter. */
  function learnedList(...ballots) {
    const learned = learn(ballot("z"), ballots).list;
    expect(learn(ballot("z"), ballots.toReversed()).list).toEqual(learned);
    return learned;
  }

  test("of two lists with one origin, the higher number wins", () => {
    const later = list("bc", { number: 2 });
    expect(learnedList(ballot("a", { list: ABC }), ballot("b", { list: later }))).toBe(later);
  });

  test("of two lists with one number, the lower proposer wins", () => {
    const [first, second] = [list("a"), list("b")];
    expect(learnedList(ballot("a", { list: first }), ballot("b", { list: second }))).toBe(first);
  });

  describe("of two origins", () => {
    const older = list("abc", { origin: 1 });
    const newer = list("def", { origin: 2, number: 9 });
    const relay = (known) => ballot("r", { list: known, applies: false });

    test("the older wins if both have a quorum here, or neither has a voter here", () => {
      const everyone = [..."abde"].map((id) => ballot(id));
      expect(learnedList(relay(older), relay(newer), ...everyone)).toBe(older);
      expect(learnedList(relay(older), relay(newer))).toBe(older);
    });

    test("a list with a quorum here beats a list with one voter here", () => {
      const own = ballot("a", { list: older });
      expect(learnedList(own, ballot("d", { list: newer }), ballot("e"))).toBe(newer);
    });

    test("the known ends count towards that quorum", () => {
      const survivor = ballot("d", { list: newer, ends: { e: "witnessed", f: "witnessed" } });
      expect(learnedList(ballot("a", { list: older }), survivor)).toBe(newer);
    });

    test("a list with a voter here beats a saved list", () => {
      const saved = ballot("a", { list: older, applies: false });
      expect(learnedList(saved, ballot("d", { list: newer }))).toBe(newer);
    });
  });

  test("a proposal is kept once, and only if it may replace the agreed list", () => {
    const open = list("ab", { number: 2 });
    const proposals = [open, list("bc", { number: 1 }), list("c", { origin: 2, number: 3 })];
    const own = ballot("a", { list: ABC, proposals: [open] });
    expect(learn(own, [ballot("b", { proposals })]).proposals).toEqual([open]);
  });

  test("a proposal is withdrawn once its proposer has signed a later one", () => {
    const own = ballot("b", { list: ABC, proposals: [list("ab", { number: 2 })] });
    const signedBy = (id, number) => ballot(id, { signed: { number, proposer: id } });
    expect(learn(own, [signedBy("a", 2)]).proposals).toHaveLength(1);
    expect(learn(own, [signedBy("c", 3)]).proposals).toHaveLength(1);
    expect(learn(own, [signedBy("a", 3)]).proposals).toEqual([]);
  });

  test("a proposal to the arbiter is never withdrawn", () => {
    const proposals = [list("ab", { number: 2, via: "X" })];
    const proposer = ballot("a", { signed: { number: 3, proposer: "a" } });
    expect(learn(ballot("b", { list: ABC, proposals }), [proposer]).proposals).toEqual(proposals);
  });

  test("the strongest evidence of each end is kept", () => {
    const own = ballot("a", { ends: { c: "witnessed", d: "presumed" } });
    const other = ballot("b", { ends: { c: "presumed", d: "forgotten" } });
    expect(learn(own, [other]).ends).toEqual({ c: "witnessed", d: "forgotten" });
    expect(withEnd(own, "c", "presumed").ends).toEqual(own.ends);
  });

  test("an end is dropped once no list, ballot or wait names its member", () => {
    const kept = { b: "witnessed", x: "witnessed", y: "forgotten" };
    const own = ballot("a", { list: ABC, ends: { ...kept, z: "witnessed" } });
    const other = ballot("x", { awaited: voters("y") });
    expect(withoutStaleEnds(own, [other]).ends).toEqual(kept);
  });
});

describe("signing", () => {
  /** Returns the number that `b` has signed after it has seen the proposals. */
  function signedNumber(proposals, fields = {}) {
    return sign(ballot("b", { list: ABC, proposals, ...fields })).signed.number;
  }

  test("a member signs only a proposal that names it", () => {
    expect(signedNumber([list("ab", { number: 2 })])).toBe(2);
    expect(signedNumber([list("ac", { number: 2 })])).toBe(0);
  });

  test("a member refuses signers that are no quorum of the agreed list", () => {
    expect(signedNumber([list("bxy", { number: 2 })])).toBe(0);
  });

  test("a member signs the latest of several valid proposals", () => {
    const proposals = [2, 4, 3].map((number) => list("ab", { number }));
    expect(signedNumber(proposals)).toBe(4);
  });

  test("a member never signs a second proposal with the same number", () => {
    const signed = { number: 2, proposer: "c" };
    const own = ballot("b", { list: ABC, proposals: [list("ab", { number: 2 })], signed });
    expect(sign(own).signed).toEqual(signed);
  });

  test("a member refuses signers that are no quorum of an earlier proposal", () => {
    expect(signedNumber([list("ab", { number: 2 }), list("cb", { number: 3 })])).toBe(2);
  });

  test("a member refuses both of two rivals with the same number", () => {
    expect(signedNumber([list("ab", { number: 2 }), list("cb", { number: 2 })])).toBe(0);
  });

  test("a member signs for a part of the voters only if the list's arbiter will be asked", () => {
    const signedVia = (via) =>
      signedNumber([list("ab", { number: 2, via })], { list: WITH_ARBITER });
    expect(["X", "Y", ""].map(signedVia)).toEqual([2, 0, 0]);
  });

  test("a rival proposal stops no signature if the same arbiter decides both", () => {
    const signedBeside = (via) => {
      const proposals = [list("ac", { number: 2, via }), list("b", { number: 3, via: "X" })];
      return signedNumber(proposals, { list: WITH_ARBITER });
    };
    expect(["X", "Y"].map(signedBeside)).toEqual([3, 0]);
  });

  test("a newcomer cannot use the arbiter to replace a list that the arbiter has stored", () => {
    const stored = list("ac", { arbiter: "X", via: "X" });
    expect(signedNumber([list("b", { number: 2, via: "X" })], { list: stored })).toBe(0);
  });
});

describe("the next list", () => {
  const POLICY = { newOrigin: () => 42, keepsVote: () => true, keepsAbsent: () => true };

  /** The list that `own` proposes to itself and to the others, which are letters or ballots. */
  function next(own, others, policy = {}) {
    const ballots = [...others].map((each) =>
      typeof each === "string" ? ballot(each, { arbiter: own.arbiter }) : each,
    );
    return nextList(own, [own, ...ballots], { ...POLICY, ...policy });
  }

  test("a first list gets a new origin, and a later list keeps it", () => {
    expect(next(ballot("a"), "b")).toEqual(list("ab", { origin: 42 }));
    expect(next(ballot("a", { list: ABC }), "bcd")).toEqual(list("abcd", { number: 2 }));
  });

  test("a changed first proposal keeps its origin", () => {
    const own = propose(ballot("a"), list("ab", { origin: 7 }));
    expect(next(own, "bc")).toMatchObject({ origin: 7, number: 2 });
  });

  test("its number is higher than any that a signer has signed", () => {
    const signer = ballot("b", { signed: { number: 5, proposer: "c" } });
    expect(next(ballot("a", { list: ABC }), [signer]).number).toBe(6);
  });

  test("its signers are ordered by age, youngest first, and then by address", () => {
    const youngest = ballot("d", { voter: voter("d", { generation: 2 }) });
    expect(lettersOf(next(ballot("b"), ["c", youngest, "a"]).signers)).toBe("dabc");
  });

  test("none is proposed by a minority, or if the voters have not changed", () => {
    expect(next(ballot("a", { list: ABC }), "xy")).toBeUndefined();
    expect(next(ballot("a", { list: ABC }), "bc")).toBeUndefined();
  });

  test("unchanged voters still agree on a new list to end another member's proposal", () => {
    const own = ballot("a", { list: ABC, proposals: [list("bc", { number: 2 })] });
    expect(next(own, "bc")).toEqual(list("abc", { number: 3 }));
  });

  describe("while the member's own proposal is open", () => {
    const proposal = list("abcd", { number: 2 });
    const own = propose(ballot("a", { list: ABC }), proposal);
    const signer = (number, proposer) => ballot("b", { signed: { number, proposer } });

    test("it waits for signers that can still sign", () => {
      expect(next(own, [signer(1, "c"), "c", "d"])).toBeUndefined();
      expect(next(own, [signer(2, "a"), "c", "d"])).toBeUndefined();
    });

    test("it proposes again if a signer has signed a rival or a later proposal", () => {
      expect(next(own, [signer(2, "c"), "c", "d"]).number).toBe(3);
      expect(next(own, [signer(3, "a"), "c", "d"]).number).toBe(4);
    });

    test("it withdraws that proposal, so the new signers need not be its quorum", () => {
      const crowded = propose(ballot("a", { list: ABC }), list("abcde", { number: 2 }));
      const smaller = next(crowded, "b");
      expect(smaller).toEqual(list("ab", { number: 3, silent: "c" }));
      expect(propose(crowded, smaller).proposals).toEqual([smaller]);
    });

    test("a proposal to the arbiter still binds its proposer", () => {
      const asked = list("ab", { number: 2, arbiter: "X", via: "X" });
      const asking = propose(ballot("a", { list: list("ac"), arbiter: "X" }), asked);
      expect(next(asking, "c")).toMatchObject({ via: "X", absent: voters("b") });
    });
  });

  describe("its members that do not sign", () => {
    const own = ballot("a", { list: list("abcde") });

    test("a silent voter keeps its vote, then becomes absent, and then is dropped", () => {
      const [keepsVote, keepsAbsent] = [() => false, () => false];
      expect(next(own, "bcd")).toMatchObject({ silent: voters("e"), absent: [] });
      expect(next(own, "bcd", { keepsVote })).toMatchObject({ silent: [], absent: voters("e") });
      expect(next(own, "bcd", { keepsVote, keepsAbsent })).toEqual(list("abcd", { number: 2 }));
    });

    test("an ended voter has no vote", () => {
      const witness = withEnd(own, "e", "presumed");
      expect(next(witness, "bcd")).toMatchObject({ silent: [], absent: voters("e") });
    });

    test("an absent member does not get its vote back while it is silent", () => {
      const former = ballot("a", { list: list("ab", { absent: "e" }) });
      expect(next(former, "bc")).toMatchObject({ silent: [], absent: voters("e") });
    });

    test("the signers stay a majority", () => {
      const half = ballot("a", { list: list("abcd") });
      expect(next(half, "b")).toMatchObject({ silent: voters("c"), absent: voters("d") });
    });
  });

  describe("its arbiter", () => {
    const own = ballot("a", { list: WITH_ARBITER, arbiter: "X" });
    const arbiterWith = (arbiter) => next(own, ["b", "c", ballot("d", { arbiter })]).arbiter;

    test("a part of the voters asks the arbiter, and leaves no vote to the rest", () => {
      expect(next(own, "b")).toEqual(
        list("ab", { number: 2, absent: "c", arbiter: "X", via: "X" }),
      );
    });

    test("all voters together do not ask the arbiter", () => {
      expect(next(own, "bcd").via).toBe("");
    });

    test("the list names an arbiter only if all signers name it", () => {
      expect(["X", "Y", ""].map(arbiterWith)).toEqual(["X", "", ""]);
    });

    test("a signer that has not reached its arbiter is taken to name the same one", () => {
      const unreached = (known) => ballot("a", { list: known, arbiter: UNREACHED });
      expect(arbiterWith(UNREACHED)).toBe("X");
      expect(next(unreached(WITH_ARBITER), "bcd").arbiter).toBe("X");
      expect(next(unreached(undefined), "b").arbiter).toBe("");
    });
  });
});

describe("adopting", () => {
  const proposal = list("ab", { number: 2 });
  const own = propose(ballot("a", { list: ABC }), proposal);
  const signer = ballot("b", { signed: signatureOf(proposal) });

  test("a proposal is signed once each of its signers has signed exactly that proposal", () => {
    expect(signedProposal(own, [signer])).toBe(proposal);
    expect(signedProposal(own, [ballot("c", { signed: signer.signed })])).toBeUndefined();
    expect(signedProposal(own, [ballot("b", { signed: signatureOf(ABC) })])).toBeUndefined();
    const rival = { number: 2, proposer: "c" };
    expect(signedProposal(own, [ballot("b", { signed: rival })])).toBeUndefined();
  });

  test("a proposer finds its proposal among rivals and its own earlier ones", () => {
    const earlier = list("ab", { number: 2, via: "X" });
    const rival = list("ba", { number: 3 });
    const latest = list("ab", { number: 3 });
    const signed = signatureOf(latest);
    const proposals = [earlier, rival, latest];
    const proposer = ballot("a", { list: ABC, proposals, signed });
    expect(signedProposal(proposer, [ballot("b", { signed })])).toBe(latest);
  });

  test("a proposer gives up a signed proposal when it learns of a rival that may have won", () => {
    const informed = learn(own, [ballot("c", { proposals: [list("cb", { number: 2 })] })]);
    expect(signedProposal(informed, [signer])).toBeUndefined();
  });

  test("an adopted list ends the proposals that it replaces", () => {
    expect(adopt(own, proposal)).toMatchObject({ list: proposal, proposals: [] });
  });

  test("a late answer from the arbiter does not replace a later list", () => {
    const later = ballot("a", { list: list("ac", { number: 3 }) });
    expect(adopt(later, proposal)).toBe(later);
  });
});
