// A time limit for scripts. It uses the real clocks, also in a simulation.

import { performance } from "node:perf_hooks";

/** Reading the CPU time is a system call, so only scripts that have run this long pay for it. */
const UNMEASURED_MS = 5;

export class TimeLimit {
  readonly #limitMs: number;
  readonly #startMs = performance.now();
  #startUsage: NodeJS.CpuUsage | undefined;

  constructor(limitMs: number) {
    this.#limitMs = limitMs;
  }

  /** Whether both the elapsed time and the CPU time exceed the limit. So a pause of the process stops no script. */
  get isOver(): boolean {
    const elapsedMs = performance.now() - this.#startMs;
    if (elapsedMs < UNMEASURED_MS) return false;
    this.#startUsage ??= process.cpuUsage();
    if (elapsedMs < this.#limitMs) return false;
    const { user, system } = process.cpuUsage(this.#startUsage);
    return (user + system) / 1_000 >= this.#limitMs - UNMEASURED_MS;
  }
}
