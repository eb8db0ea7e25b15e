// What is run, and in which order: contenders in turns, so that what else the machine does hits all
// alike.

import type { Contender } from "./contenders.js";
import { AGENTS, GOAL_PEERS } from "./goals.js";
import type { Extent } from "./work.js";

const PEERS = [10, 50, 100, 200] as const;
/** These two are run at every size. */
const MAIN = ["gossip", "memberlist"];
/** Sizes for one figure each. The one that crashes comes on top: it is a cluster of two. */
const SINGLE_FIGURES = [
  { peers: 1, only: "crash" },
  { peers: 500, only: "nothing" },
] as const;

/** One contender at one size. */
export interface Session extends Extent {
  readonly contender: Contender;
}

/** What was asked for. */
export interface Wanted {
  readonly runs: number;
  /** How often some members are paused, at the size of the goals. */
  readonly stops: number;
  /** Undefined for the sizes that each contender has by default. */
  readonly peers: readonly number[] | undefined;
}

/**
 * All sessions, in order. By default the first run has all, and those after it what the goals are
 * about; with sizes given, all runs have all.
 */
export function plan(contenders: readonly Contender[], wanted: Wanted): Session[] {
  const { runs, peers } = wanted;
  const agents = contenders.filter(({ isAgent }) => isAgent === true);
  const hosted = contenders.filter(({ isAgent }) => isAgent !== true);
  const main = hosted.filter(({ name }) => MAIN.includes(name));
  const each = (those: readonly Contender[], extent: Extent) =>
    those.map((contender) => ({ contender, ...extent }));
  return Array.from({ length: runs }, (_, run) => {
    const isWhole = run === 0 || peers !== undefined;
    const [stops, only] = isWhole ? [wanted.stops] : [0, "rest" as const];
    return [
      ...(peers ?? PEERS).flatMap((size) =>
        size === GOAL_PEERS
          ? each(isWhole ? hosted : main, { peers: size, stops })
          : each(peers ? hosted : main, { peers: size, stops: 0, only }),
      ),
      ...(peers ? [] : SINGLE_FIGURES).flatMap((extent) => each(main, { ...extent, stops: 0 })),
      ...each(agents, { peers: AGENTS, stops, only }),
    ];
  }).flat();
}
