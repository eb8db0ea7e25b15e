// An operator's run passes, and fails once one of its rules is broken.

import { afterEach, expect, test, vi } from "vitest";
import { MapFile } from "../../../src/maps/map-file.js";
import { LocalCopies } from "../../../src/store/core/backup/local-copies.js";
import { VersionVector } from "../../../src/store/core/copy/version-vector.js";
import { Losses } from "../../../src/store/core/holder/losses.js";
import { playOperatorRun } from "../../../src/verification/workloads/operator-run.js";

afterEach(() => void vi.restoreAllMocks());

test.each([6, 48])("the operator's run of seed %i keeps every promise", async (seed) => {
  const { violation, story } = await playOperatorRun(seed);
  expect(violation, story.join("\n")).toBeUndefined();
});

test("it catches a leave that erases the member's disk", async () => {
  vi.spyOn(LocalCopies.prototype, "takesWork", "get").mockReturnValue(true);
  expect((await playOperatorRun(6)).violation?.message).toMatch(/not after a planned stop/);
});

test("it catches a stop that does not save the maps", async () => {
  vi.spyOn(MapFile.prototype, "close").mockResolvedValue();
  expect((await playOperatorRun(6)).violation?.message).toMatch(/has lost the map key/);
});

test("it catches a late write that yields to an older value", async () => {
  vi.spyOn(VersionVector.prototype, "firstServedAt").mockReturnValue(Infinity);
  expect((await playOperatorRun(48)).violation?.message).toMatch(/a late write was undone/);
});

test("it catches an old value that nobody reports", async () => {
  vi.spyOn(Losses.prototype, "report").mockReturnValue();
  expect((await playOperatorRun(6)).violation?.message).toMatch(/nobody has reported/);
});
