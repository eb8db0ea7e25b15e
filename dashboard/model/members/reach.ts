// Combines the members' reports of their latest probes, to find links that are cut or work one way only.

import { signal } from "@preact/signals";
import type { Link, Reach } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { lengthMs } from "./member-view.js";

/** The result of one member's latest probe of another member. */
interface ProbeResult {
  readonly isOk: boolean;
  readonly roundTripMs: number | undefined;
}

/** One member's report of the members that it has probed. */
export interface ProbeReport {
  /** False if the member did not answer the agent's request for its report. */
  readonly hasAnswered: boolean;
  readonly reached: ReadonlyMap<string, ProbeResult>;
}

/** The reports of all members, by address. */
export type ReachMap = ReadonlyMap<string, ProbeReport>;

/** The latest probe report of each member. */
export const reachMap = signal<ReachMap>(new Map());

/** Whether one member reaches another. */
export type ReachState =
  /** The probing member reaches the target. */
  | "ok"
  /** The probing member does not reach the target, but the target reaches the probing member. */
  | "one-way"
  /** The probing member does not reach the target, and the reverse direction is not known to work. */
  | "cut"
  /** There is no recent probe result for this direction. */
  | "none"
  /** The probing member did not answer the request for its report, so nothing is known. */
  | "silent";

/** Two members, at least one of which probes the other. */
export interface Pair {
  readonly from: string;
  readonly to: string;
  readonly there: ReachState;
  readonly back: ReachState;
}

/** Returns whether `from` reaches `to`, according to the members' latest probe reports. */
export function reachState(map: ReachMap, from: string, to: string): ReachState {
  const told = map.get(from);
  if (told === undefined) return "none";
  if (!told.hasAnswered) return "silent";
  const reached = told.reached.get(to);
  if (reached === undefined) return "none";
  if (reached.isOk) return "ok";
  return map.get(to)?.reached.get(from)?.isOk === true ? "one-way" : "cut";
}

/** Lists the pairs of members in which at least one member probes the other. Each pair appears once. */
export function pairs(map: ReachMap): Pair[] {
  const found: Pair[] = [];
  for (const [from, told] of map) {
    for (const to of told.reached.keys()) {
      const isTwice = from > to && map.get(to)?.reached.has(from) === true;
      if (isTwice || from === to) continue;
      const [there, back] = [reachState(map, from, to), reachState(map, to, from)];
      found.push({ from, to, there, back });
    }
  }
  return found;
}

/** A connectivity problem. */
export type Trouble =
  /** `from` does not reach `to`, but `to` reaches `from`. */
  | { readonly type: "one-way"; readonly from: string; readonly to: string }
  /** None of the members in `from` can reach the member `to`, and the reverse direction is not known to work. */
  | { readonly type: "cut"; readonly from: readonly string[]; readonly to: string };

/**
 * Lists the connectivity problems. One-way links come first. Unreachable members follow, sorted by the number of
 * members that cannot reach them, highest first.
 */
export function troubles(found: readonly Pair[]): Trouble[] {
  const oneWay: Trouble[] = [];
  const cut = new Map<string, string[]>();
  const judge = (from: string, to: string, state: ReachState): void => {
    if (state === "one-way") oneWay.push({ type: "one-way", from, to });
    if (state === "cut") cut.set(to, [...(cut.get(to) ?? []), from]);
  };
  for (const { from, to, there, back } of found) {
    judge(from, to, there);
    judge(to, from, back);
  }
  const cuts = [...cut].sort((a, b) => b[1].length - a[1].length);
  return [...oneWay, ...cuts.map(([to, from]) => ({ type: "cut", from, to }) as const)];
}

/** Converts a member's probe report from the admin API's message to the dashboard's model. */
export function probeReportFrom(reach: Reach): ProbeReport {
  const reached = reach.reached.map(
    ({ address, ok, roundTrip }) =>
      [address, { isOk: ok, roundTripMs: lengthMs(roundTrip) }] as const,
  );
  return { hasAnswered: reach.answered, reached: new Map(reached) };
}

/**
 * Builds a probe report from this agent's own links. Every linked member counts as reached, because the list of links
 * does not show whether a member has stopped answering probes.
 */
export function probeReportFromLinks(links: readonly Link[]): ProbeReport {
  const reached = links.map(
    (link) => [link.address, { isOk: true, roundTripMs: lengthMs(link.roundTrip) }] as const,
  );
  return { hasAnswered: true, reached: new Map(reached) };
}
