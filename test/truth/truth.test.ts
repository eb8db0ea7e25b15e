// The simulator against the truth: the same scenario in virtual time and with real processes on
// loopback has to take about as long.

import { afterAll, beforeAll, expect, test } from "vitest";
import { median } from "../../src/verification/experiments/statistics.js";
import type { CpuTime, OfStages, Stage } from "./cluster.js";
import { RealProcesses, type RealRun, runReal, warmUp } from "./real-cluster.js";
import { runSimulated, type SimulatedRun } from "./simulated-cluster.js";

const STAGES: readonly Stage[] = ["join", "update", "pause", "resume", "crash"];
const REPETITIONS = 5;
/** Virtual time is cheap. */
const SIMULATED_PER_REPETITION = 10;
const MOST_APART = 0.25;
/**
 * The peers of a resumed process come back after some 60 ms, or where a first answer is late, a round
 * later after some 200, of truth and model alike; and the four depend on each other. So only the first
 * of them is compared, and the median of five shows no more than whether the model is wrong by a factor.
 */
const MOST_APART_RESUMED = 1;

let processes: RealProcesses;
beforeAll(async () => {
  processes = await RealProcesses.start();
  await warmUp(processes);
}, 150_000);
afterAll(() => processes.stop());

test("takes as long as in truth", { timeout: 180_000 }, async () => {
  const charged = runSimulated(0).cpu;
  const real: RealRun[] = [];
  const simulated: SimulatedRun[] = [];
  for (let repetition = 0; repetition < REPETITIONS; repetition += 1) {
    const run = await runReal(processes);
    real.push(run);
    const slowness = slownessOf(run.cpu, charged);
    for (let count = 0; count < SIMULATED_PER_REPETITION; count += 1) {
      simulated.push(runSimulated(1 + simulated.length, slowness));
    }
  }
  const rows = STAGES.map((stage) => {
    const realMs = median(real.flatMap(({ times }) => compared(times, stage))) ?? Number.NaN;
    const simulatedMs =
      median(simulated.flatMap(({ times }) => compared(times, stage))) ?? Number.NaN;
    const ratio = simulatedMs / realMs;
    const realCpuMs = median(real.map(({ cpu }) => sum(cpu[stage].map(spentMs)))) ?? Number.NaN;
    return { stage, realMs, simulatedMs, ratio, realCpuMs, chargedCpuMs: sum(charged[stage]) };
  });
  console.table(rows.map(rounded));
  for (const { stage, ratio } of rows) {
    if (stage === "resume")
      expectApart(stage, ratio, 1 / (1 + MOST_APART_RESUMED), 1 + MOST_APART_RESUMED);
    else expectApart(stage, ratio, 1 - MOST_APART, 1 + MOST_APART);
  }
});

function compared(times: OfStages<number>, stage: Stage): readonly number[] {
  return stage === "resume" ? [Math.min(...times[stage])] : times[stage];
}

function expectApart(stage: Stage, ratio: number, least: number, most: number): void {
  expect.soft(ratio, stage).toBeGreaterThan(least);
  expect.soft(ratio, stage).toBeLessThan(most);
}

/**
 * How much longer CPU time took than is charged for the same part of the scenario: this machine is
 * not the table's, and others use it too. That is no part of the model, so the model is told.
 */
function slownessOf(cpu: OfStages<CpuTime>, charged: OfStages<number>): OfStages<number> {
  const slowness = (stage: Stage): number[] =>
    cpu[stage].map(({ spentMs, waitedMs }, index) => {
      const chargedMs = charged[stage][index] ?? 0;
      // Outside Linux nothing is known, and the machine has to be quiet and like the table's.
      return spentMs === 0 || chargedMs === 0 ? 1 : (spentMs + waitedMs) / chargedMs;
    });
  return {
    join: slowness("join"),
    update: slowness("update"),
    pause: slowness("pause"),
    resume: slowness("resume"),
    crash: slowness("crash"),
  };
}

function spentMs(cpu: CpuTime): number {
  return cpu.spentMs;
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

function rounded<T extends object>(row: T): object {
  const entries = Object.entries(row).map(([name, value]) => [
    name,
    typeof value === "number" ? Number(value.toPrecision(3)) : value,
  ]);
  return Object.fromEntries(entries);
}
