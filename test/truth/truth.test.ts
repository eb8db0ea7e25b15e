// Validates the simulator: the same scenario must take about as long in virtual time as with real processes on
// loopback.

import { afterAll, beforeAll, expect, test } from "vitest";
import { median } from "../../bench/support/statistics.js";
import type { Child } from "../support/child.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { type CpuTime, type OfStages, PEERS, PEERS_PER_PROCESS, type Stage } from "./cluster.js";
import { type RealRun, runReal, warmUp } from "./real-cluster.js";
import { runSimulated, type SimulatedRun } from "./simulated-cluster.js";

const STAGES: readonly Stage[] = ["join", "update", "pause", "resume", "crash"];
const REPETITIONS = 5;
/** The number of simulated runs for each real run. Simulated runs are cheap, so the test makes several. */
const SIMULATED_PER_REPETITION = 10;
const MAX_DEVIATION = 0.25;
/**
 * The allowed relative deviation between simulated and real time for the stage in which a paused process resumes. It is
 * wider than in the other stages, because this stage has two typical durations, in real and simulated runs alike. The
 * resumed peers are listed again after about 60 ms, or after about 200 ms if a late first answer costs one more ping
 * period.
 *
 * The four peers in the process are not independent samples, so the test measures only the first peer that returns.
 * With just five real runs, the median can reveal only a very large error.
 */
const MAX_DEVIATION_RESUMED = 1;

const processes = new ProcessCluster(new URL("worker.ts", import.meta.url));
/** All runs use the same processes, so that their code is already JIT-compiled. */
let workers: Child[];
beforeAll(async () => {
  workers = processes.fork(PEERS / PEERS_PER_PROCESS);
  for (const worker of workers) worker.raisePriority();
  await warmUp(workers);
}, 150_000);
afterAll(() => processes.kill(workers));

test("joining, updating, pausing, resuming and crashing take about as long in the simulator as with real processes", {
  tags: "release",
  timeout: 180_000,
}, async () => {
  const charged = runSimulated(0).cpu;
  const real: RealRun[] = [];
  const simulated: SimulatedRun[] = [];
  for (let repetition = 0; repetition < REPETITIONS; repetition += 1) {
    const run = await runReal(workers);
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
      expectApart(stage, ratio, 1 / (1 + MAX_DEVIATION_RESUMED), 1 + MAX_DEVIATION_RESUMED);
    else expectApart(stage, ratio, 1 - MAX_DEVIATION, 1 + MAX_DEVIATION);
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
 * Returns, for each stage and process, the ratio of real CPU time (including waits for a CPU) to simulated CPU time.
 * The simulator takes these ratios as input, because its CPU costs were measured on another machine and ignore other
 * programs that run on this machine.
 */
function slownessOf(cpu: OfStages<CpuTime>, charged: OfStages<number>): OfStages<number> {
  const slowness = (stage: Stage): number[] =>
    cpu[stage].map(({ spentMs, waitedMs }, index) => {
      const chargedMs = charged[stage][index] ?? 0;
      // Outside Linux, no CPU time is available and the ratio is 1. The machine must then be idle, and about as fast as
      // the simulator's CPU costs assume.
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
