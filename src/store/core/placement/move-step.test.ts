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
    isInFullTransfer: traits.isInFullTransfer ?? false,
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
  ["a shard gets no backup if the placement plan assigns it only a holder", { plan: "h" }, ""],
  ["a shard keeps its old backup when the transfer to a new backup starts", { plan: "hx" }, "bx"],
  [
    "a leaving member stays a shard's backup while the shard is being copied to the new backup",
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
    "a running shard transfer that is still in the placement plan continues even if its receiver has no free memory",
    { plan: "hx", backups: "bx", x: FULL },
    "bx",
  ],
  [
    "a running shard transfer to a new backup continues even if the placement plan no longer includes that backup",
    { plan: "hb", backups: "bx" },
    "bx",
  ],
  [
    "a running shard transfer is aborted if its receiver is no longer in the placement plan and has no free memory",
    { plan: "hb", backups: "bx", x: FULL },
    "b",
  ],
  [
    "a running shard transfer is aborted if its receiver is no longer in the placement plan and has a weight of 0",
    { plan: "hb", backups: "bx", x: { status: "idle" } },
    "b",
  ],
  [
    "an unresponsive backup is replaced even while too many shards are being copied",
    { plan: "hx", b: SILENT, mayCopy: false },
    "x",
  ],
  [
    "a shard keeps an unresponsive backup if the placement plan names no other backup",
    { plan: "hb", b: SILENT },
    "b",
  ],
  [
    "a shard with no backup in sync chooses a member that has a complete copy as its backup",
    { plan: "hx", inSync: "", whole: "y" },
    "y",
  ],
  [
    "the transfer of a large shard to its first backup continues when a member with an earlier copy returns",
    { plan: "hy", inSync: "", whole: "y", isInFullTransfer: true },
    "b",
  ],
  [
    "a shard with no backup in sync keeps the backup that is already receiving a copy, although another backup is planned",
    { plan: "hx", inSync: "" },
    "b",
  ],
  [
    "a shard that has no backup yet gets its planned next holder as its backup",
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
    "a holder does not hand a shard over to its successor until the successor's planned backup is in sync too",
    { plan: "bx" },
    "bx",
  ],
  [
    "a leaving holder sends a full copy of a shard to its successor, but not to the successor's planned backup",
    { plan: "xy", h: GOING },
    "bx",
  ],
  [
    "a leaving holder also replicates to its successor's planned backup if that backup already has a complete copy",
    { plan: "bx", h: GOING, whole: "bx" },
    "bx",
  ],
  [
    "a leaving holder still copies a shard to the planned backup if the placement plan names no successor",
    { plan: "hx", h: GOING },
    "bx",
  ],
])("%s", (_, state, backups, successor = undefined) => {
  expect(stepOf(state)).toEqual([backups, successor]);
});
