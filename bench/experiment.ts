// `npm run experiment -- NAME`: runs one experiment in the simulator, within a budget of CPU time.

import { Argument, Command, Option } from "commander";
import { parseDuration } from "../src/agent/cli/arguments.js";
import { startProgress } from "../src/agent/cli/output/progress.js";
import { drawSvg } from "../src/agent/cli/simulate/chart.js";
import { checkPlot, writePlot } from "../src/agent/cli/simulate/plot-file.js";
import { DEFAULT_SEED, parseSeed } from "../src/agent/cli/simulate/simulate-flags.js";
import { Budget } from "./experiments/budget.js";
import type { Experiment } from "./experiments/experiment.js";
import { budgetMs, EXPERIMENTS, findExperiment } from "./experiments/registry.js";
import { makeReport, type Report } from "./scoreboard/report.js";
import { rowTable } from "./scoreboard/row-table.js";

interface Flags {
  readonly seed: number;
  readonly tenth?: true;
  readonly full?: true;
  readonly budget?: number;
  readonly json?: true;
  readonly plot?: string;
}

const names = EXPERIMENTS.map(({ name }) => name);
const command = new Command("npm run experiment --")
  .addArgument(new Argument("[name]", "without one, the experiments are listed").choices(names))
  .option("--seed <n>", "what all is drawn from", parseSeed, DEFAULT_SEED)
  .addOption(new Option("--tenth", "a tenth of the grid; the default is less").conflicts("full"))
  .option("--full", "all of the grid")
  .option("--budget <duration>", "CPU time, like 30s", parseDuration)
  .option("--json", "print the result as JSON")
  .option("--plot <file.svg>", "also draw the result")
  .parse();

const chosen = findExperiment(command.args[0] ?? "");
if (chosen === undefined) list();
else await run(chosen, command.opts<Flags>());

function list(): void {
  const widest = Math.max(...names.map(({ length }) => length));
  for (const { name, summary } of EXPERIMENTS) console.log(`${name.padEnd(widest)}  ${summary}`);
}

async function run(experiment: Experiment, flags: Flags): Promise<void> {
  const { seed, plot } = flags;
  if (plot !== undefined) await checkPlot(plot);
  const scale = (["full", "tenth"] as const).find((each) => flags[each]) ?? "part";
  const durationMs = flags.budget ?? budgetMs(experiment, scale);
  const progress = startProgress(experiment.name);
  const startMs = cpuMs();
  const setup = { seed, scale, budget: new Budget(cpuMs, durationMs) } as const;
  const result = await Promise.resolve(experiment.run({ ...setup, onProgress: progress.update }));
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
