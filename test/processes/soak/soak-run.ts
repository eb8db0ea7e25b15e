// Runs one soak test, from starting the first peer to the final comparison of the member lists.

import { setTimeout as sleep } from "node:timers/promises";
import type { Child } from "../../support/child.js";
import { callAll } from "../../support/process-cluster.js";
import type { Departure, FalseFailure, PeerList, Sample, WorkerReport } from "./messages.js";

/** The size, duration and load of a soak test. */
export interface SoakPlan {
  readonly minutes: number;
  readonly peers: number;
  readonly processes: number;
  /** The percentage of the peers that is replaced each minute. */
  readonly churnPercent: number;
  readonly updatesPerSecond: number;
}

/** The measurements of a soak test. */
export interface SoakResult {
  /** The resource samples of each process. Sampling starts after the warm-up. */
  readonly samples: readonly (readonly Sample[])[];
  /** Growth is detected by comparing this many samples from the start of the test with as many from its end. */
  readonly window: number;
  readonly falseFailures: readonly FalseFailure[];
  readonly replaced: number;
  readonly updates: number;
  /**
   * A histogram of the time that updates took to reach other peers. Index i counts delays of up to 2^i milliseconds.
   */
  readonly delays: readonly number[];
  readonly overtaken: number;
  readonly eventsDropped: number;
  /**
   * The errors in the peers' member lists at the end of the soak test, such as a dead member that is still listed, or a
   * missing update.
   */
  readonly differences: readonly string[];
}

const SAMPLE_EVERY_MS = 5_000;
/** The share of the test before sampling starts. Compiled code, caches and histories grow for about five minutes. */
const WARM_UP_SHARE = 1 / 3;
/**
 * For this long after the test stops a peer, events that report the peer as dead are not counted as false failure
 * detections.
 */
const EXCUSED_MS = 30_000;
/** The time limit for all peers to have the same member list, at the start and at the end of the soak test. */
const PATIENCE_MS = 60_000;
/** The maximum number of false failures or list differences that are printed. All of them are counted. */
const MAX_PRINTED = 20;
const UPDATE_STEP_MS = 20;
const DEPARTURES: readonly Departure[] = ["leave", "stop", "restart"];

/** Drives a cluster of worker processes through churn and updates, and collects the measurements. */
export class Soak {
  readonly #plan: SoakPlan;
  readonly #workers: readonly Child[];
  readonly #addresses = new Map<number, string>();
  readonly #falseFailures: FalseFailure[] = [];
  readonly #samples: Sample[][] = [];
  #updates = 0;
  #replaced = 0;
  readonly #startedAtMs = performance.timeOrigin + performance.now();

  constructor(plan: SoakPlan, workers: readonly Child<FalseFailure>[]) {
    this.#plan = plan;
    this.#workers = workers;
    for (const worker of workers) {
      worker.raisePriority();
      worker.messages.each((failure) => this.#onFalseFailure(failure));
      this.#samples.push([]);
    }
  }

  async run(): Promise<SoakResult> {
    await this.#join();
    const endAtMs = performance.now() + this.#plan.minutes * 60_000;
    await Promise.all([this.#update(endAtMs), this.#churn(endAtMs), this.#sample(endAtMs)]);
    const differences = await this.#settle();
    const reports = await callAll<WorkerReport>(this.#workers, "report");
    const delays: number[] = [];
    for (const report of reports) {
      for (const [index, count] of report.delays.entries()) {
        delays[index] = (delays[index] ?? 0) + count;
      }
    }
    await callAll(this.#workers, "stop");
    const looks = this.#samples[0]?.length ?? 0;
    return {
      samples: this.#samples,
      // The windows are wide, because the heap varies by several percent from one minute to the next.
      window: Math.max(1, Math.floor(looks / 3)),
      falseFailures: this.#falseFailures,
      replaced: this.#replaced,
      updates: this.#updates,
      delays,
      overtaken: reports.reduce((sum, report) => sum + report.overtaken, 0),
      eventsDropped: reports.reduce((sum, report) => sum + report.eventsDropped, 0),
      differences,
    };
  }

  /** The addresses of the seeds: the first peer of each process. The churn never replaces these peers. */
  get #seeds(): string[] {
    return this.#workers.flatMap((_, index) => this.#addresses.get(index) ?? []);
  }

  #workerOf(id: number): Child {
    return this.#workers[id % this.#workers.length];
  }

  async #join(): Promise<void> {
    for (let id = 0; id < this.#plan.peers; id += 1) {
      this.#addresses.set(id, await this.#workerOf(id).call("start", id, this.#seeds));
    }
    const differences = await this.#settle();
    if (differences.length > 0) {
      throw new Error(`not all joined: ${differences.slice(0, MAX_PRINTED).join("; ")}`);
    }
  }

  /**
   * Makes the peers update their metadata in round-robin order at the planned rate, and catches up if a timer fires
   * late.
   */
  async #update(endAtMs: number): Promise<void> {
    const { peers, updatesPerSecond } = this.#plan;
    const startedAtMs = performance.now();
    while (performance.now() < endAtMs) {
      const due = ((performance.now() - startedAtMs) / 1_000) * updatesPerSecond;
      for (; this.#updates < due; this.#updates += 1) {
        const id = this.#updates % peers;
        // If the worker has died, the unhandled rejection ends the soak test.
        void this.#workerOf(id).call("update", id);
      }
      await sleep(UPDATE_STEP_MS);
    }
  }

  /**
   * Replaces peers at the planned rate. The old peers take turns to leave gracefully, to crash, and to crash and
   * restart.
   */
  async #churn(endAtMs: number): Promise<void> {
    const { peers, churnPercent } = this.#plan;
    const everyMs = 60_000 / ((peers * churnPercent) / 100);
    const churned = Array.from(this.#addresses.keys()).slice(this.#workers.length);
    for (let turn = 0; ; turn += 1) {
      const leftMs = endAtMs - performance.now();
      await sleep(Math.max(0, Math.min(everyMs, leftMs)));
      if (leftMs <= everyMs) return;
      // Consecutive IDs belong to different processes, so this rotates through the processes.
      const id = churned[turn % churned.length];
      const departure = DEPARTURES[turn % DEPARTURES.length];
      if (id !== undefined && departure !== undefined) await this.#replace(id, departure);
    }
  }

  async #replace(id: number, departure: Departure): Promise<void> {
    const address = this.#addresses.get(id) ?? "";
    const untilMs = performance.timeOrigin + performance.now() + EXCUSED_MS;
    // Notify all workers before the peer departs. Otherwise gossip about the departure could reach a worker before the
    // IPC message does, and be counted as a false failure detection.
    await callAll(this.#workers, "excuse", address, untilMs);
    this.#addresses.set(id, await this.#workerOf(id).call("replace", id, departure, this.#seeds));
    this.#replaced += 1;
  }

  async #sample(endAtMs: number): Promise<void> {
    await sleep(WARM_UP_SHARE * this.#plan.minutes * 60_000);
    while (performance.now() < endAtMs) {
      await Promise.all([sleep(SAMPLE_EVERY_MS), this.#sampleAll()]);
    }
  }

  /** Samples the processes one at a time, because each sample's garbage collection pauses its process briefly. */
  async #sampleAll(): Promise<void> {
    for (const [index, worker] of this.#workers.entries()) {
      this.#samples[index]?.push(await worker.call("takeSample"));
    }
  }

  /**
   * Waits until all peers list the same members with the same updates. Returns the differences that remain at the
   * timeout.
   */
  async #settle(): Promise<string[]> {
    const giveUpAtMs = performance.now() + PATIENCE_MS;
    for (;;) {
      const reports = await callAll<WorkerReport>(this.#workers, "report");
      const lists = reports.flatMap((report) => report.lists);
      const differences = differencesOf(lists, this.#plan.peers);
      if (differences.length === 0 || performance.now() > giveUpAtMs) return differences;
      await sleep(250);
    }
  }

  #onFalseFailure(failure: FalseFailure): void {
    this.#falseFailures.push(failure);
    if (this.#falseFailures.length > MAX_PRINTED) return;
    const atS = ((failure.atMs - this.#startedAtMs) / 1_000).toFixed(1);
    console.error(`after ${atS} s, ${failure.by}: ${failure.what} of ${failure.of}, which lives`);
  }
}

/**
 * Compares each peer's member list with the latest updates that the live peers have made. Returns one line for each
 * dead member that is still listed, for each update that a peer lacks, and for a wrong number of live peers.
 */
function differencesOf(lists: readonly PeerList[], peers: number): string[] {
  const truth = new Map(lists.map(({ address, updates }) => [address, updates[address] ?? 0]));
  const differences = lists.flatMap(({ address, updates }) => [
    ...Object.keys(updates)
      .filter((of) => !truth.has(of))
      .map((of) => `${address} lists ${of}, which is dead`),
    ...Array.from(truth)
      .filter(([of, update]) => updates[of] !== update)
      .map(([of, update]) => `${address} has update ${updates[of]} of ${of}, and not ${update}`),
  ]);
  return truth.size === peers ? differences : [`${truth.size} peers are there`, ...differences];
}
