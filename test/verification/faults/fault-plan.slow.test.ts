// Tests random fault plans: a seed always gives the same plan, every kind of fault occurs, and each kind fires, is
// reported, and ends on time.
// @module-tag release

import { describe, expect, test } from "vitest";
import { Simulator } from "../../../src/simulator/world/simulator.js";
import {
  applyFaultPlan,
  drawFaultPlan,
  PLANNED_KINDS,
  type PlannedFault,
  type PlannedKind,
  type Stage,
} from "./fault-plan.js";

const END_MS = 20_000;
const PING_PERIOD_MS = 200;
const SEED_NAME = "seeds.test";
const SEED_IPS = ["10.0.0.1", "10.0.0.2"];
const SEEDS = 2_000;

/** Creates a cluster of `peers` peers, with a DNS name for its seeds and a seed list for a second cluster. */
function stageOf(peers: number): Stage {
  const sim = new Simulator({
    seed: 1,
    peers,
    dns: { [SEED_NAME]: SEED_IPS },
    options: { pingPeriodMs: PING_PERIOD_MS },
  });
  const otherSeeds = [Simulator.addressOf(peers - 1)];
  return {
    sim,
    pingPeriodMs: PING_PERIOD_MS,
    untilMs: END_MS,
    otherSeeds,
    seedName: SEED_NAME,
    seedIps: SEED_IPS,
  };
}

/**
 * Applies a fault plan to a simulation, and runs it for `untilMs`. Returns the kinds of the faults that fired, and the
 * time of every action that those faults performed.
 */
function happenings(stage: Stage, plan: readonly PlannedFault[], untilMs: number) {
  const fired: PlannedKind[] = [];
  const atMs: number[] = [];
  stage.sim.observe({
    onFault: () => atMs.push(stage.sim.nowMs),
    onInfoWritten: () => atMs.push(stage.sim.nowMs),
  });
  applyFaultPlan(stage, plan, (kind) => fired.push(kind));
  stage.sim.runFor(untilMs);
  return { fired, atMs };
}

function faultOf(kind: PlannedKind, more: Partial<PlannedFault> = {}): PlannedFault {
  const shares = { place: 0.3, reach: 0.4, strength: 0.4 };
  return { number: 0, kind, atMs: 1_000, durationMs: 1_500, ...shares, ...more };
}

describe("a fault plan", () => {
  const planOf = (seed: number) =>
    drawFaultPlan(seed, { endMs: END_MS, hasLiar: seed % 8 === 0, isCrowded: seed % 8 === 1 });
  const plans = Array.from({ length: SEEDS }, (_, seed) => planOf(seed));

  test("a random fault plan is the same for the same seed, and differs between seeds", () => {
    expect(drawFaultPlan(7, { endMs: END_MS })).toEqual(plans[7]);
    expect(drawFaultPlan(8, { endMs: END_MS })).not.toEqual(plans[7]);
  });

  test("a seed's fault plan has the same fault kinds, targets and strengths whatever the length of the simulation", () => {
    const kindsOf = (plan: readonly PlannedFault[]) =>
      plan.map(({ kind, place, reach, strength }) => ({ kind, place, reach, strength }));
    const long = drawFaultPlan(7, { endMs: 1_000 * END_MS });
    expect(kindsOf(long)).toEqual(kindsOf(plans[7] ?? []));
  });

  test("the option hasLiar adds one hostile member to a fault plan, and leaves the plan's other faults unchanged", () => {
    const without = drawFaultPlan(7, { endMs: END_MS });
    const plan = drawFaultPlan(7, { endMs: END_MS, hasLiar: true });
    const unnumbered = (faults: readonly PlannedFault[]) =>
      faults.map((fault) => ({ ...fault, number: 0 }));
    const others = plan.filter(({ kind }) => kind !== "hostile-member");
    expect(unnumbered(others)).toEqual(unnumbered(without));
    expect(plan).toHaveLength(without.length + 1);
  });

  test("a random fault plan has from two to fifteen faults, numbered from 0, that all end by the end of the simulation", () => {
    const lengths = new Set(plans.map(({ length }) => length));
    expect([Math.min(...lengths), Math.max(...lengths), lengths.size]).toEqual([2, 15, 14]);
    for (const plan of plans) {
      expect(plan.map(({ number }) => number)).toEqual(plan.map((_, index) => index));
      for (const { atMs, durationMs, place, reach, strength } of plan) {
        expect(atMs).toBeGreaterThanOrEqual(0);
        expect(durationMs).toBeGreaterThan(0);
        expect(atMs + durationMs).toBeLessThanOrEqual(END_MS);
        for (const share of [place, reach, strength]) {
          expect(share).toBeGreaterThanOrEqual(0);
          expect(share).toBeLessThan(1);
        }
      }
    }
  });

  test("each kind of fault occurs in more than 2 % and in fewer than half of 2,000 random fault plans", () => {
    const counts = new Map<string, number>();
    for (const plan of plans) {
      for (const kind of new Set(plan.map((fault) => fault.kind))) {
        counts.set(kind, (counts.get(kind) ?? 0) + 1);
      }
    }
    expect([...counts.keys()].sort()).toEqual([...PLANNED_KINDS].sort());
    for (const count of counts.values()) {
      expect(count).toBeGreaterThan(SEEDS / 50);
      expect(count).toBeLessThan(SEEDS / 2);
    }
  });

  test.each([1, 2, 24])(
    "a fault plan injects each of its faults at the planned time in a cluster of %i peers",
    (peers) => {
      const kinds: PlannedKind[] = ["update", "pause", "clock-jump", "loss", "metadata", "crash"];
      const plan = kinds.map((kind, step) => faultOf(kind, { atMs: 100 + 2_000 * step }));
      const stage = stageOf(peers);
      const fired: [kind: PlannedKind, atMs: number][] = [];
      applyFaultPlan(stage, plan, (kind) => fired.push([kind, stage.sim.nowMs]));
      stage.sim.runFor(20_000);
      expect(fired).toEqual(plan.map(({ kind, atMs }) => [kind, atMs]));
    },
  );
});

describe.each(PLANNED_KINDS)("the fault %s", (kind) => {
  test("the simulator injects a planned fault, and reports that the fault took place", () => {
    const stage = stageOf(6);
    expect(happenings(stage, [faultOf(kind)], 1_500).fired).toEqual([kind]);
  });

  test.each([0, 0.35, 0.7, 0.999])(
    "a planned fault of strength %d ends within its duration, and leaves the network whole and no host paused, blocked, slowed, drifting or throttled",
    (strength) => {
      const fault = faultOf(kind, { strength, reach: strength });
      const stage = stageOf(6);
      const { atMs } = happenings(stage, [fault], 10_000);
      expect(Math.max(...atMs)).toBeLessThanOrEqual(fault.atMs + fault.durationMs);
      const { network, processes } = stage.sim;
      expect(network.isWhole).toBe(true);
      for (const { host } of processes) {
        const { isPaused, isBlocked, cpuFactor, clockRate, bytesPerMs } = host;
        expect({ isPaused, isBlocked, cpuFactor, clockRate, bytesPerMs }).toEqual({
          isPaused: false,
          isBlocked: false,
          cpuFactor: 1,
          clockRate: 1,
          bytesPerMs: undefined,
        });
      }
    },
  );
});

describe("a fault without a target", () => {
  test.each<PlannedKind>([
    "crash",
    "vanished-host",
    "quick-restart",
    "pause",
    "sleep",
    "block",
    "slow",
    "update",
    "metadata",
    "leave",
    "narrow-line",
    "reset-links",
  ])("the simulator skips the planned fault %s if the target peer is stopped", (kind) => {
    const stage = stageOf(6);
    stage.sim.crash(stage.sim.peer(1));
    expect(happenings(stage, [faultOf(kind)], 1_500).fired).toEqual([]);
  });

  test.each<PlannedKind>(["update", "metadata", "large-metadata", "update-burst"])(
    "the simulator skips the planned fault %s, and changes no member's name or metadata, if the target peer is paused",
    (kind) => {
      const stage = stageOf(6);
      stage.sim.pause(stage.sim.peer(1));
      const wrote: string[] = [];
      stage.sim.observe({ onInfoWritten: ({ name }) => wrote.push(name) });
      const { fired } = happenings(stage, [faultOf(kind, { reach: 0 })], 3_000);
      expect([fired, wrote]).toEqual([[], []]);
    },
  );

  test.each<PlannedKind>(["dns-lies", "taken-address"])(
    "the simulator skips the planned fault %s if the simulation has no DNS seeds and no second cluster",
    (kind) => {
      const stage = { ...stageOf(6), otherSeeds: [], seedIps: [] };
      expect(happenings(stage, [faultOf(kind)], 1_500).fired).toEqual([]);
    },
  );
});
