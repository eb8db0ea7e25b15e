// Measures topic broadcasts: how soon messages arrive, how many copies are sent, and the effects of packet loss, a
// split or a crash.

import { cumulative, quantile } from "../support/statistics.js";
import { Audience, ONE_WAY_MS, restingCluster } from "./audience.js";
import type { Budget } from "./budget.js";
import type { Chart } from "./chart.js";
import type { Experiment, Goal, Row, RunNumbers, Unit } from "./experiment.js";

const PEERS = 1_000;
const FEWER_PEERS = 200;
const SPLIT_PEERS = 16;
/**
 * How many messages the scenarios with a low message rate publish, and the pause between two messages. The first of
 * these messages is also the first that the cluster has ever carried.
 */
const MESSAGES = 5;
const PAUSE_MS = 500;
const SMALL_BYTES = 100;
const PUBLISHERS = 20;
const PUBLISH_PERIOD_MS = 10;
const LOAD_MS = 1_000;
const SPLIT_MS = 600_000;
const BURST = 50;
const DELIVERED_WITHIN_MS = 30_000;
const IDLE_MS = 60_000;

type Figure = readonly [what: string, unit: Unit, ours: number | undefined, goal: Goal];

interface Measured {
  readonly audience: Audience;
  readonly figures: readonly Figure[];
}

interface Setting {
  readonly seed: number;
  readonly budget: Budget;
}

/**
 * The scenarios by name. The most expensive scenario comes last, so that it cannot use up the CPU budget of the other
 * scenarios.
 */
const SCENARIOS: Readonly<Record<string, (setting: Setting) => Promise<Measured>>> = {
  "1 KiB to 1,000 peers": (setting) => small(setting, 0, 10),
  "1 KiB to 1,000 peers, 25 % loss": (setting) => small(setting, 0.25, 20),
  "64 KiB to 1,000 peers": large,
  "200 peers, 2 % loss": lossy,
  "16 peers split for 10 minutes, 50 messages on each side": split,
  "200 peers, the publisher crashes in a burst": crash,
  "200 peers with an open, silent topic": idle,
  "20 of 1,000 peers publish 100 messages a second each": load,
};

export const topics: Experiment = {
  name: "topics",
  summary:
    "Peers publish to all: how soon does a message arrive, in how many copies, and is any lost?",
  anchor:
    "serf spreads events at ticks of 200 ms; iroh-gossip's tests allow a redundancy of 0.2 and 15 hops; Corrosion delivers 99.9 % at 2 % loss",
  parameters: {
    "one-way delay, ms": ONE_WAY_MS,
    "single messages of one publisher, the cluster's first included": MESSAGES,
    "between two of them, ms": PAUSE_MS,
    "bytes of a message under load": SMALL_BYTES,
    "load, from a cluster without messages on, ms": LOAD_MS,
  },
  budgetSeconds: 180,
  async run({ seed, budget, onProgress }) {
    const rows: Row[] = [];
    const runs: RunNumbers[] = [];
    const series: Chart["series"][number][] = [];
    for (const [name, scenario] of Object.entries(SCENARIOS)) {
      const { audience, figures } = await scenario({ seed, budget });
      const { cluster, latenciesMs } = audience;
      const isFinished = !budget.isSpent;
      const note = isFinished ? `${latenciesMs.length} deliveries` : "not finished";
      for (const [what, unit, ours, goal] of figures) {
        rows.push({
          what: `${name}: ${what}`,
          unit,
          goal,
          ours: isFinished ? ours : undefined,
          note,
        });
      }
      if (cluster.sim.peers.length === PEERS)
        series.push({ name, points: cumulative(latenciesMs) });
      runs.push(cluster.numbers(name, isFinished, {}));
      onProgress(runs.length, Object.keys(SCENARIOS).length);
    }
    const title = "The share of the deliveries that have been made";
    const axes = { x: { label: "milliseconds since the publication" }, y: { label: "share" } };
    return { rows, runs, charts: [{ title, ...axes, series }] };
  },
};

async function small(setting: Setting, lossRate: number, goalMs: number): Promise<Measured> {
  const audience = new Audience({ ...setting, peers: PEERS, lossRate });
  await publishSingly(audience, 1_024);
  return { audience, figures: [p99Of(audience, goalMs), deliveredOf(audience)] };
}

async function large(setting: Setting): Promise<Measured> {
  const audience = new Audience({ ...setting, peers: PEERS });
  await publishSingly(audience, 65_536);
  const figures: Figure[] = [
    ["relative message redundancy", "count", audience.copies - 1, { atMost: 0.1 }],
    ["last delivery hop", "count", audience.lastHop, { atMost: 8 }],
    p99Of(audience, 60),
    deliveredOf(audience),
  ];
  return { audience, figures };
}

async function load(setting: Setting): Promise<Measured> {
  const audience = new Audience({ ...setting, peers: PEERS });
  await publishSteadily(audience, PUBLISHERS);
  const figures: Figure[] = [
    ["copies a peer a message", "count", audience.copies, { atMost: 1.5 }],
    p99Of(audience, 50),
    deliveredOf(audience),
    ["false failures", "count", audience.cluster.falsePositives, { atMost: 0 }],
  ];
  return { audience, figures };
}

async function lossy(setting: Setting): Promise<Measured> {
  const audience = new Audience({ ...setting, peers: FEWER_PEERS, lossRate: 0.02 });
  await publishSteadily(audience, 1);
  return { audience, figures: [deliveredOf(audience), faultsOf(audience)] };
}

async function split(setting: Setting): Promise<Measured> {
  const audience = new Audience({ ...setting, peers: SPLIT_PEERS });
  const { sim } = audience.cluster;
  const half = SPLIT_PEERS / 2;
  sim.partition(sim.peers.slice(0, half), sim.peers.slice(half));
  for (let count = 0; count < BURST; count += 1) {
    for (const index of [1, half])
      audience.publish(sim.peer(index), SMALL_BYTES, { forMs: 2 * SPLIT_MS });
    await audience.pass(SPLIT_MS / BURST);
  }
  sim.heal();
  const healedAtMs = sim.nowMs;
  await audience.deliver(DELIVERED_WITHIN_MS);
  const took: Figure = [
    "all have all, after the healing",
    "ms",
    sim.nowMs - healedAtMs,
    { atMost: 2_000 },
  ];
  return { audience, figures: [took, deliveredOf(audience), faultsOf(audience)] };
}

async function crash(setting: Setting): Promise<Measured> {
  const audience = new Audience({ ...setting, peers: FEWER_PEERS });
  const { sim } = audience.cluster;
  for (let count = 0; count < BURST; count += 1) audience.publish(sim.peer(1), 16_384);
  await audience.pass(DELIVERED_WITHIN_MS, () => audience.latest.size > FEWER_PEERS / 4);
  sim.crash(sim.peer(1));
  await audience.pass(DELIVERED_WITHIN_MS);
  const ends = new Set(sim.running.map((peer) => audience.latest.get(peer)));
  const figures: Figure[] = [
    ["different prefixes that the survivors end with", "count", ends.size, { atMost: 1 }],
    ["messages that gaps told of", "count", audience.missed, { atMost: 0 }],
    faultsOf(audience),
  ];
  return { audience, figures };
}

async function idle(setting: Setting): Promise<Measured> {
  const options = { ...setting, peers: FEWER_PEERS };
  const [audience, bare] = [new Audience(options), restingCluster(options)];
  bare.startCounting();
  bare.pass(IDLE_MS, setting.budget);
  await audience.pass(IDLE_MS);
  const ours = audience.cluster.numbers("", true, {}).perPeer;
  const without = bare.numbers("", true, {}).perPeer;
  const figures: Figure[] = [
    ["bytes, against a cluster without", "share", ours.bytes / without.bytes, { atMost: 1.02 }],
    ["CPU, against a cluster without", "share", ours.cpuMs / without.cpuMs, { atMost: 1.02 }],
  ];
  return { audience, figures };
}

async function publishSingly(audience: Audience, bytes: number): Promise<void> {
  for (let count = 0; count < MESSAGES; count += 1) {
    audience.publish(audience.cluster.sim.peer(1), bytes);
    await audience.pass(PAUSE_MS);
  }
  await audience.deliver(DELIVERED_WITHIN_MS);
}

async function publishSteadily(audience: Audience, publishers: number): Promise<void> {
  const { cluster } = audience;
  for (const [index, peer] of cluster.draw(publishers, "publishers").entries()) {
    const firstMs = (PUBLISH_PERIOD_MS * index) / publishers;
    for (let ms = firstMs; ms < LOAD_MS; ms += PUBLISH_PERIOD_MS) {
      cluster.sim.after(ms, () => audience.publish(peer, SMALL_BYTES));
    }
  }
  await audience.pass(LOAD_MS);
  await audience.deliver(DELIVERED_WITHIN_MS);
}

function p99Of({ latenciesMs }: Audience, atMost: number): Figure {
  return ["99 % of the deliveries within", "ms", quantile(latenciesMs, 0.99), { atMost }];
}

function deliveredOf({ delivered }: Audience): Figure {
  return ["delivered", "share", delivered, { atLeast: 1 }];
}

function faultsOf({ faults }: Audience): Figure {
  return ["twice, out of order, or lost without a gap", "count", faults, { atMost: 0 }];
}
