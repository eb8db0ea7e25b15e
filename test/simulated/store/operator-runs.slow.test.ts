// Checks that simulated runs of operator actions pass, and that they fail when a bug is injected into the store or the
// maps.

import { afterEach, expect, test, vi } from "vitest";
import { MapFile } from "../../../src/maps/map-file.js";
import { LocalCopies } from "../../../src/store/core/backup/local-copies.js";
import { VersionVector } from "../../../src/store/core/copy/version-vector.js";
import { Losses } from "../../../src/store/core/holder/losses.js";
import { playOperatorRun } from "../../../src/verification/workloads/operator-run.js";

afterEach(() => void vi.restoreAllMocks());

test.each([6, 48])(
  "the run of operator actions with seed %i violates no guarantee",
  async (seed) => {
    const { violation, story } = await playOperatorRun(seed);
    expect(violation, story.join("\n")).toBeUndefined();
  },
);

test("the run of operator actions detects a leave that erases the member's disk", async () => {
  vi.spyOn(LocalCopies.prototype, "takesWork", "get").mockReturnValue(true);
  expect((await playOperatorRun(6)).violation?.message).toMatch(/not after a planned stop/);
});

test("the run of operator actions detects a stop that does not save the maps", async () => {
  vi.spyOn(MapFile.prototype, "close").mockResolvedValue();
  expect((await playOperatorRun(6)).violation?.message).toMatch(/has lost the map key/);
});

test("the run of operator actions detects a late write that is overwritten by an older value", async () => {
  vi.spyOn(VersionVector.prototype, "firstServedAt").mockReturnValue(Infinity);
  expect((await playOperatorRun(48)).violation?.message).toMatch(/a late write was undone/);
});

test("the run of operator actions detects a stale value that is served without a report", async () => {
  vi.spyOn(Losses.prototype, "report").mockReturnValue();
  expect((await playOperatorRun(6)).violation?.message).toMatch(/nobody has reported/);
});
