// Store runs pass, and fail once the store is broken.

import { afterEach, expect, test, vi } from "vitest";
import { Leases } from "../../../src/store/core/cache/leases.js";
import { NearCache } from "../../../src/store/core/cache/near-cache.js";
import { Readers } from "../../../src/store/core/cache/readers.js";
import { JournalSegments } from "../../../src/store/disk/journal-segments.js";
import { Store } from "../../../src/store/store.js";
import { tryRandom } from "../../../src/verification/random-run.js";
import { shrink } from "../../../src/verification/shrink.js";
import { storyOf } from "../../../src/verification/story.js";
import { playStoreRun } from "../../../src/verification/workloads/store-run.js";

afterEach(() => void vi.restoreAllMocks());

test.each([1, 2, 3, 4, 20, 34, 36])(
  "the store run of seed %i keeps every promise",
  async (seed) => {
    const { violation, story } = await playStoreRun(seed);
    expect(violation, story.join("\n")).toBeUndefined();
  },
);

test("a store run catches a journal that drops its writes", async () => {
  vi.spyOn(JournalSegments.prototype, "append").mockImplementation(() => {});
  expect((await playStoreRun(3)).violation?.message).toMatch(/before the last of these calls/);
});

test.each([
  ["needs no lease", 20, () => vi.spyOn(Leases.prototype, "use").mockReturnValue(true)],
  ["no write waits for", 3, () => vi.spyOn(Readers.prototype, "isRevoking").mockReturnValue(false)],
  [
    "outlives a move of its shard",
    6,
    () => {
      vi.spyOn(NearCache.prototype, "onClaimChanged").mockReturnValue();
      vi.spyOn(Readers.prototype, "revokeShard").mockReturnValue();
    },
  ],
])("a store run catches a near cache that %s", async (_, seed, removeRule) => {
  removeRule();
  expect((await playStoreRun(seed)).violation?.message).toMatch(/get from [^;]*$/);
});

test("the hash of a random run covers its store run", async () => {
  const hashOfRun = async () =>
    (await tryRandom({ seed: 4, peers: 2, faults: [], hasStoreRun: true })).traceHash;
  const hash = await hashOfRun();
  expect(await hashOfRun()).toBe(hash);
  // Only the store run takes keys.
  vi.spyOn(Store.prototype, "take").mockImplementation(Store.prototype.get);
  expect(await hashOfRun()).not.toBe(hash);
});

test("a random run fails with its store run, and tells that story", async () => {
  vi.spyOn(Store.prototype, "take").mockImplementation(Store.prototype.get);
  const failed = await tryRandom({ seed: 4, peers: 2, faults: [], hasStoreRun: true });
  expect(failed.violations).toMatchObject([{ invariant: "store" }]);
  expect((await storyOf(await shrink(failed))).at(-1)).toMatch(/BROKEN: store: .*take from/);
});
