// Tests the dial schedule of seeds. Seeds are retried indefinitely, with a backoff of up to 5 s. A seed counts as
// answered when any of its addresses answers.

import { describe, expect, test } from "vitest";
import { seededRandom } from "../../../../test/support/seeded-random.js";
import { DEFAULT_LIMITS, type Limits } from "../../../base/core/limits.js";
import type { Random } from "../../../base/core/random.js";
import { DEFAULT_TIMING, SEED_BACKOFF } from "../../../base/core/timing/shared-timing.js";
import { SeedSchedule } from "./seed-schedule.js";

const NOW = 1_000;
const { seedPeriodMs } = DEFAULT_TIMING;
const ALMOST_ONE = 1 - 2 ** -53;

function seedList(random: Random = () => 0.5, limits: Partial<Limits> = {}): SeedSchedule {
  return new SeedSchedule({ ...DEFAULT_LIMITS, ...limits }, DEFAULT_TIMING, random);
}

/** Starts the due attempt for seed "a", and reports it as failed. */
function fail(seeds: SeedSchedule, now: number): void {
  expect(seeds.takeDue(now)).toEqual(["a"]);
  expect(seeds.onFailed("a", "refused", now)).toEqual({
    type: "seed-failed",
    seed: "a",
    reason: "refused",
  });
}

describe("a seed", () => {
  test("a seed is due to be dialled as soon as it is added, and is not due again while its dial is in flight", () => {
    const seeds = seedList();
    expect(seeds.nextAtMs()).toBeUndefined();
    expect(seeds.add("a", NOW)).toBe(true);
    expect(seeds.nextAtMs()).toBe(NOW);
    expect(seeds.takeDue(NOW)).toEqual(["a"]);
    expect(seeds.takeDue(NOW + 3_600_000)).toEqual([]);
    expect(seeds.nextAtMs()).toBeUndefined();
  });

  test("adding a known seed again creates no duplicate, and makes the seed due for a dial immediately", () => {
    const seeds = seedList();
    seeds.add("a", NOW);
    fail(seeds, NOW);
    expect(seeds.add("a", NOW + 1)).toBe(true);
    expect(seeds.size).toBe(1);
    expect(seeds.takeDue(NOW + 1)).toEqual(["a"]);
  });

  test("a seed is not dialled a second time if it is added again while its dial is in flight", () => {
    const seeds = seedList();
    seeds.add("a", NOW);
    seeds.takeDue(NOW);
    expect(seeds.add("a", NOW)).toBe(true);
    expect(seeds.takeDue(NOW)).toEqual([]);
  });

  test("adding a seed fails when the seed limit is reached, unless that seed is already known", () => {
    const seeds = seedList(undefined, { maxSeeds: 2 });
    expect([seeds.add("a", NOW), seeds.add("b", NOW), seeds.add("c", NOW)]).toEqual([
      true,
      true,
      false,
    ]);
    expect(seeds.add("a", NOW)).toBe(true);
    expect(seeds.size).toBe(2);
  });

  test("the seed schedule ignores a dial result for a seed that was never added", () => {
    const seeds = seedList();
    expect(seeds.onAnswered("a", true, NOW)).toBeUndefined();
    expect(seeds.onFailed("a", "refused", NOW)).toBeUndefined();
    expect(seeds.size).toBe(0);
  });
});

test("the seed schedule wakes up when the earliest seed is due, and returns only the seeds that are due for a dial", () => {
  const seeds = seedList();
  seeds.add("a", NOW);
  fail(seeds, NOW);
  seeds.add("b", NOW + 10);
  expect(seeds.nextAtMs()).toBe(NOW + 10);
  expect(seeds.takeDue(NOW + 10)).toEqual(["b"]);
  expect(seeds.nextAtMs()).toBeGreaterThan(NOW + 10);
  expect(seeds.takeDue(NOW + 5_000)).toEqual(["a"]);
});

describe("after a seed's dial fails", () => {
  test.each([
    ["soonest", 0, [125, 250, 500, 1_000, 2_000, 2_500, 2_500]],
    ["latest", ALMOST_ONE, [250, 500, 1_000, 2_000, 4_000, 5_000, 5_000]],
  ])(
    "a failing seed's retry delay doubles up to its cap (with the jitter that gives the %s retry)",
    (_, chance, waitsMs) => {
      const seeds = seedList(() => chance);
      seeds.add("a", NOW);
      let now = NOW;
      for (const waitMs of waitsMs) {
        fail(seeds, now);
        expect((seeds.nextAtMs() ?? 0) - now).toBeCloseTo(waitMs, 3);
        now += waitMs;
      }
    },
  );

  test("an answer from a seed that has been failing resets its retry back-off", () => {
    const seeds = seedList(() => 0);
    seeds.add("a", NOW);
    let now = NOW;
    for (let attempt = 0; attempt < 10; attempt += 1) {
      fail(seeds, now);
      now = seeds.nextAtMs() ?? now;
    }
    seeds.takeDue(now);
    seeds.onAnswered("a", true, now);
    now = seeds.nextAtMs() ?? now;
    fail(seeds, now);
    expect(seeds.nextAtMs()).toBe(now + 125);
  });
});

describe("after a seed answers", () => {
  test.each([
    ["soonest", 0, 0.75],
    ["latest", ALMOST_ONE, 1.25],
  ])(
    "a seed that has answered is dialled again after 0.75 to 1.25 times seedPeriodMs (with the jitter that gives the %s dial)",
    (_, chance, periods) => {
      const seeds = seedList(() => chance);
      seeds.add("a", NOW);
      seeds.takeDue(NOW);
      expect(seeds.onAnswered("a", true, NOW)).toEqual({ type: "seed-answered", seed: "a" });
      expect(seeds.nextAtMs()).toBeCloseTo(NOW + seedPeriodMs * periods, 3);
    },
  );

  test("a seed that answers only a ping and sends no member list is retried with the same short back-off as a failed seed", () => {
    const seeds = seedList(() => ALMOST_ONE);
    seeds.add("a", NOW);
    seeds.takeDue(NOW);
    expect(seeds.onAnswered("a", false, NOW)).toEqual({ type: "seed-answered", seed: "a" });
    expect(seeds.nextAtMs()).toBeCloseTo(NOW + SEED_BACKOFF.baseMs, 3);
  });
});

describe("a seed with several addresses", () => {
  function resolved(limits: Partial<Limits> = {}): SeedSchedule {
    const seeds = seedList(undefined, limits);
    seeds.add("a", NOW);
    seeds.takeDue(NOW);
    seeds.onResolved("a", ["10.0.0.1:1", "10.0.0.2:1", "10.0.0.3:1"]);
    return seeds;
  }

  test("a seed that resolves to several addresses is dialled at each address, in order", () => {
    const seeds = resolved();
    expect([seeds.takeDial(), seeds.takeDial(), seeds.takeDial()]).toEqual([
      { seed: "a", address: "10.0.0.1:1" },
      { seed: "a", address: "10.0.0.2:1" },
      { seed: "a", address: "10.0.0.3:1" },
    ]);
    expect(seeds.takeDial()).toBeUndefined();
  });

  test("dials to a seed's addresses are limited to maxDials at a time, and the next starts when one finishes", () => {
    const seeds = resolved({ maxDials: 2 });
    expect(seeds.takeDial()?.address).toBe("10.0.0.1:1");
    expect(seeds.takeDial()?.address).toBe("10.0.0.2:1");
    expect(seeds.takeDial()).toBeUndefined();
    seeds.endDial();
    expect(seeds.takeDial()?.address).toBe("10.0.0.3:1");
  });

  test("a seed with several addresses is reported as answered as soon as one address answers", () => {
    const seeds = resolved();
    expect(seeds.onFailed("a", "refused", NOW)).toBeUndefined();
    expect(seeds.onAnswered("a", true, NOW)).toEqual({ type: "seed-answered", seed: "a" });
    expect(seeds.nextAtMs()).toBeUndefined();
  });

  test("a seed with several addresses counts as answered if one address answers and the later ones fail", () => {
    const seeds = resolved();
    seeds.onAnswered("a", true, NOW);
    seeds.onFailed("a", "refused", NOW);
    expect(seeds.onFailed("a", "refused", NOW)?.type).toBe("seed-answered");
    expect(seeds.nextAtMs()).toBe(NOW + seedPeriodMs);
  });

  test("a seed with several addresses is reported as failed only after all of them have failed", () => {
    const seeds = resolved();
    expect(seeds.onFailed("a", "refused", NOW)).toBeUndefined();
    expect(seeds.onFailed("a", "refused", NOW)).toBeUndefined();
    expect(seeds.onFailed("a", "no route", NOW)).toEqual({
      type: "seed-failed",
      seed: "a",
      reason: "no route",
    });
    expect(seeds.nextAtMs()).toBe(NOW + 187.5);
  });

  test("a seed with several addresses is dialled again only after all its dials have finished, and each attempt has its own outcome", () => {
    const seeds = resolved();
    for (let dial = 0; dial < 3; dial += 1) {
      expect(seeds.takeDue(NOW + 60_000)).toEqual([]);
      seeds.onAnswered("a", true, NOW);
    }
    expect(seeds.takeDue(NOW + 60_000)).toEqual(["a"]);
    // The answers of the previous attempt do not count.
    expect(seeds.onFailed("a", "refused", NOW + 60_000)?.type).toBe("seed-failed");
  });
});

describe("when a member is lost", () => {
  test("after SeedSchedule.hurry is called, every seed is due to be dialled within the maximum back-off", () => {
    const seeds = seedList(seededRandom(5));
    for (const seed of ["a", "b"]) {
      seeds.add(seed, NOW);
      seeds.takeDue(NOW);
      seeds.onAnswered(seed, true, NOW);
    }
    seeds.hurry(NOW);
    expect(seeds.nextAtMs()).toBeGreaterThanOrEqual(NOW);
    expect(seeds.takeDue(NOW + SEED_BACKOFF.maxMs).sort()).toEqual(["a", "b"]);
  });

  test("SeedSchedule.hurry does not postpone the dial of a seed that is already due", () => {
    const seeds = seedList(() => ALMOST_ONE);
    seeds.add("a", NOW);
    seeds.hurry(NOW);
    expect(seeds.nextAtMs()).toBe(NOW);
  });
});
