// Checks the simulation in which an operator performs random actions on a cluster. It must pass on the real code, and
// fail when a bug is injected into the store or the maps.

import { afterEach, expect, test, vi } from "vitest";
import { MapFile } from "../../../src/maps/map-file.js";
import { LocalCopies } from "../../../src/store/core/backup/local-copies.js";
import * as precedence from "../../../src/store/core/copy/precedence.js";
import { Losses } from "../../../src/store/core/holder/losses.js";
import { playOperatorRun } from "../../verification/workloads/operator-run.js";

afterEach(() => void vi.restoreAllMocks());

test.each([6, 48])(
  "the simulation of random operator actions with seed %i violates no guarantee",
  async (seed) => {
    const { violation, story } = await playOperatorRun(seed);
    expect(violation, story.join("\n")).toBeUndefined();
  },
);

test("the simulation of random operator actions detects an injected bug in which a leave erases the member's store data from disk", async () => {
  vi.spyOn(LocalCopies.prototype, "takesWork", "get").mockReturnValue(true);
  expect((await playOperatorRun(6)).violation?.message).toMatch(/not after a planned stop/);
});

test("the simulation of random operator actions detects an injected bug in which a stop does not save the maps", async () => {
  vi.spyOn(MapFile.prototype, "close").mockResolvedValue();
  expect((await playOperatorRun(6)).violation?.message).toMatch(/has lost the map key/);
});

test("the simulation of random operator actions detects an injected bug in which an older value overwrites a later write", async () => {
  vi.spyOn(precedence, "winnerOf").mockImplementation((a, b) => ({
    record: a.record.stamp < b.record.stamp ? a.record : b.record,
    undoesGuess: false,
  }));
  expect((await playOperatorRun(48)).violation?.message).toMatch(/a late write was undone/);
});

test("the simulation of random operator actions detects an injected bug in which a store serves a stale value without reporting it", async () => {
  vi.spyOn(Losses.prototype, "report").mockReturnValue();
  expect((await playOperatorRun(6)).violation?.message).toMatch(/nobody has reported/);
});
