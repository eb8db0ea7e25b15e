// One peer changes its info. Measures the time until all peers have the change, at several cluster sizes and loss
// rates.

import { cumulative, median, quantile } from "../support/statistics.js";
import type { Budget } from "./budget.js";
import { Cluster, type Waited } from "./cluster.js";
import type { Experiment, Row, RunNumbers } from "./experiment.js";
import { inPercent, runCases, unfinished } from "./ladder.js";
import { Spread } from "./spread.js";

const SIZES = [128, 1_000, 5_000] as const;
/** Each cluster size's share of the CPU budget, according to its cost to simulate. */
const WEIGHTS = { 128: 1, 1000: 2, 5000: 6 } as const;
const LOSS_RATES = [0, 0.05, 0.25] as const;
const ONE_WAY_MS = 0.5;
const WARM_UP_MS = 15_000;
const UPDATES = 5;
/** How long to keep running after all peers have the update, so that rumors still in flight are counted. */
const TAIL_MS = 2_000;
const VIRTUAL_MS = 60_000;

interface Case {
  readonly size: (typeof SIZES)[number];
  readonly lossRate: number;
}

interface Result extends Case {
  /** The time that each peer took to receive each update. Only updates that reached all peers are included. */
  readonly timesMs: readonly number[];
  readonly updates: number;
  /** A description of how far an update spread, if it did not reach all peers in time. */
  readonly came: string | undefined;
  /**
   * How long the experiment waited for an update that did not reach all peers in time. Undefined if every update did.
   */
  readonly cameMs: number | undefined;
  readonly numbers: RunNumbers;
  /**
   * The mean number of rumors that a peer received per update. Undefined if the CPU budget ran out while rumors were
   * still in flight.
   */
  readonly copies: number | undefined;
}

const CASES: readonly Case[] = SIZES.flatMap((size) =>
  LOSS_RATES.map((lossRate) => ({ size, lossRate })),
);

export const update: Experiment = {
  name: "update",
  summary: "One peer changes its info; how long until all have it?",
  anchor: "Serf's closed form: 2.5 s to 99.99 % of 5,000 members",
  parameters: {
    peers: SIZES,
    "loss rates": LOSS_RATES,
    "one-way delay, ms": ONE_WAY_MS,
    "updates, one after the other": UPDATES,
    "virtual time": "15 s to settle, then at most 60 s an update",
  },
  budgetSeconds: 200,
  run({ seed, budget, onProgress }) {
    const results = runCases(
      CASES,
      budget,
      onProgress,
      (item, share) => runUpdates(item, seed, share),
      ({ size }) => WEIGHTS[size],
    );
    return {
      rows: results.flatMap(rowsOf),
      runs: results.map(({ numbers }) => numbers),
      charts: [
        {
          title:
            "One update: the share of the other peers that have it (mean of those that reached all)",
          x: { label: "milliseconds since the update" },
          y: { label: "share" },
          series: results.flatMap(({ size, lossRate, timesMs }) =>
            timesMs.length === 0
              ? []
              : [
                  {
                    name: `${size} peers, ${inPercent(lossRate)} loss`,
                    points: cumulative(timesMs),
                  },
                ],
          ),
        },
      ],
    };
  },
};

function runUpdates({ size, lossRate }: Case, seed: number, budget: Budget): Result {
  const cluster = new Cluster({
    seed,
    peers: size,
    start: "converged",
    network: { latency: { oneWayMs: ONE_WAY_MS, jitterMs: 0 }, lossRate },
  });
  let came: string | undefined;
  let cameMs: number | undefined;
  const warmedUp = cluster.wait(() => false, { withinMs: WARM_UP_MS, budget });
  if (warmedUp.cut === "CPU time") came = unfinished(warmedUp, "no update made yet");
  cluster.startCounting();
  const rumorsBefore = rumorsReceived(cluster);
  const timesMs: number[] = [];
  let updates = 0;
  for (const owner of cluster.draw(UPDATES, "owners")) {
    if (came !== undefined) break;
    const spread = new Spread(cluster, owner, `update ${updates}`);
    const waited: Waited = cluster.wait(() => spread.isDone, { withinMs: VIRTUAL_MS, budget });
    if (!waited.isReached) {
      came = unfinished(waited, `${inPercent(spread.share)} of the peers reached`);
      cameMs = waited.tookMs;
      break;
    }
    updates += 1;
    timesMs.push(...spread.timesMs);
  }
  const label = `${size} peers, ${inPercent(lossRate)} loss`;
  const converge = { converge: timesMs.length === 0 ? undefined : Math.max(...timesMs) };
  const numbers = cluster.numbers(label, updates > 0, converge);
  // Wait for the rumors that are still in flight.
  const isOver = cluster.pass(TAIL_MS, budget);
  const copies = isOver ? (rumorsReceived(cluster) - rumorsBefore) / (updates * size) : undefined;
  return { size, lossRate, timesMs, updates, came, cameMs, numbers, copies };
}

function rumorsReceived({ sim }: Cluster): number {
  return sim.peers.reduce((sum, { peer }) => sum + peer.stats().rumorsReceived, 0);
}

function rowsOf({
  size,
  lossRate,
  timesMs,
  updates,
  came,
  cameMs,
  numbers,
  copies,
}: Result): Row[] {
  const isFinished = updates > 0;
  const isLargest = size === 5_000;
  const where = `${size.toLocaleString("en-US")} peers, ${100 * lossRate} % loss`;
  const done = `${updates} updates of ${UPDATES}${came === undefined ? "" : `; the next ${came}`}`;
  const note = isFinished ? done : (came ?? "");
  const goalMs = lossRate === 0 ? 40 : 100;
  const rows: Row[] = [
    {
      what: `${where}: an update reaches 99.9 % of the peers`,
      unit: "ms",
      anchor: isLargest ? 2_500 : undefined,
      goal: isLargest && lossRate !== 0.05 ? { atMost: goalMs } : undefined,
      ours: isFinished ? quantile(timesMs, 0.999) : undefined,
      atLeast: cameMs,
      note: isFinished ? `${note}; median ${Math.round(median(timesMs) ?? 0)} ms` : note,
    },
  ];
  if (!isFinished) return rows;
  rows.push({
    what: `${where}: messages sent a peer for one update and what went on beside it`,
    unit: "count",
    ours: numbers.perPeer.messages / updates,
    note,
  });
  if (copies === undefined) return rows;
  rows.push({
    what: `${where}: copies of one update that a peer got`,
    unit: "count",
    goal: isLargest ? { atMost: 10 } : undefined,
    ours: copies,
    note,
  });
  return rows;
}
