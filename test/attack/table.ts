// What the attacks did, as a table, and what it may be at most.

import { markdownTable } from "../../bench/support/report.js";
import type { Measured } from "./measure.js";

const MEBIBYTE = 1_024 * 1_024;
/** Whatever is sent within the default limits: no process ends, and nothing of this is passed. */
const MOST_GROWTH_BYTES = 200 * MEBIBYTE;
const MOST_MISSING_SHARE = 0.01;

const HEAD = [
  "attack",
  "sent, KB",
  "connections",
  "memory at most, MB",
  "memory later, MB (of that at rest)",
  "event loop late, p99, ms",
  "CPU, %",
  "probes in time, %",
  "honest members missing, %",
  "newcomer listed after, s",
  "seen besides",
];

/** True when an attack did no more than any may do. */
export function isWithinGoals(each: Measured): boolean {
  const { isAlive, peakBytes, missingShare, newcomerMs } = each;
  const isSmall = peakBytes <= MOST_GROWTH_BYTES && missingShare <= MOST_MISSING_SHARE;
  return isAlive && isSmall && newcomerMs !== undefined;
}

/** The table, in Markdown. */
export function tableOf(measured: readonly Measured[]): string[] {
  return markdownTable(HEAD, measured.map(rowOf));
}

function rowOf(each: Measured): string[] {
  const { name, cost, isAlive, newcomerMs } = each;
  const laterBytes = Math.max(0, each.laterBytes);
  const percent = (share: number): string => (100 * share).toFixed(1);
  return [
    name,
    Math.ceil(cost.bytes / 1_000).toLocaleString("en-US"),
    cost.connections.toLocaleString("en-US"),
    isAlive ? `+${Math.max(0, Math.round(each.peakBytes / MEBIBYTE))}` : "**ended**",
    isAlive
      ? `+${Math.round(laterBytes / MEBIBYTE)} (${Math.round((100 * laterBytes) / each.restingBytes)} %)`
      : "",
    Number.isFinite(each.delayMs) ? String(Math.round(each.delayMs)) : "blocked",
    String(Math.round(100 * each.cpuShare)),
    percent(each.timelyShare),
    percent(each.missingShare),
    newcomerMs === undefined ? "**never**" : (newcomerMs / 1_000).toFixed(1),
    cost.note,
  ];
}
