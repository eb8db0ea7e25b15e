// Formats the figures and rows of the experiments' results table for display.

import type { Goal, Row, Unit } from "./experiment.js";

/** Formats a measured value with its unit, such as `1.5 s` or `12 KB`. */
function formatFigure(value: number, unit: Unit): string {
  switch (unit) {
    case "ms":
      return value < 1_000 ? `${significant(value)} ms` : `${significant(value / 1_000)} s`;
    case "bytes":
      return bytes(value);
    case "bytes/s":
      return `${bytes(value)}/s`;
    case "share":
      return `${significant(100 * value)} %`;
    case "count":
      return significant(value);
    default:
      return unit satisfies never;
  }
}

/** Formats each column of a row. A missing anchor, ratio or goal is shown as a dash. */
export function formatRow(row: Row) {
  const { what, unit, anchor, goal, note } = row;
  return {
    what,
    anchor: typeof anchor === "number" ? formatFigure(anchor, unit) : (anchor ?? "–"),
    ours: formatOurs(row),
    ratio: formatRatio(row),
    goal: goal === undefined ? "–" : formatGoal(goal, unit),
    isMet: goal === undefined ? "–" : verdict(row, goal),
    note,
  };
}

function formatOurs({ ours, atLeast, unit }: Row): string {
  if (ours !== undefined) return formatFigure(ours, unit);
  return atLeast === undefined ? "not finished" : `not finished, ≥ ${formatFigure(atLeast, unit)}`;
}

function formatRatio({ anchor, ours }: Row): string {
  if (typeof anchor !== "number" || ours === undefined || anchor === 0) return "–";
  return significant(ours / anchor);
}

function formatGoal(goal: Goal, unit: Unit): string {
  return "atMost" in goal
    ? `≤ ${formatFigure(goal.atMost, unit)}`
    : `≥ ${formatFigure(goal.atLeast, unit)}`;
}

/** Whether a row meets its goal: `yes`, `no`, or `open` if too little was run to decide. */
function verdict({ ours, atLeast }: Row, goal: Goal): string {
  if (ours === undefined) {
    const isMissed = "atMost" in goal && atLeast !== undefined && atLeast > goal.atMost;
    return isMissed ? "no" : "open";
  }
  const isMet = "atMost" in goal ? ours <= goal.atMost : ours >= goal.atLeast;
  return isMet ? "yes" : "no";
}

function bytes(value: number): string {
  if (value < 1_000) return `${significant(value)} B`;
  if (value < 1_000_000) return `${significant(value / 1_000)} KB`;
  return `${significant(value / 1_000_000)} MB`;
}

/**
 * Formats a number for display. A value of 100 or more is rounded to an integer, a value from 1 to 100 to two decimals,
 * and a smaller value to three significant digits.
 */
function significant(value: number): string {
  if (value >= 100) return Math.round(value).toLocaleString("en-US");
  return String(Number(value >= 1 ? value.toFixed(2) : value.toPrecision(3)));
}
