// Runs the scenario of cluster.ts (join, update, pause, resume, crash) with real processes on loopback.

import { existsSync, readFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { type Child, fork } from "../support/child.js";
import {
  type CpuTime,
  CRASHED,
  gather,
  type Lists,
  listAll,
  listEverywhere,
  listName,
  listNowhere,
  type OfStages,
  PAUSED,
  PEERS,
  PEERS_PER_PROCESS,
  type StageResult,
  type Times,
  UPDATED,
} from "./cluster.js";
import type { WorkerReport, WorkerRequest } from "./messages.js";

const WORKER_FILE = new URL("worker.ts", import.meta.url);
const PATIENCE_MS = 60_000;

/** The worker processes. Successive clusters reuse them, so that their code is already JIT-compiled. */
export class RealProcesses {
  readonly #children: readonly Child<WorkerReport>[];
  readonly #onReports = new Set<(report: WorkerReport) => void>();

  private constructor(children: readonly Child<WorkerReport>[]) {
    this.#children = children;
    for (const child of children) {
      child.messages.each((report) => {
        for (const onReport of this.#onReports) onReport(report);
      });
    }
  }

  static async start(): Promise<RealProcesses> {
    const count = PEERS / PEERS_PER_PROCESS;
    const children = Array.from({ length: count }, () => fork<WorkerReport>(WORKER_FILE));
    for (const child of children) child.raisePriority();
    await Promise.all(children.map((child) => child.messages.next()));
    return new RealProcesses(children);
  }

  listen(onReport: (report: WorkerReport) => void): () => void {
    this.#onReports.add(onReport);
    return () => this.#onReports.delete(onReport);
  }

  send(request: WorkerRequest): void {
    this.of(request.index).send(request);
  }

  /** Returns the process in which the peer with this index runs. */
  of(index: number): Child<WorkerReport> {
    const child = this.#children[Math.floor(index / PEERS_PER_PROCESS)];
    if (child === undefined) throw new Error(`no process for peer ${index}`);
    return child;
  }

  /** Returns the CPU time of each process so far. All values are zero on systems other than Linux. */
  cpu(): CpuTime[] {
    return this.#children.map(({ pid }) => cpuOf(pid));
  }

  stop(): void {
    for (const child of this.#children) child.kill("SIGKILL");
  }
}

/**
 * The durations measured in one run of the scenario with real processes, and the CPU time of each process in each
 * stage.
 */
export interface RealRun {
  readonly times: Times;
  readonly cpu: OfStages<CpuTime>;
}

/** Forms a cluster once without measuring it, so that the code is JIT-compiled before the measured runs. */
export async function warmUp(processes: RealProcesses): Promise<void> {
  const cluster = new RealCluster(processes);
  try {
    await cluster.join();
  } finally {
    await cluster.stop();
  }
}

/** Runs the scenario once with real processes, and returns the measured durations and CPU times. */
export async function runReal(processes: RealProcesses): Promise<RealRun> {
  const cluster = new RealCluster(processes);
  try {
    return await cluster.run();
  } finally {
    await cluster.stop();
  }
}

class RealCluster {
  readonly #processes: RealProcesses;
  readonly #addresses: string[] = [];
  readonly #lists: Map<string, string>[] = [];
  readonly #stopListening: () => void;
  #latestMs = 0;
  readonly #onChanges = new Set<() => void>();

  constructor(processes: RealProcesses) {
    this.#processes = processes;
    this.#stopListening = processes.listen((report) => this.#onReport(report));
  }

  async run(): Promise<RealRun> {
    const join = await this.#measure(async () => [await this.join()]);
    const update = await this.#measure(async () => {
      const times: number[] = [];
      for (const index of UPDATED) times.push(await this.#update(index));
      return times;
    });
    const pause = await this.#measure(() => this.#pause());
    const resume = await this.#measure(() => this.#resume());
    const crash = await this.#measure(() => {
      return Promise.all(CRASHED.map((index) => this.#crash(index)));
    });
    return gather({ join, update, pause, resume, crash });
  }

  async stop(): Promise<void> {
    await Promise.all(this.#addresses.map((_, index) => this.#ask({ type: "stop", index })));
    this.#stopListening();
  }

  /** Runs one stage of the scenario, and returns its durations and the CPU time of each process. */
  async #measure(run: () => Promise<readonly number[]>): Promise<StageResult<CpuTime>> {
    const before = this.#processes.cpu();
    const times = await run();
    const cpu = this.#processes.cpu().map(({ spentMs, waitedMs }, index) => ({
      spentMs: spentMs - (before[index]?.spentMs ?? 0),
      waitedMs: waitedMs - (before[index]?.waitedMs ?? 0),
    }));
    return { times, cpu };
  }

  async join(): Promise<number> {
    await this.#start(0, []);
    const startMs = nowMs();
    const seeds = [this.#addresses[0] ?? ""];
    const others = Array.from({ length: PEERS - 1 }, (_, index) => this.#start(index + 1, seeds));
    await Promise.all(others);
    return (await this.#until("all join", listAll)) - startMs;
  }

  async #update(index: number): Promise<number> {
    const name = `peer-${index}-updated`;
    const startMs = (await this.#ask({ type: "update", index, name })).atMs;
    const address = this.#addresses[index] ?? "";
    return (await this.#until("an update", (lists) => listName(lists, address, name))) - startMs;
  }

  /** Pauses one process, and waits until its peers have been removed from the member lists in all other processes. */
  #pause(): Promise<number[]> {
    const startMs = nowMs();
    this.#processes.of(PAUSED[0]).kill("SIGSTOP");
    return this.#eachOfPaused(startMs, (lists, address) => listNowhere(lists, address, PAUSED));
  }

  async #resume(): Promise<number[]> {
    const startMs = nowMs();
    this.#processes.of(PAUSED[0]).kill("SIGCONT");
    const times = await this.#eachOfPaused(startMs, listEverywhere);
    await this.#until("agreement after a pause", listAll);
    return times;
  }

  #eachOfPaused(
    startMs: number,
    isReached: (lists: Lists, address: string) => boolean,
  ): Promise<number[]> {
    const times = PAUSED.map(async (index) => {
      const address = this.#addresses[index] ?? "";
      return (await this.#until("a pause", (lists) => isReached(lists, address))) - startMs;
    });
    return Promise.all(times);
  }

  async #crash(index: number): Promise<number> {
    const startMs = (await this.#ask({ type: "stop", index })).atMs;
    const address = this.#addresses[index] ?? "";
    const isDead = (lists: Lists): boolean => listNowhere(lists, address, CRASHED);
    return (await this.#until("a crash", isDead)) - startMs;
  }

  async #start(index: number, seeds: readonly string[]): Promise<void> {
    // Create the list before the peer starts, because the worker reports only changes to it.
    const list = new Map<string, string>();
    this.#lists[index] = list;
    const { address } = await this.#ask({ type: "start", index, seeds });
    this.#addresses[index] = address;
    list.set(address, `peer-${index}`);
  }

  #ask(request: WorkerRequest): Promise<Extract<WorkerReport, { type: "done" }>> {
    return new Promise((resolve) => {
      const stopListening = this.#processes.listen((report) => {
        if (report.type !== "done" || report.index !== request.index) return;
        stopListening();
        resolve(report);
      });
      this.#processes.send(request);
    });
  }

  #onReport(report: WorkerReport): void {
    if (report.type !== "listed") return;
    const { index, address, name, atMs } = report;
    if (name === undefined) this.#lists[index]?.delete(address);
    else this.#lists[index]?.set(address, name);
    this.#latestMs = Math.max(this.#latestMs, atMs);
    for (const onChange of this.#onChanges) onChange();
  }

  /**
   * Waits until `isReached` returns true. Returns the time of the member-list change that made it true, as measured by
   * the worker process that reported the change.
   */
  async #until(what: string, isReached: (lists: Lists) => boolean): Promise<number> {
    const giveUp = new AbortController();
    const tooLong = setTimeout(PATIENCE_MS, undefined, { signal: giveUp.signal }).then(() => {
      throw new Error(`${what} took more than ${PATIENCE_MS} ms: ${JSON.stringify(this.#sizes())}`);
    });
    let onChange = (): void => {};
    const reached = new Promise<number>((resolve) => {
      onChange = () => {
        if (isReached(this.#lists)) resolve(this.#latestMs);
      };
      this.#onChanges.add(onChange);
      onChange();
    });
    try {
      return await Promise.race([reached, tooLong]);
    } finally {
      this.#onChanges.delete(onChange);
      giveUp.abort();
      tooLong.catch(() => {});
    }
  }

  #sizes(): number[] {
    return this.#lists.map((list) => list.size);
  }
}

/** Reads a process's CPU time from Linux's scheduler statistics. Returns zeros on other systems. */
function cpuOf(pid: number | undefined): CpuTime {
  const file = `/proc/${pid}/schedstat`;
  if (!existsSync(file)) return { spentMs: 0, waitedMs: 0 };
  const [spentNs, waitedNs] = readFileSync(file, "utf8").split(" ");
  return { spentMs: Number(spentNs) / 1e6, waitedMs: Number(waitedNs) / 1e6 };
}

function nowMs(): number {
  return performance.timeOrigin + performance.now();
}
