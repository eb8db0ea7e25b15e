// The two processes of the cost benchmark, and the CPU time that each of them spends.

import { median } from "../../src/simulator/experiments/statistics.js";
import { type Child, fork } from "../../test/support/child.js";
import type { Load, WorkerAnswer } from "./messages.js";

const WORKER = new URL("worker.ts", import.meta.url);

/** What each side spends, in milliseconds. */
export interface Cpu {
  readonly caller: number;
  readonly called: number;
}

/** Both workers, and how to measure what they spend. */
export class Pair {
  readonly caller = fork<WorkerAnswer>(WORKER);
  readonly called = fork<WorkerAnswer>(WORKER);

  /** The CPU that each side spends on `count` repetitions of something, per repetition. */
  async measure(run: () => Promise<unknown>, count: number): Promise<Cpu> {
    const caller = await cpuMsOf(this.caller);
    const called = await cpuMsOf(this.called);
    await run();
    return {
      caller: ((await cpuMsOf(this.caller)) - caller) / count,
      called: ((await cpuMsOf(this.called)) - called) / count,
    };
  }

  async setLoad(load: Load): Promise<void> {
    await Promise.all([this.caller, this.called].map((side) => side.ask({ type: "load", load })));
  }

  stop(): void {
    this.caller.kill();
    this.called.kill();
  }
}

/** The middle of each side. */
export function medianCpu(measured: readonly Cpu[]): Cpu {
  return {
    caller: median(measured.map(({ caller }) => caller)) ?? Number.NaN,
    called: median(measured.map(({ called }) => called)) ?? Number.NaN,
  };
}

async function cpuMsOf(worker: Child<WorkerAnswer>): Promise<number> {
  return (await worker.ask({ type: "cpu" })).cpuMs;
}
