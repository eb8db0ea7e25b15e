// The parts of the experiments that the `gossip` command uses. This is not a public API, and may change in any release.

export { Budget } from "../verification/experiments/budget.js";
export type { Axis, Chart } from "../verification/experiments/chart.js";
export type { Row } from "../verification/experiments/experiment.js";
export { formatRow } from "../verification/experiments/format.js";
export { budgetMs, EXPERIMENTS, findExperiment } from "../verification/experiments/registry.js";
export { makeReport, type Report } from "../verification/experiments/report.js";
