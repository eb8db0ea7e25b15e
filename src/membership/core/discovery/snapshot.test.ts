import { describe, expect, test } from "vitest";
import { LEGACY_VERSION_END } from "../../../base/core/members/legacy-versions.js";
import {
  GENERATION_EPOCH_MS,
  MAX_GENERATION_LEAD_MS,
} from "../../../base/core/members/own-record.js";
import { initialStateOf, keptMembers, type Snapshot } from "./snapshot.js";

const CLOCK_MS = GENERATION_EPOCH_MS + 1_000_000;
/**
 * The version with which a peer starts at the time `CLOCK_MS`. That time is so early that the peer uses the lowest
 * initial version.
 */
const VERSION = LEGACY_VERSION_END;
const KEPT: Snapshot = {
  generation: 400_000,
  version: 450,
  savedAt: 500_000,
  members: [{ address: "a:1", remainingMs: 1 }],
};

describe("initialStateOf", () => {
  test("a peer without saved state derives its generation and version from the clock", () => {
    const beginning = {
      generation: 1_000_000,
      wallMs: 1_000_000,
      version: VERSION,
      formerMembers: [],
    };
    expect(initialStateOf(undefined, CLOCK_MS)).toEqual(beginning);
  });

  test("a restarted peer derives its generation from the clock if the clock is ahead of its saved state, and restores the saved members", () => {
    const formerMembers = KEPT.members;
    const beginning = { generation: 1_000_000, wallMs: 1_000_000, version: VERSION, formerMembers };
    expect(initialStateOf(KEPT, CLOCK_MS)).toEqual(beginning);
  });

  test("a restarted peer takes its generation from the time of its last saved state if its clock is behind that time", () => {
    const kept = { ...KEPT, savedAt: 1_000_001 };
    expect(initialStateOf(kept, CLOCK_MS).generation).toBe(1_000_001);
  });

  test("a restarted peer picks a generation above its saved generation, even if its clock has not advanced past that generation", () => {
    const kept = { ...KEPT, generation: 1_000_000, savedAt: 999_999 };
    expect(initialStateOf(kept, CLOCK_MS).generation).toBe(1_000_001);
  });

  test("repeated restarts do not advance a peer's wall-clock time, even if its saved generation is ahead of the clock", () => {
    let kept: Snapshot = { ...KEPT, savedAt: 1_000_000 };
    for (let boot = 1; boot <= 5; boot += 1) {
      const generation = kept.savedAt + MAX_GENERATION_LEAD_MS - 1;
      const { wallMs, ...beginning } = initialStateOf({ ...kept, generation }, CLOCK_MS);
      expect(wallMs).toBe(1_000_000);
      expect(beginning.generation).toBe(1_000_000 + MAX_GENERATION_LEAD_MS);
      kept = { ...kept, savedAt: wallMs };
    }
  });

  test("a restarted peer ignores a saved generation that is too far in the future for other peers to accept", () => {
    const kept = { ...KEPT, generation: 1_000_000 + MAX_GENERATION_LEAD_MS };
    expect(initialStateOf(kept, CLOCK_MS).generation).toBe(1_000_000);
  });

  test("a restarted peer raises its saved record version by one, but not beyond 2^30 - 1", () => {
    expect(initialStateOf({ ...KEPT, version: VERSION }, CLOCK_MS).version).toBe(VERSION + 1);
    const most = 2 ** 30 - 1;
    expect(initialStateOf({ ...KEPT, version: most - 1 }, CLOCK_MS).version).toBe(most);
    expect(initialStateOf({ ...KEPT, version: most }, CLOCK_MS).version).toBe(most);
    expect(initialStateOf({ ...KEPT, version: most + 1 }, CLOCK_MS).version).toBe(most);
  });
});

describe("keptMembers", () => {
  const [a, b, c] = ["a:1", "b:1", "c:1"].map((address, index) => ({
    address,
    remainingMs: index + 1,
  }));
  const all = [a, b, c].filter((member) => member !== undefined);

  test("a peer that cannot save all members for a restart keeps the members whose entries expire last", () => {
    expect(keptMembers(all, 3)).toEqual([c, b, a]);
    expect(keptMembers(all, 2)).toEqual([c, b]);
  });

  test("a peer does not save a member for a restart once the period for redialling that member has expired", () => {
    expect(keptMembers([...all, { address: "d:1", remainingMs: 0 }], 4)).toEqual([c, b, a]);
  });

  test("a member that is listed twice is saved for a restart only once, with the later of its two expiry times", () => {
    const [first] = keptMembers([{ address: "a:1", remainingMs: 9 }, ...all], 3);
    expect(first).toEqual({ address: "a:1", remainingMs: 9 });
    expect(keptMembers([...all, ...all], 9)).toHaveLength(3);
  });
});
