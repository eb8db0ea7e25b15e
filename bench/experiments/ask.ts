// Measures how long all members take to answer a `peer.ask` call: without faults, with packet loss, and when a member
// crashes just as the request is sent.

import type { SimPeer } from "../../src/simulator/world/sim-peer.js";
import { cumulative, median } from "../support/statistics.js";
import type { Budget } from "./budget.js";
import { Cluster } from "./cluster.js";
import type { Experiment, Row, RunNumbers } from "./experiment.js";
import { inPercent } from "./ladder.js";

const PEERS = 1_000;
const VALUE_BYTES = 100;
const LOSS_RATES = [0, 0.05] as const;
const ONE_WAY_MS = 0.5;
const WARM_UP_MS = 5_000;
const QUESTIONS = 5;
const CRASHES = 3;
/** How long to let members and links settle after a crash. */
const PAUSE_MS = 5_000;
/** The resolution of the measured times. */
const STEP_MS = 1;
const QUESTION = "size";

/** The outcome of one `peer.ask` call, which sends a request to all members. */
interface Outcome {
  /** The time until the last member had answered or failed. */
  readonly tookMs: number;
  /** For each member that answered, the time until its answer arrived. */
  readonly answeredMs: readonly number[];
  readonly failed: readonly string[];
}

interface Result {
  readonly lossRate: number;
  readonly calm: readonly Outcome[];
  /**
   * The outcomes of the `peer.ask` calls during which a member crashed. `isNamed` is true if the call reported the
   * crashed member, and no other, as failed.
   */
  readonly crashed: readonly (Outcome & { readonly isNamed: boolean })[];
  readonly numbers: RunNumbers;
}

export const ask: Experiment = {
  name: "ask",
  summary: "One peer asks all members; how long until each has answered?",
  anchor: "serf: a query waits out 12.8 s at 1,000 members, though all have answered",
  parameters: {
    peers: PEERS,
    "loss rates": LOSS_RATES,
    "one-way delay, ms": ONE_WAY_MS,
    "bytes of the question, and of each answer": VALUE_BYTES,
    "questions, one after the other": QUESTIONS,
    "questions at whose moment a member crashes, without loss": CRASHES,
  },
  budgetSeconds: 120,
  async run({ seed, budget, onProgress }) {
    const results: Result[] = [];
    for (const lossRate of LOSS_RATES) {
      results.push(await askAll(lossRate, seed, budget));
      onProgress(results.length, LOSS_RATES.length);
    }
    return {
      rows: results.flatMap(rowsOf),
      runs: results.map(({ numbers }) => numbers),
      charts: [
        {
          title: "One question: the share of the members that have answered",
          x: { label: "milliseconds since the question" },
          y: { label: "share" },
          series: results.map(({ lossRate, calm }) => ({
            name: `${inPercent(lossRate)} loss`,
            points: cumulative(calm.flatMap(({ answeredMs }) => answeredMs)),
          })),
        },
      ],
    };
  },
};

async function askAll(lossRate: number, seed: number, budget: Budget): Promise<Result> {
  const cluster = new Cluster({
    seed,
    peers: PEERS,
    start: "converged",
    network: { latency: { oneWayMs: ONE_WAY_MS, jitterMs: 0 }, lossRate },
  });
  const { sim } = cluster;
  for (const { peer } of sim.peers) peer.handle(QUESTION, {}, () => new Uint8Array(VALUE_BYTES));
  cluster.pass(WARM_UP_MS, budget);
  cluster.startCounting();
  const calm: Outcome[] = [];
  const crashed: Result["crashed"][number][] = [];
  const [asker, ...victims] = cluster.draw(1 + (lossRate === 0 ? CRASHES : 0), "members");
  while (calm.length < QUESTIONS) {
    const outcome = asker && (await askOnce(cluster, asker, budget));
    if (outcome === undefined) break;
    calm.push(outcome);
  }
  const numbers = cluster.numbers(`${inPercent(lossRate)} loss`, calm.length === QUESTIONS, {
    ask: median(calm.map(({ tookMs }) => tookMs)),
  });
  for (const victim of victims) {
    sim.crash(victim);
    const outcome = asker && (await askOnce(cluster, asker, budget));
    if (outcome === undefined) break;
    const { failed } = outcome;
    crashed.push({ ...outcome, isNamed: failed.length === 1 && failed[0] === victim.address });
    cluster.pass(PAUSE_MS, budget);
  }
  return { lossRate, calm, crashed, numbers };
}

/**
 * Sends one request to all members with `peer.ask`, and measures the replies. Returns undefined if the CPU budget runs
 * out.
 */
async function askOnce(
  { sim }: Cluster,
  asker: SimPeer,
  budget: Budget,
): Promise<Outcome | undefined> {
  const startMs = sim.nowMs;
  const failed: string[] = [];
  const answeredMs: number[] = [];
  let tookMs: number | undefined;
  const read = async (): Promise<void> => {
    for await (const reply of asker.peer.ask(QUESTION, new Uint8Array(VALUE_BYTES))) {
      if (reply.type === "answered") answeredMs.push(sim.nowMs - startMs);
      else failed.push(reply.from);
    }
    tookMs = sim.nowMs - startMs;
  };
  void read();
  while (tookMs === undefined) {
    if (budget.isSpent) return undefined;
    await sim.runForAsync(STEP_MS);
  }
  return { tookMs, answeredMs, failed };
}

function rowsOf({ lossRate, calm, crashed, numbers }: Result): Row[] {
  const where = `${PEERS.toLocaleString("en-US")} peers, ${inPercent(lossRate)} loss`;
  const calmMs = median(calm.map(({ tookMs }) => tookMs));
  const crashedMs = median(crashed.map(({ tookMs }) => tookMs));
  const isWithoutLoss = lossRate === 0;
  const note = `${calm.length} of ${QUESTIONS} runs`;
  const crashNote = `${crashed.length} of ${CRASHES} runs`;
  const answered = calm.reduce((sum, outcome) => sum + outcome.answeredMs.length, 0);
  const rows: Row[] = [
    {
      what: `${where}: all are asked, and have answered`,
      unit: "ms",
      anchor: isWithoutLoss ? 12_800 : undefined,
      goal: isWithoutLoss ? { atMost: 50 } : undefined,
      ours: calmMs,
      note: `median of ${note}`,
    },
    {
      what: `${where}: the share that answered`,
      unit: "share",
      goal: { atLeast: 1 },
      ours: calm.length === 0 ? undefined : answered / (PEERS * calm.length),
      note: `of ${note}`,
    },
    {
      what: `${where}: messages sent a peer for one question and what went on beside it`,
      unit: "count",
      ours: calm.length === 0 ? undefined : numbers.perPeer.messages / calm.length,
      note: `of ${note}`,
    },
  ];
  if (!isWithoutLoss) return rows;
  return [
    ...rows,
    {
      what: `${where}: how much longer it takes where a member crashes as it is asked`,
      unit: "ms",
      goal: { atMost: 150 },
      ours: calmMs === undefined || crashedMs === undefined ? undefined : crashedMs - calmMs,
      note: `median of ${crashNote}`,
    },
    {
      what: `${where}: the crashed member, and nobody else, is told of as failed`,
      unit: "share",
      goal: { atLeast: 1 },
      ours:
        crashed.length === 0
          ? undefined
          : crashed.filter(({ isNamed }) => isNamed).length / crashed.length,
      note: `of ${crashNote}`,
    },
  ];
}
