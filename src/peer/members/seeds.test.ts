import { expect, test } from "vitest";
import { SEED_BACKOFF } from "../../base/core/timing/shared-timing.js";
import { Seeds } from "./seeds.js";

const [SEED, OTHER] = ["10.0.0.5:7946", "b:1"];

test("a peer reports the outcome of its latest attempt to reach each seed, in the order in which the seeds were added", () => {
  let now = 1_000;
  const seeds = new Seeds({ address: "a:1", addSeed: () => true }, 2, {
    wallClockMs: () => now,
    setTimer: () => () => {},
  });
  for (const seed of [SEED, OTHER]) seeds.dial(seed);
  expect(seeds.latest[0]).toEqual({ seed: SEED, ended: undefined });

  seeds.onOutcome({ type: "seed-failed", seed: SEED, reason: "connection refused" });
  const failed = { type: "failed", atMs: 1_000, reason: "connection refused" };
  expect(seeds.latest).toEqual([
    { seed: SEED, ended: { ...failed, nextByMs: 1_000 + SEED_BACKOFF.maxMs } },
    { seed: OTHER, ended: undefined },
  ]);
  expect(seeds.faults).toBe(`${SEED}: connection refused`);
  seeds.dial(SEED);
  expect(seeds.latest[0]?.ended?.type).toBe("failed");

  now = 2_000;
  seeds.onOutcome({ type: "seed-answered", seed: SEED });
  expect(seeds.latest[0]?.ended).toEqual({ type: "answered", atMs: 2_000 });
  expect(seeds.faults).toBe("");
});
