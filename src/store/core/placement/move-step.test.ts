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
  ["a shard whose plan names only its holder gets no backup", { plan: "h" }, ""],
  ["a shard keeps its old backup when the transfer to a new backup starts", { plan: "hx" }, "bx"],
  [
    "a shard keeps a leaving backup while its copy is being sent to the new backup",
    { plan: "hx", backups: "bx", b: { status: "leaving" } },
    "bx",
  ],
  [
    "a shard drops its old backup when the new backup is in sync",
    { plan: "hx", backups: "bx", inSync: "bx" },
    "x",
  ],
  [
    "the transfer to a new backup does not start while too many shards are being copied",
    { plan: "hx", mayCopy: false },
    "b",
  ],
  [
    "a member with a complete copy becomes a backup even while too many shards are being copied",
    { plan: "hx", mayCopy: false, whole: "bx" },
    "bx",
  ],
  ["an unresponsive member is not made a new backup", { plan: "hx", x: SILENT }, "b"],
  ["a member without free memory is not made a new backup", { plan: "hx", x: FULL }, "b"],
  [
    "a planned transfer that has started continues even if its receiver has no free memory",
    { plan: "hx", backups: "bx", x: FULL },
    "bx",
  ],
  [
    "a running transfer to a new backup continues even if the placement plan has dropped that backup",
    { plan: "hb", backups: "bx" },
    "bx",
  ],
  [
    "a running transfer that the placement plan has dropped is aborted if its receiver has no free memory",
    { plan: "hb", backups: "bx", x: FULL },
    "b",
  ],
  [
    "a running transfer that the placement plan has dropped is aborted if its receiver takes no work",
    { plan: "hb", backups: "bx", x: { status: "idle" } },
    "b",
  ],
  [
    "an unresponsive backup is replaced even while too many shards are being copied",
    { plan: "hx", b: SILENT, mayCopy: false },
    "x",
  ],
  [
    "an unresponsive backup is kept if the plan names no other backup",
    { plan: "hb", b: SILENT },
    "b",
  ],
  [
    "a shard with no backup in sync chooses a member that has a complete copy as its backup",
    { plan: "hx", inSync: "", whole: "y" },
    "y",
  ],
  [
    "a shard with no backup in sync keeps the backup whose transfer has started",
    { plan: "hx", inSync: "" },
    "b",
  ],
  [
    "the first backup of a shard is the member that is planned to become its holder",
    { plan: "xy", backups: "", inSync: "" },
    "x",
  ],
  [
    "a holder hands a shard over to the planned holder when that member's copy is in sync",
    { plan: "bh" },
    "b",
    "b",
  ],
  [
    "a holder does not hand a shard over until the next holder's planned backup is in sync too",
    { plan: "bx" },
    "bx",
  ],
  [
    "a leaving holder sends a new copy only to the shard's next holder, and not to the next backup",
    { plan: "xy", h: GOING },
    "bx",
  ],
  [
    "a leaving holder also resyncs the next planned backup if that member already has a copy",
    { plan: "bx", h: GOING, whole: "bx" },
    "bx",
  ],
  [
    "a leaving holder still sends a copy to the planned backup if the plan names no new holder",
    { plan: "hx", h: GOING },
    "bx",
  ],
])("%s", (_, state, backups, successor = undefined) => {
  expect(stepOf(state)).toEqual([backups, successor]);
});
