// Runs simulations with random faults in worker processes, by default one worker per core. Outcomes are yielded in the
// order of their random seeds, so that the result does not depend on the number of workers.

import { type ChildProcess, fork } from "node:child_process";
import { fileURLToPath } from "node:url";
import { CommandFailed } from "../common/command-failed.js";
import type { ScriptCoverage } from "./run-coverage.js";
import { brokenRun, type RunOrder, type RunOutcome, type RunReport } from "./run-messages.js";

/**
 * The path of the worker's script. It is relative to this file's place in the build output; see scripts/build/code.ts.
 */
const WORKER_FILE = fileURLToPath(new URL("../cli/simulate/run-worker.js", import.meta.url));
/**
 * The number of simulations that are assigned to a worker at a time. With more than one, the worker never has to wait
 * for its next assignment.
 */
const SEEDS_AHEAD = 2;
/**
 * V8 flags for the worker processes. Garbage collection is single-threaded, because the workers already keep all cores
 * busy. Inlining is limited, because compilation dominates a short batch of simulations. Together these two flags save
 * a fifth of the CPU time. A large young generation lets most objects of a simulation die before they are copied, which
 * saves another eighth.
 */
const V8_FLAGS = [
  "--single-threaded-gc",
  "--max-inlined-bytecode-size-cumulative=300",
  "--min-semi-space-size=64",
  "--max-semi-space-size=64",
];
/** Node's exit code for an unknown flag. */
const BAD_OPTION = 9;

/** The random seeds to simulate, and the number of worker processes. */
export interface PoolOptions {
  readonly firstSeed: number;
  readonly runs: number;
  readonly peers: number | undefined;
  readonly workers: number;
  /** Receives each worker's coverage. If undefined, no coverage is collected. */
  readonly onCoverage?: ((scripts: readonly ScriptCoverage[]) => void) | undefined;
}

/** Runs the simulations in worker processes, and yields their outcomes in the order of their random seeds. */
export async function* runInWorkers(options: PoolOptions): AsyncGenerator<RunOutcome> {
  const pool = new RunPool(options);
  try {
    for (let seed = options.firstSeed; seed < options.firstSeed + options.runs; seed += 1) {
      yield await pool.outcomeOf(seed);
    }
    await pool.end();
  } finally {
    pool.stop();
  }
}

interface Waiter {
  readonly seed: number;
  resolve(outcome: RunOutcome): void;
  reject(error: unknown): void;
}

class RunPool {
  readonly #options: PoolOptions;
  readonly #workers = new Set<RunWorker>();
  readonly #outcomes = new Map<number, RunOutcome>();
  /** Random seeds that need another worker, because their worker exited before it started to simulate them. */
  readonly #seedsToReassign: number[] = [];
  #nextSeed: number;
  #waiter: Waiter | undefined;
  #onEmpty: (() => void) | undefined;
  #failure: Error | undefined;

  constructor(options: PoolOptions) {
    this.#options = options;
    this.#nextSeed = options.firstSeed;
    const workers = Math.min(options.workers, options.runs);
    for (let count = 0; count < workers; count += 1) this.#startWorker(V8_FLAGS);
  }

  /** Waits for the outcome of the simulation with this random seed. */
  outcomeOf(seed: number): Promise<RunOutcome> {
    return new Promise((resolve, reject) => {
      this.#waiter = { seed, resolve, reject };
      this.#settleWaiter();
    });
  }

  /** Waits until all workers have sent their coverage and exited. */
  end(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#onEmpty = () => (this.#failure === undefined ? resolve() : reject(this.#failure));
      for (const worker of this.#workers) worker.tell({ type: "end" });
      if (this.#workers.size === 0) this.#onEmpty();
    });
  }

  /** Kills the remaining workers. */
  stop(): void {
    for (const worker of this.#workers) worker.stop();
    this.#workers.clear();
  }

  #startWorker(flags: readonly string[]): void {
    const worker: RunWorker = new RunWorker(flags, this.#options, {
      onOutcome: (outcome) => {
        this.#note(outcome);
        this.#feed(worker);
      },
      onEnd: (how) => this.#onWorkerEnded(worker, flags, how),
    });
    this.#workers.add(worker);
    this.#feed(worker);
  }

  #feed(worker: RunWorker): void {
    const { firstSeed, runs, peers } = this.#options;
    while (worker.seeds.length < SEEDS_AHEAD) {
      const isLeft = this.#nextSeed < firstSeed + runs;
      const seed = this.#seedsToReassign.shift() ?? (isLeft ? this.#nextSeed++ : undefined);
      if (seed === undefined) return;
      worker.run(seed, peers);
    }
  }

  #onWorkerEnded(worker: RunWorker, flags: readonly string[], how: string): void {
    if (!this.#workers.delete(worker)) return;
    const [seed, ...unbegun] = worker.seeds;
    if (!worker.isReady) {
      this.#seedsToReassign.push(...worker.seeds);
      if (flags.length > 0 && worker.isOfBadOption) return this.#startWorker([]);
      this.#fail(new CommandFailed(`a worker of the simulator could not start: it ${how}`));
    } else if (seed !== undefined) {
      this.#seedsToReassign.push(...unbegun);
      this.#startWorker(flags);
      this.#note(brokenRun(seed, this.#options.peers, `its worker ${how}`));
    } else if (worker.owesCoverage) {
      this.#fail(new CommandFailed(`a worker ${how} before it reported its coverage`));
    }
    if (this.#workers.size === 0) this.#onEmpty?.();
  }

  #note(outcome: RunOutcome): void {
    this.#outcomes.set(outcome.seed, outcome);
    this.#settleWaiter();
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    this.#settleWaiter();
  }

  #settleWaiter(): void {
    const waiter = this.#waiter;
    if (waiter === undefined) return;
    const outcome = this.#outcomes.get(waiter.seed);
    if (outcome === undefined && this.#failure === undefined) return;
    this.#waiter = undefined;
    this.#outcomes.delete(waiter.seed);
    if (outcome !== undefined) waiter.resolve(outcome);
    else waiter.reject(this.#failure);
  }
}

interface WorkerListener {
  onOutcome(outcome: RunOutcome): void;
  /** The process has exited. `how` reads like "ended with SIGKILL". */
  onEnd(how: string): void;
}

/** One worker process. */
class RunWorker {
  /** The random seeds that were assigned to this worker and have no outcome yet. The first seed is being simulated. */
  readonly seeds: number[] = [];
  /** Whether the worker has loaded its modules. */
  isReady = false;
  /** Whether Node refused to start with the flags that it was given. */
  isOfBadOption = false;
  /** Whether the worker has yet to send its coverage. */
  owesCoverage: boolean;
  readonly #child: ChildProcess;
  readonly #listener: WorkerListener;

  constructor(flags: readonly string[], { onCoverage }: PoolOptions, listener: WorkerListener) {
    this.#listener = listener;
    this.owesCoverage = onCoverage !== undefined;
    this.#child = fork(WORKER_FILE, onCoverage === undefined ? [] : ["--coverage"], {
      execArgv: [...process.execArgv, ...flags],
      // Redirect the worker's output to standard error, because it is not part of the command's result.
      stdio: ["ignore", process.stderr, process.stderr, "ipc"],
    });
    this.#child.on("message", (report: RunReport) => {
      if (report.type === "ready") this.isReady = true;
      else if (report.type === "ran") this.#onRan(report.outcome);
      else {
        this.owesCoverage = false;
        onCoverage?.(report.scripts);
      }
    });
    this.#child.on("error", (error) => listener.onEnd(`failed: ${error.message}`));
    this.#child.on("close", (code, signal) => {
      this.isOfBadOption = code === BAD_OPTION;
      listener.onEnd(`ended with ${signal ?? `exit code ${code}`}`);
    });
  }

  run(seed: number, peers: number | undefined): void {
    this.seeds.push(seed);
    this.tell({ type: "run", seed, peers });
  }

  tell(order: RunOrder): void {
    // A failed send needs no handling: the worker's `close` event reports its exit.
    if (this.#child.connected) this.#child.send(order, () => {});
  }

  stop(): void {
    this.#child.kill("SIGKILL");
  }

  #onRan(outcome: RunOutcome): void {
    this.seeds.shift();
    this.#listener.onOutcome(outcome);
  }
}
