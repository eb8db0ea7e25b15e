// Reports which source lines of the membership protocol's core and of the wire format were executed by simulations with
// random faults. The report is text or JSON.

import { plainTable } from "../output/table.js";
import type { FileCoverage } from "./line-coverage.js";

/** The line coverage of one file, or of all files. */
interface CoverageFigures {
  /** The number of executable lines. */
  readonly lines: number;
  readonly reached: number;
  /** The percentage of lines reached, with two decimals. */
  readonly percent: number;
}

/** The line coverage in total and for each file, as `gossip simulate --coverage --json` prints it. */
export interface CoverageReport extends CoverageFigures {
  readonly files: readonly (FileCoverage & CoverageFigures)[];
}

/** Adds up the figures of all files. */
export function coverageReport(files: readonly FileCoverage[]): CoverageReport {
  const sums = files.map((file) => ({
    ...file,
    ...figuresOf(file.lines, file.lines - file.unreached.length),
  }));
  const lines = sums.reduce((sum, file) => sum + file.lines, 0);
  const reached = sums.reduce((sum, file) => sum + file.reached, 0);
  return { ...figuresOf(lines, reached), files: sums };
}

/** Formats the report as a total and a table with one row per file. */
export function coverageText({ lines, reached, percent, files }: CoverageReport): string {
  const rows = files.map((file) => [
    file.file,
    `${file.reached}/${file.lines}`,
    `${file.percent} %`,
    file.unreachedRanges.map(rangeText).join(", "),
  ]);
  return [
    `lines of the core and the wire format that were reached: ${reached} of ${lines}, ${percent} %`,
    plainTable(["FILE", "REACHED", "", "UNREACHED LINES"], rows),
  ].join("\n");
}

function rangeText([first, last]: readonly [number, number]): string {
  return first === last ? `${first}` : `${first}-${last}`;
}

function figuresOf(lines: number, reached: number): CoverageFigures {
  // Rounds down, so that partial coverage never shows as 100.
  return { lines, reached, percent: Math.floor((10_000 * reached) / lines) / 100 };
}
