// An experiment on cold starts: peers start in random order, each with a few of the other peers as seeds, and the
// network may be split while they start. The peers must end up as one cluster, regardless of which of them meet first.

import { type Random, randomIndex } from "../../src/base/core/random.js";
import { forkRandom } from "../../src/simulator/world/random.js";
import { quantile } from "../support/statistics.js";
import type { Budget } from "./budget.js";
import { Cluster } from "./cluster.js";
import type { Experiment, Row, Scale } from "./experiment.js";
import { inSeconds } from "./ladder.js";

const RUNS: Readonly<Record<Scale, number>> = { part: 100, tenth: 1_000, full: 10_000 };
const [FEWEST_PEERS, MOST_PEERS] = [3, 200];
const STARTED_WITHIN_MS = 30_000;
const ONE_WITHIN_MS = 10_000;
const MOST_SEEDS = 3;
const SPLIT_SHARE = 0.5;

export const coldStart: Experiment = {
  name: "cold-start",
  summary: "Peers start in any order, with any of the others as seeds: are they one cluster?",
  anchor: "none published",
  parameters: {
    "peers; of twice as many a quarter as many runs": [FEWEST_PEERS, MOST_PEERS],
    "started within, ms": STARTED_WITHIN_MS,
    "seeds of each, at most": MOST_SEEDS,
    "share of runs in which the network is split until the last start": SPLIT_SHARE,
  },
  budgetSeconds: 10,
  run({ seed, scale, budget, onProgress }) {
    const starts: ColdStart[] = [];
    while (starts.length < RUNS[scale] && !budget.isSpent) {
      const start = startCold(seed * 100_003 + starts.length, budget);
      if (start === undefined) break;
      starts.push(start);
      onProgress(starts.length, RUNS[scale]);
    }
    const times = starts.flatMap(({ oneAfterMs }) => oneAfterMs ?? []);
    const longestMs = quantile(times, 1);
    const longest = longestMs === undefined ? "" : `; the longest took ${inSeconds(longestMs)}`;
    const rowOf = (what: string, count: number): Row => ({
      what,
      unit: "count",
      goal: { atMost: 0 },
      ours: starts.length === 0 ? undefined : count,
      note: `of ${starts.length} runs${longest}`,
    });
    const falselyWarned = starts.reduce((sum, start) => sum + start.falselyWarned, 0);
    return {
      rows: [
        rowOf(
          `cold starts that were no one cluster ${inSeconds(ONE_WITHIN_MS)} after the last start`,
          starts.length - times.length,
        ),
        rowOf("peers that were told of another cluster, though there is but one", falselyWarned),
      ],
      runs: [],
      charts: [],
    };
  },
};

/** The outcome of one cold start. */
interface ColdStart {
  /**
   * The time from the start of the last peer until every peer listed every other. Undefined if that took longer than
   * `ONE_WITHIN_MS`.
   */
  readonly oneAfterMs: number | undefined;
  /**
   * The number of `peer-warned` events. Each counts as a false alarm about another cluster, because the experiment has
   * only one cluster.
   */
  readonly falselyWarned: number;
}

/** Simulates one cold start of a cluster. Returns undefined if the CPU budget ran out. */
function startCold(seed: number, budget: Budget): ColdStart | undefined {
  const random = forkRandom(seed, "cold-start");
  const peers = drawSize(random);
  const seeds = drawSeeds(peers, random);
  const cluster = new Cluster({
    seed,
    peers,
    start: "stopped",
    seedsOf: (index) => seeds[index] ?? [],
  });
  const { sim } = cluster;
  let falselyWarned = 0;
  sim.observe({
    onMemberEvent: (_, event) => {
      if (event.type === "peer-warned") falselyWarned += 1;
    },
  });
  const startsMs = sim.peers.map(() => random() * STARTED_WITHIN_MS);
  const lastMs = Math.max(...startsMs);
  for (const [index, peer] of sim.peers.entries()) {
    sim.after(startsMs[index] ?? 0, () => sim.restart(peer));
  }
  if (random() < SPLIT_SHARE) {
    const side = sim.peers.filter(() => random() < 0.5);
    const others = sim.peers.filter((peer) => !side.includes(peer));
    sim.after(random() * lastMs, () => sim.partition(side, others));
    sim.after(lastMs, () => sim.heal());
  }
  if (!cluster.pass(lastMs, budget)) return undefined;
  const isOne = (): boolean => sim.peers.every(({ listSize }) => listSize === peers) && sim.agrees;
  const waited = cluster.wait(isOne, { withinMs: ONE_WITHIN_MS, budget, pollMs: 50 });
  if (waited.cut === "CPU time") return undefined;
  return { oneAfterMs: waited.isReached ? waited.tookMs : undefined, falselyWarned };
}

/**
 * Draws a random cluster size from a power law. The probability of a size of at least 2n is about a quarter of the
 * probability of a size of at least n.
 */
function drawSize(random: Random): number {
  const leastShare = (FEWEST_PEERS / (MOST_PEERS + 1)) ** 2;
  const share = 1 - random() * (1 - leastShare);
  return Math.floor(FEWEST_PEERS / Math.sqrt(share));
}

/** Gives every peer but one some other peers as seeds, so that the seed graph is connected. */
function drawSeeds(peers: number, random: Random): readonly (readonly number[])[] {
  const order = Array.from({ length: peers }, (_, index) => ({ index, place: random() }))
    .sort((a, b) => a.place - b.place)
    .map(({ index }) => index);
  const seeds: number[][] = order.map(() => []);
  for (const [place, index] of order.entries()) {
    if (place === 0) continue;
    const count = 1 + randomIndex(MOST_SEEDS, random);
    const drawn = Array.from({ length: count }, () => order[randomIndex(place, random)] ?? 0);
    seeds[index] = [...new Set(drawn)];
  }
  return seeds;
}
