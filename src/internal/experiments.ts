// What the command line uses of the experiments. It is no public API, and may change in any release.

export { Budget } from "../verification/experiments/budget.js";
export type { Axis, Chart } from "../verification/experiments/chart.js";
export type { Row } from "../verification/experiments/experiment.js";
export { formatRow } from "../verification/experiments/format.js";
export { budgetMs, EXPERIMENTS, findExperiment } from "../verification/experiments/registry.js";
export { makeReport, type Report } from "../verification/experiments/report.js";
