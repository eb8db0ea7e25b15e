// The table of metrics in docs/OPERATIONS.md, from their definitions.

import {
  EVENT_LOOP_DELAY,
  HISTOGRAM_DEFINITIONS,
  METRIC_DEFINITIONS,
} from "../../src/metrics/definitions.js";
import { code, type Sections, table } from "./sections.js";

export function metricSections(): Sections {
  const histograms = HISTOGRAM_DEFINITIONS.map((one) => ({
    ...one,
    labels: [],
    help: `Histogram. ${one.help}`,
  }));
  const rows = [...METRIC_DEFINITIONS, ...histograms, EVENT_LOOP_DELAY].map(
    ({ name, labels, help }) => [code(labels.length > 0 ? `${name}{${labels}}` : name), `${help}.`],
  );
  return { metrics: table(["metric", "meaning"], rows) };
}
