// What processes spend, as the system counts it: asked from outside, so that asking costs them nothing.

import { readdirSync, readFileSync } from "node:fs";

const KIBIBYTES_PER_MEBIBYTE = 1_024;
const CLOCK_TICK_MS = 10;

/** CPU time of these processes since they began, in milliseconds. */
export function cpuMsOf(pids: readonly number[]): number {
  return sum(pids.map((pid) => cpuMs(pid)));
}

/** CPU time of these processes, and of all children of this process that have ended. See proc_pid_stat(5). */
export function cpuMsWithEndedChildren(pids: readonly number[]): number {
  const fieldsOf = (pid: number): string[] => readFileSync(`/proc/${pid}/stat`, "utf8").split(" ");
  const ofRunning = pids.flatMap((pid) => fieldsOf(pid).slice(13, 15));
  const ofEnded = fieldsOf(process.pid).slice(15, 17);
  return CLOCK_TICK_MS * sum([...ofRunning, ...ofEnded].map(Number));
}

/** Memory of these processes that is resident, in MiB. */
export function residentMbOf(pids: readonly number[]): number {
  return sum(pids.map((pid) => residentKb(pid))) / KIBIBYTES_PER_MEBIBYTE;
}

/** By the scheduler's nanoseconds for each thread: ticks of 10 ms are too coarse for a process at rest. */
function cpuMs(pid: number): number {
  const threads = readdirSync(`/proc/${pid}/task`);
  return (
    sum(
      threads.map((id) =>
        Number.parseInt(readFileSync(`/proc/${pid}/task/${id}/schedstat`, "utf8"), 10),
      ),
    ) / 1e6
  );
}

/** A process that has just exited has no `VmRSS`. */
function residentKb(pid: number): number {
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  return Number(/^VmRSS:\s+(\d+) kB/m.exec(status)?.[1] ?? 0);
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
