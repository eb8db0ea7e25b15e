// Parses the flags of `npm run simulate`, and checks which of them may be combined.

import { parseDuration } from "../../../src/agent/cli/common/arguments.js";
import { usage } from "../../../src/agent/cli/common/usage.js";

/** The flags as commander parses them. */
export interface SimulateFlags {
  readonly seed?: number;
  readonly peers?: number;
  readonly faults?: FaultChoice;
  readonly faultsFor?: number;
  readonly runs?: number;
  readonly workers?: number;
  readonly json?: true;
}

/**
 * The parsed value of `--faults`. `numbers` lists the indexes of the simulation's planned faults to inject, and is
 * undefined if all of them are to be injected.
 */
export interface FaultChoice {
  readonly numbers: readonly number[] | undefined;
}

/** The default of `--seed`. */
export const DEFAULT_SEED = 1;

const MAX_SEED = 2 ** 32 - 1;
const MAX_RUNS = 1_000_000;
/** The upper limit of `--workers`. Each worker uses about 200 MB of memory. */
const MAX_WORKERS = 256;
/**
 * The upper limit of `--peers`. Simulated clusters must be small, because the invariant checks compare the peers'
 * member lists throughout the simulation.
 */
const MAX_PEERS = 1_000;

export const parseSeed = wholeParser("--seed", 0, MAX_SEED);

export const parsePeers = wholeParser("--peers", 1, MAX_PEERS);

export const parseRuns = wholeParser("--runs", 1, MAX_RUNS);

export const parseWorkers = wholeParser("--workers", 1, MAX_WORKERS);

/** Parses `--faults-for` into milliseconds. */
export function parseFaultsFor(text: string): number {
  try {
    return parseDuration(text);
  } catch (cause) {
    throw usage(`--faults-for must be a duration like 12s (it is ${text})`, cause);
  }
}

/** Parses `--faults`: comma-separated numbers, `none` or `all`. */
export function parseFaults(text: string): FaultChoice {
  if (text === "all") return { numbers: undefined };
  if (text === "none") return { numbers: [] };
  const parts = text.split(",");
  if (!parts.every((part) => /^\d{1,6}$/.test(part))) {
    throw usage(`--faults must be numbers like 1,4, or none, or all (it is ${text})`);
  }
  return { numbers: Array.from(new Set(parts.map(Number))).sort((a, b) => a - b) };
}

/** Throws a usage error for an invalid combination of flags. */
export function checkFlags(flags: SimulateFlags): void {
  const { runs, workers, faults, seed = 0 } = flags;
  if (runs === undefined) {
    if (workers !== undefined) throw usage("--workers needs --runs");
    return;
  }
  if (faults !== undefined) {
    throw usage("--faults names the faults of one run: it cannot be given with --runs");
  }
  if (flags.faultsFor !== undefined) {
    throw usage("--faults-for shortens one run: it cannot be given with --runs");
  }
  if (seed + runs - 1 > MAX_SEED) {
    throw usage(`--seed and --runs go beyond the highest seed, ${MAX_SEED}`);
  }
}

function wholeParser(flag: string, least: number, most: number) {
  return (text: string): number => {
    const value = /^-?\d+$/.test(text) ? Number(text) : Number.NaN;
    if (value >= least && value <= most) return value;
    throw usage(`${flag} must be a whole number from ${least} to ${most} (it is ${text})`);
  };
}
