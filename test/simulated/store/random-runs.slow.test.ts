// Store runs pass, and fail once the store is broken.

import { afterEach, expect, test, vi } from "vitest";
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
  expect((await storyOf(await shrink(failed))).at(-1)).toMatch(
    /BROKEN: store: .* is not linearizable/,
  );
});
