// The time from the last pause of a crowded machine until all lists are whole, and stay so.

import type { SimPeer, Simulator } from "gossip/simulator";
import { openStores, pauseFor, type Scenario, settled } from "./cluster.js";

interface Overload {
  readonly peers: number;
  /** The number of members on the machine. The others each have their own. */
  readonly crowded: number;
  /** The percentage of its CPU that they use at rest. */
  readonly load: number;
  /** Five seconds lie between two pauses. */
  readonly pausesS: readonly number[];
  readonly hasStore?: boolean;
}

const WITHIN_S = 90;
/** Twice the longest timeout in a congestion, whose end could begin the next one. */
const STEADY_S = 60;
/** One round of the watchers' turns. */
const REST_MS = 15_200;

const OVERLOADS: readonly Overload[] = [
  { peers: 10, crowded: 5, load: 25, pausesS: [10] },
  { peers: 16, crowded: 8, load: 10, pausesS: [5], hasStore: true },
  { peers: 20, crowded: 5, load: 25, pausesS: [3] },
  { peers: 20, crowded: 18, load: 25, pausesS: [20] },
  { peers: 30, crowded: 15, load: 25, pausesS: [1, 1, 1] },
  { peers: 30, crowded: 15, load: 25, pausesS: [2] },
  { peers: 30, crowded: 15, load: 25, pausesS: [60] },
  { peers: 30, crowded: 30, load: 25, pausesS: [10] },
  { peers: 40, crowded: 5, load: 25, pausesS: [60] },
  { peers: 40, crowded: 10, load: 10, pausesS: [30] },
  { peers: 40, crowded: 13, load: 25, pausesS: [1] },
  { peers: 40, crowded: 30, load: 25, pausesS: [8, 8, 8] },
  { peers: 60, crowded: 30, load: 10, pausesS: [3] },
  { peers: 60, crowded: 30, load: 25, pausesS: [12] },
  { peers: 100, crowded: 10, load: 25, pausesS: [5] },
  { peers: 100, crowded: 50, load: 25, pausesS: [5] },
  { peers: 100, crowded: 80, load: 25, pausesS: [8] },
];

export const HEALING: Readonly<Record<string, Scenario>> = Object.fromEntries(
  OVERLOADS.map((overload) => [titleOf(overload), healing(overload)]),
);

function titleOf({ peers, crowded, load, pausesS, hasStore }: Overload): string {
  const store = hasStore ? ", with a store" : "";
  return `${crowded} of ${peers} at ${load} % pause for ${pausesS.join(" + ")} s${store}`;
}

function healing({ peers, crowded, load, pausesS, hasStore }: Overload): Scenario {
  return async (Release, seed) => {
    const cpuOf = (index: number): number => (index < crowded ? 0 : index);
    const sim = settled(Release, { seed, peers, cpuOf });
    const members = sim.peers.slice(0, crowded);
    if (hasStore) await openStores(sim);
    slowTo(sim, members, load / 100);
    for (const pauseS of pausesS) {
      sim.runFor(5_000);
      pauseFor(sim, members, pauseS * 1_000);
    }
    return wholeAfterS(sim);
  };
}

function slowTo(sim: Simulator, members: readonly SimPeer[], share: number): void {
  const usedMs = (): number => members.reduce((sum, { counters }) => sum + counters.cpuMs, 0);
  const beforeMs = usedMs();
  sim.runFor(REST_MS);
  const factor = (share * REST_MS) / (usedMs() - beforeMs);
  for (const member of members) sim.slow(member, factor);
}

function wholeAfterS(sim: Simulator): number {
  let wholeAtS = 0;
  for (let second = 0; second < wholeAtS + STEADY_S; second += 1) {
    if (sim.peers.some(({ listSize }) => listSize < sim.peers.length)) wholeAtS = second + 1;
    if (wholeAtS > WITHIN_S) return Number.POSITIVE_INFINITY;
    sim.runFor(1_000);
  }
  return wholeAtS;
}
