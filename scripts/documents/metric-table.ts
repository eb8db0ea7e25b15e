// The table of docs/METRICS.md, from the definitions of the metrics.

import {
  EVENT_LOOP_DELAY,
  HISTOGRAM_DEFINITIONS,
  METRIC_DEFINITIONS,
} from "../../src/metrics/definitions.js";
import { code, type Sections, table } from "./sections.js";

export function metricSections(): Sections {
  const histograms = HISTOGRAM_DEFINITIONS.map((one) => ({
    type: "histogram",
    labels: [],
    ...one,
  }));
  const rows = [...METRIC_DEFINITIONS, ...histograms, EVENT_LOOP_DELAY].map(
    ({ name, type, labels, help }) => [code(name), type, labels.map(code).join(", "), `${help}.`],
  );
  return { metrics: table(["metric", "type", "labels", "what it tells"], rows) };
}
