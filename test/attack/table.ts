// Formats the results of the attacks as a table, and defines the most damage that an attack may do.

import { markdownTable } from "../../bench/support/report.js";
import type { Measured } from "./measure.js";

const MEBIBYTE = 1_024 * 1_024;
/**
 * The most damage that an attack may do to an agent with default limits, besides which no process may crash. The first
 * constant limits the agent's memory growth. The second limits the fraction of samples in which an honest member is
 * missing from a member list.
 */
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

/**
 * Returns true if all processes survived the attack, memory growth and missing members stayed within the thresholds,
 * and a new peer could join.
 */
export function isWithinGoals(each: Measured): boolean {
  const { isAlive, peakBytes, missingShare, newcomerMs } = each;
  const isSmall = peakBytes <= MOST_GROWTH_BYTES && missingShare <= MOST_MISSING_SHARE;
  return isAlive && isSmall && newcomerMs !== undefined;
}

/** Returns the lines of a Markdown table with one row for each attack. */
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
