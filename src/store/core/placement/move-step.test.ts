import { expect, test } from "vitest";
import { nextStep } from "./move-step.js";

const SILENT = { isSilent: true };
const FULL = { refusesCopies: true };
const GOING = { mayHold: false };

/** Each letter is a member. `h` is the holder, and `b` its backup. The first of `plan` should hold the shard. */
function stepOf({ plan, backups = "b", inSync = "b", whole = inSync, mayCopy = true, ...traits }) {
  const all = [..."hbxy"].map((address) => ({
    address,
    status: "working",
    mayHold: true,
    ...traits[address],
  }));
  const sitesOf = (letters) => [...letters].map((at) => all.find(({ address }) => address === at));
  const progress = {
    own: all[0],
    copies: new Map(sitesOf(`h${whole}`).map((site) => [site, "whole"])),
    backups: sitesOf(backups),
    isInSync: ({ address }) => inSync.includes(address),
    mayCopy: () => mayCopy,
  };
  const step = nextStep({ holder: sitesOf(plan)[0], sites: sitesOf(plan).toReversed() }, progress);
  return [
    step.backups
      .map(({ address }) => address)
      .sort()
      .join(""),
    step.successor?.address,
  ];
}

test.each([
  ["a lone holder has no backup", { plan: "h" }, ""],
  ["the old backup stays when a copy begins", { plan: "hx" }, "bx"],
  [
    "a leaving backup stays while the copy is sent",
    { plan: "hx", backups: "bx", b: { status: "leaving" } },
    "bx",
  ],
  [
    "the old backup goes once the new one is in sync",
    { plan: "hx", backups: "bx", inSync: "bx" },
    "x",
  ],
  ["a copy waits for its turn", { plan: "hx", mayCopy: false }, "b"],
  ["a whole copy needs no turn", { plan: "hx", mayCopy: false, whole: "bx" }, "bx"],
  ["a silent member gets no copy", { plan: "hx", x: SILENT }, "b"],
  ["a full member gets no copy", { plan: "hx", x: FULL }, "b"],
  ["a full member keeps its planned copy", { plan: "hx", backups: "bx", x: FULL }, "bx"],
  ["an unplanned copy is finished", { plan: "hb", backups: "bx" }, "bx"],
  ["an unplanned copy ends at a full member", { plan: "hb", backups: "bx", x: FULL }, "b"],
  [
    "an unplanned copy ends at an idle member",
    { plan: "hb", backups: "bx", x: { status: "idle" } },
    "b",
  ],
  ["a silent backup is replaced at once", { plan: "hx", b: SILENT, mayCopy: false }, "x"],
  ["a silent backup is better than none", { plan: "hb", b: SILENT }, "b"],
  ["a whole copy is the first backup", { plan: "hx", inSync: "", whole: "y" }, "y"],
  ["a first backup that has begun stays", { plan: "hx", inSync: "" }, "b"],
  ["the next holder gets the first copy", { plan: "xy", backups: "", inSync: "" }, "x"],
  ["a successor in sync is named", { plan: "bh" }, "b", "b"],
  ["a hand-over waits for the second copy", { plan: "bx" }, "bx"],
  ["a leaver copies only to its successor", { plan: "xy", h: GOING }, "bx"],
  ["a leaver updates a copy that exists", { plan: "bx", h: GOING, whole: "bx" }, "bx"],
  ["a leaver without a successor copies", { plan: "hx", h: GOING }, "bx"],
])("%s", (_, state, backups, successor = undefined) => {
  expect(stepOf(state)).toEqual([backups, successor]);
});
