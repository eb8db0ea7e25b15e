// Runs the scenario of cluster.ts (join, update, pause, resume, crash) with real processes on loopback.

import { existsSync, readFileSync } from "node:fs";
import type { Child } from "../support/child.js";
import {
  type CpuTime,
  CRASHED,
  gather,
  type Lists,
  listAll,
  listEverywhere,
  listName,
  listNowhere,
  nowMs,
  type OfStages,
  PAUSED,
  PEERS,
  PEERS_PER_PROCESS,
  type StageResult,
  type Times,
  UPDATED,
} from "./cluster.js";
import type { ListChange } from "./worker.js";

const PATIENCE_MS = 60_000;

/**
 * The durations measured in one run of the scenario with real processes, and the CPU time of each process in each
 * stage.
 */
export interface RealRun {
  readonly times: Times;
  readonly cpu: OfStages<CpuTime>;
}

/** Forms a cluster once without measuring it, so that the code is JIT-compiled before the measured runs. */
export async function warmUp(workers: readonly Child[]): Promise<void> {
  await using cluster = new RealCluster(workers);
  await cluster.join();
}

/** Runs the scenario once with real processes, and returns the measured durations and CPU times. */
export async function runReal(workers: readonly Child[]): Promise<RealRun> {
  await using cluster = new RealCluster(workers);
  return await cluster.run();
}

class RealCluster implements AsyncDisposable {
  readonly #workers: readonly Child[];
  readonly #addresses: string[] = [];
  readonly #lists: Map<string, string>[] = [];
  readonly #unsubscribes: (() => void)[];
  #latestMs = 0;
  readonly #onChanges = new Set<() => void>();

  constructor(workers: readonly Child<ListChange>[]) {
    this.#workers = workers;
    this.#unsubscribes = workers.map(({ messages }) =>
      messages.each((change) => this.#apply(change)),
    );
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

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#addresses.map((_, index) => this.#workerOf(index).call("stop", index)));
    for (const unsubscribe of this.#unsubscribes) unsubscribe();
  }

  /** Runs one stage of the scenario, and returns its durations and the CPU time of each process. */
  async #measure(run: () => Promise<readonly number[]>): Promise<StageResult<CpuTime>> {
    const before = this.#workers.map(cpuOf);
    const times = await run();
    const cpu = this.#workers.map(cpuOf).map(({ spentMs, waitedMs }, index) => ({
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
    const startMs = await this.#workerOf(index).call<number>("update", index, name);
    const address = this.#addresses[index] ?? "";
    return (await this.#until("an update", (lists) => listName(lists, address, name))) - startMs;
  }

  /** Pauses one process, and waits until its peers have been removed from the member lists in all other processes. */
  #pause(): Promise<number[]> {
    const startMs = nowMs();
    this.#workerOf(PAUSED[0]).kill("SIGSTOP");
    return this.#eachOfPaused(startMs, (lists, address) => listNowhere(lists, address, PAUSED));
  }

  async #resume(): Promise<number[]> {
    const startMs = nowMs();
    this.#workerOf(PAUSED[0]).kill("SIGCONT");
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
    const startMs = await this.#workerOf(index).call<number>("stop", index);
    const address = this.#addresses[index] ?? "";
    const isDead = (lists: Lists): boolean => listNowhere(lists, address, CRASHED);
    return (await this.#until("a crash", isDead)) - startMs;
  }

  async #start(index: number, seeds: readonly string[]): Promise<void> {
    // Create the list before the peer starts, because the worker reports only changes to it.
    const list = new Map<string, string>();
    this.#lists[index] = list;
    const address = await this.#workerOf(index).call<string>("start", index, seeds);
    this.#addresses[index] = address;
    list.set(address, `peer-${index}`);
  }

  #workerOf(index: number): Child {
    return this.#workers[Math.floor(index / PEERS_PER_PROCESS)];
  }

  #apply({ index, address, name, atMs }: ListChange): void {
    if (name === undefined) this.#lists[index]?.delete(address);
    else this.#lists[index]?.set(address, name);
    this.#latestMs = Math.max(this.#latestMs, atMs);
    for (const onChange of this.#onChanges) onChange();
  }

  /**
   * Waits until `isReached` returns true. Returns the time of the member-list change that made it true, as measured by
   * the worker process that reported the change.
   */
  #until(what: string, isReached: (lists: Lists) => boolean): Promise<number> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        const sizes = this.#lists.map((list) => list.size);
        reject(new Error(`${what} took more than ${PATIENCE_MS} ms: ${sizes}`));
      }, PATIENCE_MS);
      const onChange = (): void => {
        if (!isReached(this.#lists)) return;
        clearTimeout(timer);
        this.#onChanges.delete(onChange);
        resolve(this.#latestMs);
      };
      this.#onChanges.add(onChange);
      onChange();
    });
  }
}

/** Reads a process's CPU time from Linux's scheduler statistics. Returns zeros on other systems. */
function cpuOf({ pid }: Child): CpuTime {
  const file = `/proc/${pid}/schedstat`;
  if (!existsSync(file)) return { spentMs: 0, waitedMs: 0 };
  const [spentNs, waitedNs] = readFileSync(file, "utf8").split(" ");
  return { spentMs: Number(spentNs) / 1e6, waitedMs: Number(waitedNs) / 1e6 };
}
