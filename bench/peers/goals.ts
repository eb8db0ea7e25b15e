// What is to come out of the comparison, as ratios of figures of one run.

import { type FigureName, significant, summarize } from "./figures.js";
import type { Findings } from "./work.js";

/** The size at which the goals are set. */
export const GOAL_PEERS = 100;
/** How many agents are compared. */
export const AGENTS = 10;

/** The findings of each contender at each size. */
export type Results = ReadonlyMap<number, ReadonlyMap<string, readonly Findings[]>>;

/** A goal, and what came out; `met` is undefined where something was not measured. */
export interface GoalRow {
  readonly what: string;
  readonly goal: string;
  readonly ratio: string;
  readonly met: boolean | undefined;
}

/** All goals. */
export function goalRows(results: Results, bareMb: number): GoalRow[] {
  const figureOf = (contender: string, name: FigureName, peers = GOAL_PEERS): number | undefined =>
    summarize(name, results.get(peers)?.get(contender) ?? [])?.median;
  const sooner = (name: FigureName, suffix = ""): number | undefined =>
    ratio(figureOf(`memberlist${suffix}`, name), figureOf(`gossip${suffix}`, name));
  const share = (name: FigureName, peers = GOAL_PEERS): number | undefined =>
    ratio(figureOf("gossip", name, peers), figureOf("memberlist", name, peers));
  const shares = (what: string, name: FigureName, sizes: readonly number[], most: number) =>
    sizes.map((peers) =>
      atMost(`${what}, share of memberlist's, ${peers} peers`, share(name, peers), most),
    );
  const growth = ratio(figureOf("gossip", "join", 500), figureOf("gossip", "join"));
  const agentMb = ratio(figureOf("gossip-agents", "memory", AGENTS), AGENTS);
  const agentCpu = ratio(
    figureOf("gossip-agents", "cpu", AGENTS),
    figureOf("serf-agents", "cpu", AGENTS),
  );
  const at = `, ${GOAL_PEERS} peers`;
  return [
    ...shares("join", "join", [10, 50, 100, 200, 500], 0.8),
    atMost(
      "join from 100 to 500 peers grows as N to the power of",
      growth && Math.log(growth) / Math.log(5),
      1.3,
    ),
    ...shares("CPU at rest", "cpu", [10], 1.5),
    ...shares("CPU at rest", "cpu", [50, 100, 200], 1),
    ...shares("bytes at rest", "bytes", [100, 200], 1.1),
    ...shares("memory", "memory", [100], 2.5),
    atMost("a crash in a cluster of two, s", figureOf("gossip", "crash", 1), 0.3),
    atLeast(`update seen by all, times sooner${at}`, sooner("update"), 12),
    atLeast("update seen by all, times sooner, 200 peers", ratio(1, share("update", 200)), 8),
    atLeast(`crash seen by all, times sooner${at}`, sooner("crash"), 57),
    atLeast(`crash seen by all, times sooner, both at 200 ms${at}`, sooner("crash", "-200"), 5),
    atLeast(`leave seen by all, times sooner${at}`, sooner("leave"), 12),
    atMost("CPU of an agent at rest, share of serf's", agentCpu, 1.2),
    atMost("memory of an agent, MiB", agentMb, 55),
    atMost("the same, share of a Node that only listens for HTTP/2", ratio(agentMb, bareMb), 1.25),
    removals("removals of peers that ran, less memberlist's", "removedRunning", figureOf),
    removals("removals of peers that were stopped, less memberlist's", "removedStopped", figureOf),
  ];
}

function removals(
  what: string,
  name: FigureName,
  figureOf: (contender: string, name: FigureName) => number | undefined,
): GoalRow {
  const ours = figureOf("gossip", name);
  const others = figureOf("memberlist", name);
  const more = ours === undefined || others === undefined ? undefined : ours - others;
  return atMost(what, more, 0);
}

function atLeast(what: string, value: number | undefined, least: number): GoalRow {
  const met = value === undefined ? undefined : value >= least;
  return { what, goal: `≥ ${least}`, ratio: text(value), met };
}

function atMost(what: string, value: number | undefined, most: number): GoalRow {
  const met = value === undefined ? undefined : value <= most;
  return { what, goal: `≤ ${most}`, ratio: text(value), met };
}

function ratio(part: number | undefined, whole: number | undefined): number | undefined {
  const quotient = part === undefined || whole === undefined ? Number.NaN : part / whole;
  return Number.isNaN(quotient) ? undefined : quotient;
}

function text(value: number | undefined): string {
  if (value === undefined) return "not measured";
  return Number.isFinite(value) ? significant(value) : "endless";
}
