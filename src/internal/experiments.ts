// What the command line uses of the experiments. It is no public API, and may change in any release.

export { Budget } from "../simulator/experiments/budget.js";
export type { Axis, Chart } from "../simulator/experiments/chart.js";
export type { Row } from "../simulator/experiments/experiment.js";
export { formatRow } from "../simulator/experiments/format.js";
export { budgetMs, EXPERIMENTS, findExperiment } from "../simulator/experiments/registry.js";
export { makeReport, type Report } from "../simulator/experiments/report.js";
