// `gossip simulate --experiment` and `--list`: runs a named experiment within a budget of CPU time.

import {
  Budget,
  budgetMs,
  EXPERIMENTS,
  findExperiment,
  makeReport,
  type Report,
} from "gossip/internal/experiments.js";
import { usage } from "../common/usage.js";
import { startProgress } from "../output/progress.js";
import { drawSvg } from "./chart.js";
import { checkPlot, writePlot } from "./plot-file.js";
import { rowTable } from "./row-table.js";
import { DEFAULT_SEED, type SimulateFlags } from "./simulate-flags.js";

/** Prints the name and the summary of each experiment. */
export function listExperiments(): void {
  const widest = Math.max(...EXPERIMENTS.map(({ name }) => name.length));
  for (const { name, summary } of EXPERIMENTS) console.log(`${name.padEnd(widest)}  ${summary}`);
}

/** Runs one experiment and prints its report. */
export async function runExperiment(name: string, flags: SimulateFlags): Promise<void> {
  const experiment = findExperiment(name);
  if (experiment === undefined) {
    const names = EXPERIMENTS.map((known) => known.name).join(", ");
    throw usage(`there is no experiment ${JSON.stringify(name)}: there are ${names}`);
  }
  const { seed = DEFAULT_SEED, plot } = flags;
  if (plot !== undefined) await checkPlot(plot);
  const scale = (["full", "tenth"] as const).find((each) => flags[each]) ?? "part";
  const durationMs = flags.budget ?? budgetMs(experiment, scale);
  const progress = startProgress(name);
  const startMs = cpuMs();
  const budget = new Budget(cpuMs, durationMs);
  const result = await experiment.run({ seed, scale, budget, onProgress: progress.update });
  progress.stop();
  const tookMs = Math.round(cpuMs() - startMs);
  const report = makeReport(experiment, { seed, scale, budgetMs: durationMs, tookMs }, result);
  if (plot !== undefined) await writePlot(plot, await drawSvg(report.charts));
  console.log(flags.json ? JSON.stringify(report, undefined, 2) : reportText(report));
}

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

function reportText(report: Report): string {
  const tookS = (report.tookMs / 1_000).toFixed(1);
  return [
    `${report.experiment}: ${report.summary}`,
    `beside: ${report.anchor}`,
    rowTable(report.rows),
    `${tookS} s of CPU time, of a budget of ${report.budgetMs / 1_000} s; again: ${report.command}`,
  ].join("\n");
}
