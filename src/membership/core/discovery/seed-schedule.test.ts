// Seeds are dialled for ever, with a backoff of up to 5 s. A seed has answered when any of its addresses has.

import { describe, expect, test } from "vitest";
import { seededRandom } from "../../../../test/support/seeded-random.js";
import { DEFAULT_LIMITS, type Limits } from "../../../base/core/limits.js";
import type { Random } from "../../../base/core/random.js";
import { DEFAULT_TIMING, SEED_BACKOFF } from "../../../base/core/shared-timing.js";
import { SeedSchedule } from "./seed-schedule.js";

const NOW = 1_000;
const { seedPeriodMs } = DEFAULT_TIMING;
const ALMOST_ONE = 1 - 2 ** -53;

function seedList(random: Random = () => 0.5, limits: Partial<Limits> = {}): SeedSchedule {
  return new SeedSchedule({ ...DEFAULT_LIMITS, ...limits }, DEFAULT_TIMING, random);
}

/** Begins the due attempt at "a", and fails it. */
function fail(seeds: SeedSchedule, now: number): void {
  expect(seeds.takeDue(now)).toEqual(["a"]);
  expect(seeds.onFailed("a", "refused", now)).toEqual({
    type: "seed-failed",
    seed: "a",
    reason: "refused",
  });
}

describe("a seed", () => {
  test("is due at once, and not again while it is dialled", () => {
    const seeds = seedList();
    expect(seeds.nextAtMs()).toBeUndefined();
    expect(seeds.add("a", NOW)).toBe(true);
    expect(seeds.nextAtMs()).toBe(NOW);
    expect(seeds.takeDue(NOW)).toEqual(["a"]);
    expect(seeds.takeDue(NOW + 3_600_000)).toEqual([]);
    expect(seeds.nextAtMs()).toBeUndefined();
  });

  test("that is added twice is one seed, and is due again at once", () => {
    const seeds = seedList();
    seeds.add("a", NOW);
    fail(seeds, NOW);
    expect(seeds.add("a", NOW + 1)).toBe(true);
    expect(seeds.size).toBe(1);
    expect(seeds.takeDue(NOW + 1)).toEqual(["a"]);
  });

  test("that is added again while it is dialled is not dialled twice", () => {
    const seeds = seedList();
    seeds.add("a", NOW);
    seeds.takeDue(NOW);
    expect(seeds.add("a", NOW)).toBe(true);
    expect(seeds.takeDue(NOW)).toEqual([]);
  });

  test("over the limit is refused, unless it is already listed", () => {
    const seeds = seedList(undefined, { maxSeeds: 2 });
    expect([seeds.add("a", NOW), seeds.add("b", NOW), seeds.add("c", NOW)]).toEqual([
      true,
      true,
      false,
    ]);
    expect(seeds.add("a", NOW)).toBe(true);
    expect(seeds.size).toBe(2);
  });

  test("that is unknown is ignored", () => {
    const seeds = seedList();
    expect(seeds.onAnswered("a", true, NOW)).toBeUndefined();
    expect(seeds.onFailed("a", "refused", NOW)).toBeUndefined();
    expect(seeds.size).toBe(0);
  });
});

test("only the due seeds are taken, and the earliest seed sets the next wake-up", () => {
  const seeds = seedList();
  seeds.add("a", NOW);
  fail(seeds, NOW);
  seeds.add("b", NOW + 10);
  expect(seeds.nextAtMs()).toBe(NOW + 10);
  expect(seeds.takeDue(NOW + 10)).toEqual(["b"]);
  expect(seeds.nextAtMs()).toBeGreaterThan(NOW + 10);
  expect(seeds.takeDue(NOW + 5_000)).toEqual(["a"]);
});

describe("after a failure", () => {
  test.each([
    ["soonest", 0, [125, 250, 500, 1_000, 2_000, 2_500, 2_500]],
    ["latest", ALMOST_ONE, [250, 500, 1_000, 2_000, 4_000, 5_000, 5_000]],
  ])("the delay doubles up to 5 s, at the %s", (_, chance, waitsMs) => {
    const seeds = seedList(() => chance);
    seeds.add("a", NOW);
    let now = NOW;
    for (const waitMs of waitsMs) {
      fail(seeds, now);
      expect((seeds.nextAtMs() ?? 0) - now).toBeCloseTo(waitMs, 3);
      now += waitMs;
    }
  });

  test("an answer resets the back-off", () => {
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

describe("after an answer", () => {
  test.each([
    ["soonest", 0, 0.75],
    ["latest", ALMOST_ONE, 1.25],
  ])("a seed is dialled again after about one seed period, at the %s", (_, chance, periods) => {
    const seeds = seedList(() => chance);
    seeds.add("a", NOW);
    seeds.takeDue(NOW);
    expect(seeds.onAnswered("a", true, NOW)).toEqual({ type: "seed-answered", seed: "a" });
    expect(seeds.nextAtMs()).toBeCloseTo(NOW + seedPeriodMs * periods, 3);
  });

  test("a seed that answered only a ping is dialled again as soon as after a failure", () => {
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

  test("is dialled at each of them, in order", () => {
    const seeds = resolved();
    expect([seeds.takeDial(), seeds.takeDial(), seeds.takeDial()]).toEqual([
      { seed: "a", address: "10.0.0.1:1" },
      { seed: "a", address: "10.0.0.2:1" },
      { seed: "a", address: "10.0.0.3:1" },
    ]);
    expect(seeds.takeDial()).toBeUndefined();
  });

  test("limits concurrent dials, and starts the next when one ends", () => {
    const seeds = resolved({ maxDials: 2 });
    expect(seeds.takeDial()?.address).toBe("10.0.0.1:1");
    expect(seeds.takeDial()?.address).toBe("10.0.0.2:1");
    expect(seeds.takeDial()).toBeUndefined();
    seeds.endDial();
    expect(seeds.takeDial()?.address).toBe("10.0.0.3:1");
  });

  test("has answered as soon as one of them has", () => {
    const seeds = resolved();
    expect(seeds.onFailed("a", "refused", NOW)).toBeUndefined();
    expect(seeds.onAnswered("a", true, NOW)).toEqual({ type: "seed-answered", seed: "a" });
    expect(seeds.nextAtMs()).toBeUndefined();
  });

  test("has not failed if the last address fails after another answered", () => {
    const seeds = resolved();
    seeds.onAnswered("a", true, NOW);
    seeds.onFailed("a", "refused", NOW);
    expect(seeds.onFailed("a", "refused", NOW)?.type).toBe("seed-answered");
    expect(seeds.nextAtMs()).toBe(NOW + seedPeriodMs);
  });

  test("has failed only when all of them have", () => {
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

  test("is due again only after the last dial has ended, and then starts afresh", () => {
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
  test("each seed is due within the longest back-off", () => {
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

  test("no seed is postponed", () => {
    const seeds = seedList(() => ALMOST_ONE);
    seeds.add("a", NOW);
    seeds.hurry(NOW);
    expect(seeds.nextAtMs()).toBe(NOW);
  });
});
