// Tests the shapes (random configurations) of runs: variants are drawn often enough, incompatible variants are never
// combined, and fixing one setting does not change unrelated settings.

import { describe, expect, test } from "vitest";
import { drawShape, type RunShape } from "./run-shape.js";

const SEEDS = 20_000;
const SHAPES = Array.from({ length: SEEDS }, (_, seed) => drawShape({ seed }));
const SLOW = SHAPES.filter(({ pingPeriodMs }) => pingPeriodMs > 1_000);

function shareOf(isSo: (shape: RunShape) => boolean, among: readonly RunShape[] = SHAPES): number {
  return among.filter(isSo).length / among.length;
}

describe("the random configurations (shapes) of simulations", () => {
  test("a simulation's random configuration is the same for the same seed, and differs between seeds", () => {
    expect(drawShape({ seed: 7 })).toEqual(SHAPES[7]);
    expect(drawShape({ seed: 8 })).not.toEqual(SHAPES[7]);
  });

  test.each<{ what: string; isSo: (shape: RunShape) => boolean; least: number; most: number }>([
    { what: "at most 8 peers", isSo: ({ peers }) => peers <= 8, least: 0.8, most: 0.92 },
    {
      what: "9 to 60 peers",
      isSo: ({ peers }) => peers > 8 && peers <= 60,
      least: 0.08,
      most: 0.18,
    },
    {
      what: "61 to 200 peers",
      isSo: ({ peers }) => peers > 60 && peers <= 200,
      least: 0.0005,
      most: 0.004,
    },
    {
      what: "more than 200 peers",
      isSo: ({ peers }) => peers > 200,
      least: 1 / SEEDS,
      most: 0.001,
    },
    {
      what: "immediate failure detection",
      isSo: ({ failureDetection }) => failureDetection === "immediate",
      least: 0.1,
      most: 0.15,
    },
    { what: "legacy peers", isSo: ({ originals }) => originals > 0, least: 0.25, most: 0.4 },
    {
      what: "a second, unrelated cluster",
      isSo: ({ strangers }) => strangers > 0,
      least: 0.02,
      most: 0.1,
    },
    {
      what: "two peers at the same address",
      isSo: ({ hasTwin }) => hasTwin,
      least: 0.02,
      most: 0.08,
    },
    {
      what: "days of virtual time",
      isSo: ({ pingPeriodMs }) => pingPeriodMs > 1_000,
      least: 0.01,
      most: 0.04,
    },
    { what: "encryption", isSo: ({ network }) => network.tls === true, least: 0.1, most: 0.15 },
    {
      what: "packet loss",
      isSo: ({ network }) => (network.lossRate ?? 0) > 0,
      least: 0.06,
      most: 0.11,
    },
    {
      what: "limited bandwidth",
      isSo: ({ network }) => network.bytesPerMs !== undefined,
      least: 0.06,
      most: 0.11,
    },
    {
      what: "low limits",
      isSo: ({ limits }) => limits.maxMessageBytes !== undefined,
      least: 0.22,
      most: 0.28,
    },
    { what: "a data directory", isSo: ({ hasDisk }) => hasDisk, least: 0.45, most: 0.55 },
    { what: "seeds given by a DNS name", isSo: ({ usesDns }) => usesDns, least: 0.06, most: 0.15 },
    {
      what: "staggered starts",
      isSo: ({ startOverMs }) => startOverMs > 0,
      least: 0.2,
      most: 0.3,
    },
  ])(
    "the fraction of random simulation configurations with $what lies within its expected range",
    ({ isSo, least, most }) => {
      expect(shareOf(isSo)).toBeGreaterThanOrEqual(least);
      expect(shareOf(isSo)).toBeLessThanOrEqual(most);
    },
  );

  test("every cluster size from 2 to 60 occurs among 20,000 random simulation configurations", () => {
    const sizes = new Set(SHAPES.map(({ peers }) => peers));
    const missing = Array.from({ length: 59 }, (_, step) => 2 + step).filter((n) => !sizes.has(n));
    expect(missing).toEqual([]);
  });

  test("random simulation configurations with low limits use four different values of maxMetadataBytes, and keep maxMetadataBytes < maxMessageBytes < maxUnsentBytes", () => {
    const low = SHAPES.map(({ limits }) => limits).filter(
      ({ maxMessageBytes }) => maxMessageBytes !== undefined,
    );
    expect(new Set(low.map(({ maxMetadataBytes }) => maxMetadataBytes)).size).toBe(4);
    for (const { maxMessageBytes = 0, maxMetadataBytes = 0, maxUnsentBytes = 0 } of low) {
      expect(maxMessageBytes).toBeGreaterThan(maxMetadataBytes);
      expect(maxUnsentBytes).toBeGreaterThan(maxMessageBytes);
    }
  });
});

describe("incompatible settings in random simulation configurations", () => {
  const NEVER: readonly { what: string; isSo: (shape: RunShape) => boolean }[] = [
    {
      what: "legacy peers in an unsupported cluster",
      isSo: ({ originals, strangers, hasTwin, peers }) =>
        originals > 0 && (strangers > 0 || hasTwin || peers > 24),
    },
    {
      what: "two clusters and a duplicate address",
      isSo: ({ strangers, hasTwin }) => strangers > 0 && hasTwin,
    },
    {
      what: "an unsupported use of immediate mode",
      isSo: ({ failureDetection, strangers, hasTwin }) =>
        failureDetection === "immediate" && (strangers > 0 || hasTwin),
    },
    {
      what: "fewer than two peers in its cluster",
      isSo: ({ strangers, peers }) => peers - strangers < 2,
    },
    {
      what: "DNS seeds that some peers cannot use",
      isSo: ({ usesDns, originals, strangers }) => usesDns && originals + strangers > 0,
    },
    {
      what: "peers that start after the faults end",
      isSo: ({ startOverMs, faultsEndMs }) => startOverMs >= faultsEndMs,
    },
  ];

  test.each(NEVER)(
    "no configuration among 20,000 generated for random simulations has $what",
    ({ isSo }) => {
      expect(SHAPES.filter(isSo)).toEqual([]);
    },
  );
});

test("multi-day random simulations have at most five peers, suspicion-based failure detection, and a deadRetentionMs shorter than their fault phase", () => {
  expect(SLOW.length).toBeGreaterThan(0);
  for (const { peers, failureDetection, deadRetentionMs = 0, ...shape } of SLOW) {
    expect(peers).toBeLessThanOrEqual(5);
    expect(failureDetection).toBe("suspicion");
    expect(shape.faultsEndMs).toBeGreaterThan(3 * 24 * 3_600_000);
    // The retention is shorter than the fault phase, so some dead members are forgotten while faults still occur.
    expect(deadRetentionMs).toBeGreaterThanOrEqual(10 * 60_000);
    expect(deadRetentionMs).toBeLessThan(shape.faultsEndMs);
  }
  const fast = SHAPES.filter((shape) => !SLOW.includes(shape));
  expect(shareOf(({ deadRetentionMs }) => deadRetentionMs !== undefined, fast)).toBe(0);
});

describe("fixing one setting of a random simulation's configuration", () => {
  const SOME = SHAPES.slice(0, 500);

  test("overriding a random simulation's peer count does not change its randomly chosen network, limits, disk setting or ping period", () => {
    for (const [seed, shape] of SOME.entries()) {
      const { peers, network, limits, hasDisk, pingPeriodMs } = drawShape({ seed, peers: 6 });
      expect(peers).toBe(6);
      expect({ network, limits, hasDisk, pingPeriodMs }).toEqual({
        network: shape.network,
        limits: shape.limits,
        hasDisk: shape.hasDisk,
        pingPeriodMs: shape.pingPeriodMs,
      });
    }
  });

  test("a random simulation's configuration does not change when its peer count and failure detection are overridden with the values that they already had", () => {
    for (const [seed, shape] of SOME.entries()) {
      const { peers, failureDetection } = shape;
      expect(drawShape({ seed, peers, failureDetection })).toEqual(shape);
    }
  });
});
