import { describe, expect, test } from "vitest";
import { ballot, list, signatureOf, voters } from "../../../test/support/voters/builders.js";
import { ballotIn, fieldsOfBallot } from "./ballot-format.js";
import { Ballots } from "./ballots.js";
import { nameOf } from "./voter-list.js";

const FIRST = list("abc");
const SECOND = list("ab", { number: 2 });
const ENDS = { x: "witnessed" };

const wholeText = (published) => JSON.stringify(fieldsOfBallot(published, () => false));
const shortText = (published) => JSON.stringify(fieldsOfBallot(published, () => true));

/** What the member `b` has read, after the others have published these ballots whole. */
function received(...published) {
  const ballots = new Ballots();
  for (const each of published) ballots.set(each.voter.address, wholeText(each));
  ballots.read(ballot("b"));
  return ballots;
}

describe("reading", () => {
  test("a ballot that names an unknown list is read once another ballot brings that list", () => {
    const [a, c] = [ballot("a", { list: FIRST }), ballot("c", { list: FIRST })];
    const ballots = new Ballots();
    ballots.set("c", shortText(c));
    ballots.read(ballot("b"));
    expect(ballots).toMatchObject({ all: [], areIncomplete: true, isEmpty: false });
    ballots.set("a", wholeText(a));
    ballots.read(ballot("b"));
    expect(ballots).toMatchObject({ all: [c, a], areIncomplete: false });
  });

  test("a member's earlier ballot counts until its latest is readable, but is not current", () => {
    const earlier = ballot("c", { list: FIRST });
    const ballots = received(earlier);
    expect([ballots.isCurrent("c"), ballots.isCurrent("a")]).toEqual([true, false]);
    ballots.set("c", shortText(ballot("c", { list: SECOND })));
    ballots.read(ballot("b"));
    expect(ballots).toMatchObject({ all: [earlier], isEmpty: false });
    expect(ballots.isCurrent("c")).toBe(false);
  });

  test("a ballot need not wait for a list that an agreed list has replaced", () => {
    const ballots = received(ballot("a", { list: list("a", { origin: 2 }) }));
    ballots.set("c", shortText(ballot("c", { list: FIRST })));
    ballots.read(ballot("b", { list: SECOND }));
    expect(ballots.isCurrent("c")).toBe(true);
  });

  test.each([
    ["malformed text", "["],
    ["another member's ballot", wholeText(ballot("a"))],
  ])("%s removes the sender's ballot", (_, text) => {
    const ballots = received(ballot("c"));
    ballots.set("c", wholeText(ballot("c", { list: FIRST })));
    ballots.set("c", text);
    expect(ballots.isEmpty).toBe(true);
  });
});

describe("publishing", () => {
  const entryOf = (ballots, own) => ballotIn(JSON.parse(ballots.textOf(own)));
  const own = ballot("b", { list: FIRST, ends: ENDS });

  test("a list is only named if a member with a lower address has it", () => {
    expect(entryOf(received(ballot("a", { list: FIRST })), own).list).toBe(nameOf(FIRST));
    expect(entryOf(received(ballot("c", { list: FIRST })), own).list).toEqual(FIRST);
  });

  test("only the applicant with the lowest address repeats an end that another ballot shows", () => {
    const witness = ballot("c", { ends: ENDS });
    const bystander = ballot("a", { applies: false });
    expect(entryOf(received(witness, bystander), own).ends).toEqual(ENDS);
    expect(
      entryOf(received(witness, ballot("a"), ballot("A", { applies: false })), own).ends,
    ).toEqual({});
    expect(entryOf(received(witness), { ...own, applies: false }).ends).toEqual({});
  });

  test("a member publishes an end if the other ballots show only weaker evidence", () => {
    const ballots = received(ballot("a", { ends: { x: "presumed" } }));
    expect(entryOf(ballots, own).ends).toEqual(ENDS);
  });

  test("a member keeps publishing an end after another member has repeated it", () => {
    const ballots = received(ballot("a"));
    ballots.textOf(own);
    ballots.set("a", wholeText(ballot("a", { ends: ENDS })));
    ballots.read(own);
    expect(entryOf(ballots, own).ends).toEqual(ENDS);
  });

  test("a member leaves the end in a withdrawn ballot to a lower applicant, while there is one", () => {
    const ballots = received(ballot("a"), ballot("c", { ends: ENDS }));
    const bystander = { ...own, applies: false };
    ballots.delete("c");
    expect(entryOf(ballots, bystander).ends).toEqual({});
    expect(entryOf(ballots, bystander).ends).toEqual({});
    ballots.delete("a");
    expect(entryOf(ballots, bystander).ends).toEqual(ENDS);
  });
});

describe("a published ballot", () => {
  const published = ballot("b", { list: FIRST });
  const own = ballot("b", { list: SECOND });
  const lower = ballot("a", { list: SECOND });
  const THIRD = list("bc", { number: 3 });

  test("need not be replaced for a list that a lower applicant publishes", () => {
    expect(received(lower).isCovered(own, published)).toBe(true);
    expect(received(lower).isCovered(own, own)).toBe(true);
  });

  test("must be replaced if only higher members or bystanders publish that list", () => {
    const ballots = received({ ...lower, applies: false }, ballot("c", { list: SECOND }));
    expect(ballots.isCovered(own, published)).toBe(false);
    expect(ballots.isCovered(ballot("b"), ballot("b"))).toBe(false);
  });

  test.each([
    ["has signed a proposal", { signed: signatureOf(SECOND) }, {}],
    ["knows another proposal", { proposals: [THIRD] }, {}],
    ["has dropped a published proposal", {}, { proposals: [THIRD] }],
    ["has published a wait", {}, { awaited: voters("c") }],
    ["does not apply", { applies: false }, { applies: false }],
  ])("must be replaced if the member %s", (_, now, before) => {
    expect(received(lower).isCovered({ ...own, ...now }, { ...published, ...before })).toBe(false);
  });

  test("must be replaced until it has each end that only this member knows", () => {
    const ballots = received(lower);
    const witness = { ...own, ends: { ...ENDS, y: "presumed" } };
    ballots.textOf(witness);
    expect(ballots.isCovered(witness, { ...published, ends: ENDS })).toBe(false);
    expect(ballots.isCovered(witness, { ...published, ends: witness.ends })).toBe(true);
  });
});

describe("a bystander's knowledge", () => {
  const known = { list: FIRST, proposals: [SECOND], ends: { ...ENDS, y: "presumed" } };
  const own = ballot("b", { ...known, applies: false });

  test.each([
    ["is not needed if an applicant shows it", ballot("c", known), false],
    [
      "is not needed if a lower bystander shows it",
      ballot("a", { ...known, applies: false }),
      false,
    ],
    [
      "is needed if only a higher bystander shows it",
      ballot("c", { ...known, applies: false }),
      true,
    ],
    ["is needed if a proposal is missing", ballot("c", { ...known, proposals: [] }), true],
    ["is needed if an end is missing", ballot("c", { ...known, ends: ENDS }), true],
  ])("%s", (_, other, isNeeded) => {
    expect(received(other, ballot("d")).lacks(own)).toBe(isNeeded);
  });
});
