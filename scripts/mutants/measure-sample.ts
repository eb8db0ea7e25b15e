// A sample of the mutants that StrykerJS makes: first the tests beside the source, by StrykerJS itself; then,
// each of those that are left alone, small experiments, random runs, and the tests of test/.

import { SURVIVORS } from "../../test/mutants/survivors.js";
import { checkExperiments } from "./experiments.js";
import { killersOf, measure } from "./measure.js";
import type { Options } from "./options.js";
import { RandomRuns } from "./random-runs.js";
import { lineOf, type ReportRow, summaryOf } from "./report.js";
import { Results } from "./results.js";
import { allMutants, draw, type SampledMutant } from "./sample.js";
import { Simulations } from "./simulations.js";
import { strykerOutcomes } from "./stryker.js";

/** What StrykerJS calls those that a test has noticed. */
const KILLED: ReadonlySet<string> = new Set(["Killed", "Timeout", "RuntimeError"]);

/** What was found of the sample. */
export interface SampleMeasured {
  readonly rows: readonly ReportRow[];
  readonly results: Results;
  /** How many mutants there are to draw from. */
  readonly total: number;
  /** Those that nobody killed, and that nobody has classed. */
  readonly unexplained: readonly string[];
}

/** Draws the sample, measures it, and prints what comes of it. */
export async function measureSample(
  count: number,
  options: Options,
  command: string,
): Promise<SampleMeasured> {
  const { seed, judges, cpuMs, runs, isResumed } = options;
  const all = await allMutants();
  const sample = draw(all, count, seed);
  const simulations = await Simulations.of(sample);
  if (judges.includes("experiments")) await checkExperiments(simulations);
  const order = { firstSeed: seed, runs: judges.includes("random runs") ? runs : 0, cpuMs };
  const randomRuns = await RandomRuns.without(simulations, order);
  const conditions = { command, seed, withoutMutant: randomRuns.withoutMutant };
  const results = new Results("sample", conditions, isResumed);
  if (judges.includes("tests")) await askTestsBeside(sample, results);
  const how = { simulations, randomRuns, judges, isOneEnough: true };
  for (const [index, mutant] of sample.entries()) {
    const held = results.of(mutant.name) ?? { name: mutant.name };
    if (Date.now() > options.endMs) break;
    if (killersOf(held).length > 0) continue;
    const measured = await measure(mutant, index, held, how);
    results.add(measured);
    console.log(lineOf(measured));
  }
  simulations.close();
  const rows = sample.flatMap((mutant) => rowOf(mutant, results));
  for (const line of summaryOf(rows.map(({ measured }) => measured))) console.log(line);
  return { rows, results, total: all.length, unexplained: unexplained(sample, results) };
}

/** What these do not notice is left to the others. */
async function askTestsBeside(sample: readonly SampledMutant[], results: Results): Promise<void> {
  const open = sample.filter(({ name }) => results.of(name) === undefined);
  if (open.length === 0) return;
  const outcomes = await strykerOutcomes(open, (line) => console.log(line));
  for (const { name } of open) {
    const { status = "", killedBy } = outcomes.get(name) ?? {};
    results.add(KILLED.has(status) ? { name, test: killedBy ?? status } : { name });
  }
}

function rowOf(mutant: SampledMutant, results: Results): ReportRow[] {
  const measured = results.of(mutant.name);
  return measured === undefined ? [] : [{ measured, place: mutant.file, what: mutant.mutator }];
}

function unexplained(sample: readonly SampledMutant[], results: Results): string[] {
  return sample
    .filter(({ name }) => killersOf(results.of(name) ?? { name }).length === 0)
    .filter(({ file, from, to }) => {
      return !SURVIVORS.some((other) => {
        return other.file === file && other.from === from && other.to === to;
      });
    })
    .map(({ name }) => name);
}
