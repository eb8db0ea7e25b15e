import { expect, test } from "vitest";
import { LatestCopies } from "./latest-copies.js";

const current = (round?) => ({ holderEpoch: 1, state: "current", round });

/** Shows a shard's copies in turn, and returns their fate once the holder and one other member are silent. */
function fateAfter(steps, otherSilent) {
  let [copies, silent] = [new Map(), []];
  const directory = {
    holders: new Map(["holder", "old", "new", "own"].map((address) => [address, ""])),
    excluded: new Set(),
    latestCopies: new Map(),
    copiesOf: () => copies,
    holderOf: () => "holder",
    noticeOf: () => ({ silent: [] }),
  };
  const side = {
    isSilent: (address) => silent.includes(address),
    get silent() {
      return silent;
    },
  };
  const membership = { address: "own", generationOf: () => 1, statusOf: () => "live" };
  const registry = { set() {}, delete() {} };
  const context = { directory, side, registry, mesh: { membership }, shardCount: 1 };
  const latest = new LatestCopies(context);
  for (const { newHasFailed, ...step } of steps) {
    if (newHasFailed) directory.holders.delete("new");
    else directory.holders.set("new", "");
    copies = new Map(Object.entries({ holder: current(), ...step }));
    latest.onShardChanged(0);
    latest.update(0);
  }
  silent = ["holder", otherSilent];
  return latest.fateOf(0);
}

test("a backup stays one of the latest copies if an earlier backup is adopted again only to be released", () => {
  const steps = [
    { old: current(1), new: current(2) },
    { old: { ...current(3), state: "whole" }, new: current(2) },
    { new: current(2) },
  ];
  expect([fateAfter(steps, "old"), fateAfter(steps, "new")]).toEqual(["present", "silent"]);
});

test("the latest backup counts again when its listing returns, as after only this member took it for failed", () => {
  const both = { old: current(1), new: current(2) };
  const steps = [both, { old: current(1), newHasFailed: true }, both, { new: current(2) }];
  expect([fateAfter(steps, "old"), fateAfter(steps, "new")]).toEqual(["present", "silent"]);
});

test("a returning backup does not count if the holder has adopted another copy since", () => {
  const resyncing = { old: { ...current(3), state: "whole" } };
  const steps = [
    { old: current(1), new: current(2) },
    { old: current(1), newHasFailed: true },
    { ...resyncing, newHasFailed: true },
    { ...resyncing, new: current(2) },
  ];
  expect(fateAfter(steps, "old")).toBe("silent");
});

test("a backup that is first seen after the holder has dropped it does not count", () => {
  const holder = { ...current(), unsynced: { afterRound: 2, others: ["new"] } };
  const resyncing = { holder, old: { ...current(3), state: "whole" } };
  const steps = [{ old: current(1) }, resyncing, { ...resyncing, new: current(2) }];
  expect(fateAfter(steps, "old")).toBe("silent");
});
