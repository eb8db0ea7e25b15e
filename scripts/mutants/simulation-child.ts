// Simulations in a process that is kept, with any mutant in place: a task a line comes in, and its outcome
// goes out. They are made in a worker, so that one that does not end can be told from one that takes long.

import { createInterface } from "node:readline";
import { isMainThread, parentPort, Worker } from "node:worker_threads";
import { runRandom } from "../../src/simulator/random-run.js";
import { USE_MUTANT, type UseMutant } from "./bundle.js";
import { EXPERIMENTS } from "./experiments/all.js";
import { Reach } from "./reach.js";
import type { SimulationOutcome, SimulationTask } from "./simulation-task.js";

const LOOK_PERIOD_MS = 250;
let reach: Reach | undefined;

if (isMainThread) await watch();
else {
  parentPort?.on("message", async (task: SimulationTask) => {
    parentPort?.postMessage(await outcomeOf(task));
  });
}

/** Hands the tasks to the worker one after the other, and ends with one that does not end. */
async function watch(): Promise<void> {
  const worker = new Worker(new URL(import.meta.url));
  for await (const line of createInterface({ input: process.stdin })) {
    const outcome = await watched(worker, JSON.parse(line) as SimulationTask);
    process.stdout.write(`${JSON.stringify(outcome)}\n`);
    if (outcome.isLast) process.exit();
  }
  process.exit();
}

function watched(worker: Worker, task: SimulationTask): Promise<SimulationOutcome> {
  const begunMs = cpuMs();
  return new Promise((resolve) => {
    const looking = setInterval(() => {
      if (cpuMs() - begunMs > task.mostCpuMs) endWith("it does not end");
    }, LOOK_PERIOD_MS);
    const end = (outcome: SimulationOutcome): void => {
      clearInterval(looking);
      worker.off("message", end).off("error", fail);
      resolve(outcome);
    };
    const endWith = (fault: string): void => {
      end({ fault, cpuMs: cpuMs() - begunMs, isLast: true });
    };
    const fail = (error: unknown): void => endWith(`it ends with ${String(error)}`);
    worker.on("message", end).on("error", fail);
    worker.postMessage(task);
  });
}

async function outcomeOf(task: SimulationTask): Promise<SimulationOutcome> {
  if (task.isReachAsked === true) reach ??= new Reach(import.meta.url);
  const begunMs = cpuMs();
  (globalThis as unknown as Record<typeof USE_MUTANT, UseMutant>)[USE_MUTANT](task.mutant);
  const outcome = { ...(await simulated(task)), cpuMs: cpuMs() - begunMs };
  return reach === undefined ? outcome : { ...outcome, reached: reach.take() };
}

async function simulated(
  task: SimulationTask,
): Promise<Pick<SimulationOutcome, "traceHash" | "fault">> {
  try {
    return await made(task);
  } catch (error) {
    return { fault: `it ends with ${error instanceof Error ? error.stack : String(error)}` };
  }
}

/** This is the place that knows how a random run tells that it failed. */
async function made({ experiment: name, seed }: SimulationTask): ReturnType<typeof simulated> {
  if (name === undefined) {
    const { violations, traceHash } = await runRandom({ seed });
    const [first] = violations;
    return { traceHash, fault: first && `${first.invariant}: ${first.message}` };
  }
  const experiment = EXPERIMENTS.find((one) => one.name === name);
  if (experiment === undefined) throw new Error(`there is no experiment ${name}`);
  return experiment.run(seed);
}

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}
