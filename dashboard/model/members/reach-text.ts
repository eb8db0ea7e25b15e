// Describes in words whether one member reaches another.

import { milliseconds } from "../common/format.js";
import type { MemberView } from "./member-view.js";
import { type ReachMap, type ReachState, reachState } from "./reach.js";

/** For each reachability state, the phrase that describes it. The phrase follows the name of the probing member. */
export const REACH_WORDS: Readonly<Record<ReachState, string>> = {
  ok: "reaches it",
  "one-way": "does not reach it, though it is reached",
  cut: "does not reach it",
  none: "has not probed it lately",
  silent: "did not answer when asked",
};

/** The latest round trip from `from` to `to`; empty if `to` is not reached. */
export function reachTime(map: ReachMap, from: string, to: string): string {
  const roundTripMs = map.get(from)?.reached.get(to)?.roundTripMs;
  const isReached = reachState(map, from, to) === "ok" && roundTripMs !== undefined;
  return isReached ? milliseconds(roundTripMs) : "";
}

/** Returns the tooltip for one cell of the reachability matrix, which says whether `from` reaches `to`. */
export function reachText(map: ReachMap, from: MemberView, to: MemberView): string {
  if (from.address === to.address) return `${from.title} itself`;
  const words = REACH_WORDS[reachState(map, from.address, to.address)];
  const time = reachTime(map, from.address, to.address);
  return `${from.title} → ${to.title}: ${words}${time === "" ? "" : `, ${time}`}`;
}
