import { describe, expect, test } from "vitest";
import { LEGACY_VERSION_END } from "../base/legacy-versions.js";
import { GENERATION_EPOCH_MS, MAX_GENERATION_LEAD_MS } from "../base/own-record.js";
import { beginningOf, keptMembers, type Snapshot } from "./snapshot.js";

const CLOCK_MS = GENERATION_EPOCH_MS + 1_000_000;
/** The first version for a clock this early. */
const VERSION = LEGACY_VERSION_END;
const KEPT: Snapshot = {
  generation: 400_000,
  version: 450,
  savedAt: 500_000,
  members: [{ address: "a:1", remainingMs: 1 }],
};

describe("beginningOf", () => {
  test("is the clock alone where nothing was kept", () => {
    const beginning = {
      generation: 1_000_000,
      wallMs: 1_000_000,
      version: VERSION,
      formerMembers: [],
    };
    expect(beginningOf(undefined, CLOCK_MS)).toEqual(beginning);
  });

  test("is the clock where that is ahead of what was kept, with the members", () => {
    const formerMembers = KEPT.members;
    const beginning = { generation: 1_000_000, wallMs: 1_000_000, version: VERSION, formerMembers };
    expect(beginningOf(KEPT, CLOCK_MS)).toEqual(beginning);
  });

  test("is the time at which it was kept where the clock is behind that", () => {
    const kept = { ...KEPT, savedAt: 1_000_001 };
    expect(beginningOf(kept, CLOCK_MS).generation).toBe(1_000_001);
  });

  test("is always above the generation that was kept", () => {
    const kept = { ...KEPT, generation: 1_000_000, savedAt: 999_999 };
    expect(beginningOf(kept, CLOCK_MS).generation).toBe(1_000_001);
  });

  test("takes no generation for the time of day, however often one is claimed that is ahead", () => {
    let kept: Snapshot = { ...KEPT, savedAt: 1_000_000 };
    for (let boot = 1; boot <= 5; boot += 1) {
      const generation = kept.savedAt + MAX_GENERATION_LEAD_MS - 1;
      const { wallMs, ...beginning } = beginningOf({ ...kept, generation }, CLOCK_MS);
      expect(wallMs).toBe(1_000_000);
      expect(beginning.generation).toBe(1_000_000 + MAX_GENERATION_LEAD_MS);
      kept = { ...kept, savedAt: wallMs };
    }
  });

  test("does not outdo a kept generation that nobody believes", () => {
    const kept = { ...KEPT, generation: 1_000_000 + MAX_GENERATION_LEAD_MS };
    expect(beginningOf(kept, CLOCK_MS).generation).toBe(1_000_000);
  });

  test("is above the version that was kept, up to what others believe", () => {
    expect(beginningOf({ ...KEPT, version: VERSION }, CLOCK_MS).version).toBe(VERSION + 1);
    const most = 2 ** 30 - 1;
    expect(beginningOf({ ...KEPT, version: most - 1 }, CLOCK_MS).version).toBe(most);
    expect(beginningOf({ ...KEPT, version: most }, CLOCK_MS).version).toBe(most);
    expect(beginningOf({ ...KEPT, version: most + 1 }, CLOCK_MS).version).toBe(most);
  });
});

describe("keptMembers", () => {
  const [a, b, c] = ["a:1", "b:1", "c:1"].map((address, index) => ({
    address,
    remainingMs: index + 1,
  }));
  const all = [a, b, c].filter((member) => member !== undefined);

  test("are as many as there is room for, those first that are there for longest", () => {
    expect(keptMembers(all, 3)).toEqual([c, b, a]);
    expect(keptMembers(all, 2)).toEqual([c, b]);
  });

  test("are not those whose time is over", () => {
    expect(keptMembers([...all, { address: "d:1", remainingMs: 0 }], 4)).toEqual([c, b, a]);
  });

  test("have each address once, with its longest time", () => {
    const [first] = keptMembers([{ address: "a:1", remainingMs: 9 }, ...all], 3);
    expect(first).toEqual({ address: "a:1", remainingMs: 9 });
    expect(keptMembers([...all, ...all], 9)).toHaveLength(3);
  });
});
