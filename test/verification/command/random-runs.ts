// Runs simulations with random faults: one simulation with its full result, or many with a summary. A failed simulation
// is shrunk to the smallest variant found (in faults, peers and duration) that fails in the same way. The command that
// replays that variant is printed.

import { createHash } from "node:crypto";
import { availableParallelism } from "node:os";
import { CommandFailed } from "../../../src/agent/cli/common/command-failed.js";
import { usage } from "../../../src/agent/cli/common/usage.js";
import { startProgress } from "../../../src/agent/cli/output/progress.js";
import { thrownStack } from "../../../src/base/core/thrown.js";
import { PLANNED_KINDS, type PlannedKind } from "../faults/fault-plan.js";
import { type RandomRunResult, tryRandom } from "../random-run.js";
import { replayCommand, shrink } from "../shrink.js";
import { storyOf } from "../story.js";
import { runInWorkers } from "./run-pool.js";
import type { RunOutcome } from "./run-worker.js";
import { DEFAULT_SEED, type FaultChoice, type SimulateFlags } from "./simulate-flags.js";

/** A failed simulation, with the command that replays the smallest variant that was found to fail in the same way. */
interface Failure {
  readonly seed: number;
  readonly violations: RandomRunResult["violations"];
  /** The thrown error, or how the worker process exited, if the simulation did not finish. */
  readonly error: string | undefined;
  readonly replay: string;
  /** A line-by-line account of the smallest simulation that was found to reproduce the failure. */
  readonly story: readonly string[];
}

/** The summary of many simulations. It does not depend on the number of worker processes. */
interface RunsSummary {
  readonly runs: number;
  readonly firstSeed: number;
  readonly failures: readonly Failure[];
  readonly fired: Readonly<Record<PlannedKind, number>>;
  /**
   * The number of times that a running member was removed from the cluster although a minority of the members could
   * still reach it.
   */
  readonly doubtfulRemovals: number;
  /** A hash of the event traces of all simulations, in the order of their random seeds. */
  readonly traceHash: string;
}

interface RunsOptions {
  readonly seed: number;
  readonly peers: number | undefined;
  readonly json: boolean;
}

interface ManyRunsOptions extends RunsOptions {
  readonly runs: number;
  readonly workers: number;
}

/** Runs one simulation with random faults, or many if `--runs` is given. */
export async function simulateRandom(flags: SimulateFlags): Promise<void> {
  const { seed = DEFAULT_SEED, runs, faults = { numbers: undefined } } = flags;
  const options = { seed, peers: flags.peers, json: flags.json === true };
  if (runs === undefined) return simulateOne(options, faults, flags.faultsFor);
  const { workers = availableParallelism() } = flags;
  await simulateMany({ ...options, runs, workers });
}

/** Runs one simulation with random faults, and prints its result. */
async function simulateOne(
  options: RunsOptions,
  faults: FaultChoice,
  faultsForMs: number | undefined,
): Promise<void> {
  const { seed, peers, json } = options;
  const result = await tryRandom({
    seed,
    peers,
    faults: faults.numbers,
    faultsForMs,
    hasStoreRun: true,
  });
  checkFaults(result, faults);
  const { thrown, violations, ...rest } = result;
  const isFailed = violations.length > 0 || thrown !== undefined;
  const error = thrown === undefined ? undefined : thrownStack(thrown.error);
  const smallest = isFailed ? await shrink(result) : result;
  const replay = replayCommand(smallest);
  const story = await storyOf(smallest);
  if (json) {
    const output = { ...rest, violations, error, replay, story };
    console.log(JSON.stringify(output, undefined, 2));
  } else printOne(result, { seed, violations, error, replay, story });
  if (isFailed) throw new CommandFailed(`the run of seed ${seed} failed`);
}

/** Runs one simulation for each of several consecutive random seeds, and prints their summary. */
async function simulateMany(options: ManyRunsOptions): Promise<void> {
  const { runs, json } = options;
  const summary = await makeRuns(options);
  console.log(json ? JSON.stringify(summary, undefined, 2) : summaryText(summary));
  const { failures } = summary;
  if (failures.length > 0) throw new CommandFailed(`${failures.length} of ${runs} runs failed`);
}

/**
 * Runs the simulations in worker processes. Each failure is printed as soon as the simulations of all lower random
 * seeds have finished.
 */
async function makeRuns(options: ManyRunsOptions): Promise<RunsSummary> {
  const { seed: firstSeed, runs, peers, workers, json } = options;
  const fired = Object.fromEntries(PLANNED_KINDS.map((kind) => [kind, 0])) as Record<
    PlannedKind,
    number
  >;
  const failures: Failure[] = [];
  let doubtfulRemovals = 0;
  const hash = createHash("sha256");
  const progress = startProgress("runs");
  // With `--json`, also print failures to standard error as they occur, because the final JSON may be an hour away.
  const tell = json ? console.error : progress.print;
  try {
    for await (const outcome of runInWorkers({ firstSeed, runs, peers, workers })) {
      for (const kind of outcome.fired) fired[kind] += 1;
      doubtfulRemovals += outcome.doubtfulRemovals;
      hash.update(`${outcome.seed} ${outcome.traceHash}\n`);
      const failure = failureOf(outcome);
      if (failure !== undefined) failures.push(failure);
      if (failure !== undefined) tell(failureText(failure));
      progress.update(outcome.seed - firstSeed + 1, runs);
    }
  } finally {
    progress.stop();
  }
  const traceHash = hash.digest("hex").slice(0, 16);
  return { runs, firstSeed, failures, fired, doubtfulRemovals, traceHash };
}

function checkFaults({ seed, planned }: RandomRunResult, { numbers = [] }: FaultChoice) {
  const missing = numbers.find((number) => number >= planned);
  if (missing === undefined) return;
  throw usage(`there is no fault ${missing}: the plan of seed ${seed} has 0 to ${planned - 1}`);
}

function failureOf({ seed, violations, error, replay, story }: RunOutcome): Failure | undefined {
  return replay === undefined ? undefined : { seed, violations, error, replay, story };
}

function printOne(result: RandomRunResult, { violations, error, replay, story }: Failure): void {
  const { seed, peers, faults, planned, fired, traceHash, steps } = result;
  const failures = [
    ...violations.map(violationText),
    ...(error === undefined ? [] : [`broke off: ${error}`]),
  ];
  console.log(
    [
      `seed ${seed}: ${peers} peers, ${faults.length} of ${planned} planned faults, ${steps} steps`,
      `faults that fired: ${fired.length === 0 ? "none" : fired.join(", ")}`,
      `trace: ${traceHash}`,
      ...(failures.length === 0 ? ["all invariants held"] : failures),
      `replay: ${replay}`,
      ...(story.length === 0 ? [] : ["what happened in it:", ...story]),
    ].join("\n"),
  );
}

function failureText({ seed, violations, error, replay, story }: Failure): string {
  const [first] = violations;
  const isBroken = error === undefined && first !== undefined;
  const text = isBroken ? violationText(first) : `broke off: ${error}`;
  const lines = story.map((line) => `  ${line}`);
  return [`seed ${seed}: ${text}`, `  replay: ${replay}`, ...lines].join("\n");
}

function violationText({
  invariant,
  atMs,
  message,
}: RandomRunResult["violations"][number]): string {
  return `violated: ${invariant} after ${Math.round(atMs)} ms: ${message}`;
}

function summaryText(summary: RunsSummary): string {
  const { runs, firstSeed, failures, fired, doubtfulRemovals, traceHash } = summary;
  const widest = Math.max(...PLANNED_KINDS.map((kind) => kind.length));
  return [
    `${runs} runs from seed ${firstSeed}: ${failures.length} failed`,
    `doubtful removals: ${doubtfulRemovals}`,
    `traces: ${traceHash}`,
    "faults that fired:",
    ...PLANNED_KINDS.map((kind) => `  ${kind.padEnd(widest)} ${fired[kind]}`),
  ].join("\n");
}
