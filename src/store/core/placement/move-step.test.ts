import { expect, test } from "vitest";
import { nextStep } from "./move-step.js";

const SILENT = { isSilent: true };
const FULL = { refusesCopies: true };
const GOING = { mayHold: false };

/**
 * Computes the next step for a shard. Each letter is a member: `h` is the holder, and `b` its backup. The first letter
 * of `plan` is the planned holder.
 */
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
  ["the old backup is kept when a new copy starts", { plan: "hx" }, "bx"],
  [
    "a leaving backup is kept while the new copy is being sent",
    { plan: "hx", backups: "bx", b: { status: "leaving" } },
    "bx",
  ],
  [
    "the old backup is dropped when the new backup is in sync",
    { plan: "hx", backups: "bx", inSync: "bx" },
    "x",
  ],
  [
    "a new copy does not start while too many shards are being copied",
    { plan: "hx", mayCopy: false },
    "b",
  ],
  [
    "a member with a complete copy becomes a backup even while too many shards are being copied",
    { plan: "hx", mayCopy: false, whole: "bx" },
    "bx",
  ],
  ["a silent member gets no copy", { plan: "hx", x: SILENT }, "b"],
  ["a member without free memory gets no new copy", { plan: "hx", x: FULL }, "b"],
  [
    "a member without free memory keeps a planned copy that has started",
    { plan: "hx", backups: "bx", x: FULL },
    "bx",
  ],
  [
    "a copy in progress continues even if it is no longer planned",
    { plan: "hb", backups: "bx" },
    "bx",
  ],
  [
    "an unplanned copy in progress is aborted at a member without free memory",
    { plan: "hb", backups: "bx", x: FULL },
    "b",
  ],
  [
    "an unplanned copy in progress is aborted at an idle member",
    { plan: "hb", backups: "bx", x: { status: "idle" } },
    "b",
  ],
  ["a silent backup is replaced at once", { plan: "hx", b: SILENT, mayCopy: false }, "x"],
  ["a silent backup is kept if there is no alternative", { plan: "hb", b: SILENT }, "b"],
  [
    "a shard with no backup in sync chooses a member that has a complete copy",
    { plan: "hx", inSync: "", whole: "y" },
    "y",
  ],
  [
    "a shard with no backup in sync keeps the backup whose transfer has started",
    { plan: "hx", inSync: "" },
    "b",
  ],
  [
    "a shard without a backup sends its first copy to the planned holder",
    { plan: "xy", backups: "", inSync: "" },
    "x",
  ],
  ["the planned holder is named as successor when it is in sync", { plan: "bh" }, "b", "b"],
  ["a hand-over waits until the second planned copy is in sync", { plan: "bx" }, "bx"],
  ["a leaving holder sends a new copy only to its successor", { plan: "xy", h: GOING }, "bx"],
  [
    "a leaving holder also updates a planned copy that already exists",
    { plan: "bx", h: GOING, whole: "bx" },
    "bx",
  ],
  [
    "a leaving holder without a successor still sends the planned copy",
    { plan: "hx", h: GOING },
    "bx",
  ],
])("%s", (_, state, backups, successor = undefined) => {
  expect(stepOf(state)).toEqual([backups, successor]);
});
