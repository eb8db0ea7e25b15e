// Runs a named experiment in the simulator, and compares its figures with published ones.
//
//   experiments                lists the experiments
//   experiments NAME           runs one
//     --seed N                 the seed of all randomness (default: 1)
//     --scale part|tenth|full  how much of the experiment's grid to run (default: part)
//     --budget DURATION        the CPU time that it may use, such as 30s
//     --json                   prints the report as JSON
//     --plot FILE.svg          also draws the result

import { writeFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { parseDuration } from "../src/agent/cli/common/arguments.js";
import { startProgress } from "../src/agent/cli/output/progress.js";
import { Budget } from "./experiments/budget.js";
import { budgetMs, EXPERIMENTS, findExperiment } from "./experiments/registry.js";
import { makeReport, type Report } from "./experiments/report.js";
import { rowTable } from "./experiments/row-table.js";
import { drawSvg } from "./experiments/svg.js";

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: "string", default: "1" },
    scale: { type: "string", default: "part" },
    budget: { type: "string" },
    json: { type: "boolean" },
    plot: { type: "string" },
  },
});

if (positionals.length === 0) listExperiments();
else await runExperiment(positionals[0]);

function listExperiments(): void {
  const widest = Math.max(...EXPERIMENTS.map(({ name }) => name.length));
  for (const { name, summary } of EXPERIMENTS) console.log(`${name.padEnd(widest)}  ${summary}`);
}

async function runExperiment(name: string): Promise<void> {
  const experiment = findExperiment(name);
  if (experiment === undefined) throw new Error(`There is no experiment ${name}`);
  const { scale, plot } = flags;
  if (!["part", "tenth", "full"].includes(scale)) throw new Error(`There is no scale ${scale}`);
  const seed = Number(flags.seed);
  const durationMs = flags.budget ? parseDuration(flags.budget) : budgetMs(experiment, scale);
  const progress = startProgress(name);
  const startMs = cpuMs();
  const budget = new Budget(cpuMs, durationMs);
  const result = await experiment.run({ seed, scale, budget, onProgress: progress.update });
  progress.stop();
  const tookMs = Math.round(cpuMs() - startMs);
  const report = makeReport(experiment, { seed, scale, budgetMs: durationMs, tookMs }, result);
  console.log(flags.json ? JSON.stringify(report, undefined, 2) : reportText(report));
  if (plot !== undefined) writeFileSync(plot, drawSvg(report.charts));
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
