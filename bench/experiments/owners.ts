// Measures key ownership during membership changes: for how long, and for how many keys, members disagree about the
// owner.

import { keyHashOf, OwnerSet } from "../../src/routing/core/owner-set.js";
import type { SimPeer } from "../../src/simulator/world/sim-peer.js";
import type { Budget } from "./budget.js";
import { Cluster } from "./cluster.js";
import type { Experiment, Row } from "./experiment.js";

const PEERS = 100;
const SIZES = [PEERS, 1_000];
const NEWCOMER = 10;
const JOINING = 25;
const KEYS = Array.from({ length: 2_048 }, (_, index) => `key-${index}`);
const ONE_WAY_MS = 0.5;
const WARM_UP_MS = 10_000;
const WATCHED_MS = 2_500;
/** The resolution of the measured times. */
const STEP_MS = 1;

/** How much, and for how long, members disagreed about the owners of keys after one membership change. */
interface Disagreement {
  /** The largest share of keys for which two members named different owners. */
  readonly share: number;
  /** The highest number of different owners that were named for one key. */
  readonly owners: number;
  /** The longest continuous time during which members disagreed about any key. */
  readonly forMs: number;
}

/**
 * The address of each key's owner as one member sees it, in the order of `KEYS`. An entry is undefined if the member
 * knows no owner for that key.
 */
type Owners = readonly (string | undefined)[];

/**
 * One way of computing key owners at a peer. `epoch` identifies the set of members that the computation uses. Peers
 * with the same epoch get the same owners, so the owners are computed only once for each epoch.
 */
type View = (peer: SimPeer) => { readonly epoch: string; ownerOf(key: string): string | undefined };

const byPhase: View = ({ peer }) => ({
  epoch: peer.epoch,
  ownerOf: (key) => peer.owner(key)?.address,
});
const byList: View = ({ peer }) => {
  const set = new OwnerSet([...peer.members().keys()].map((address) => ({ address, weight: 1 })));
  return { epoch: set.epoch, ownerOf: (key) => set.ownerOf(keyHashOf(key)) };
};

/** The membership changes that are applied to a settled cluster, one after the other. */
const EVENTS: Readonly<Record<string, (cluster: Cluster) => void>> = {
  "one crashes": ({ sim }) => sim.crash(someOwner(sim)),
  "one leaves": ({ sim }) => sim.leave(someOwner(sim)),
  "one joins": ({ sim }) => sim.restart(sim.peer(NEWCOMER)),
  "one is cordoned": ({ sim }) => void someOwner(sim).peer.cordon(),
};

export const owners: Experiment = {
  name: "owners",
  summary:
    "While members come and go: of how many keys do they name different owners, and for how long?",
  anchor: "rendezvous hashing over the list alone, in the same run",
  parameters: {
    peers: PEERS,
    "of them, join at once": JOINING,
    "peers at single changes": SIZES,
    keys: KEYS.length,
    "one-way delay, ms": ONE_WAY_MS,
  },
  budgetSeconds: 60,
  run({ seed, budget, onProgress }) {
    const rows: Row[] = [];
    const total = SIZES.length + 1;
    const cluster = startedCluster(seed, budget);
    const joining = cluster.sim.peers.slice(PEERS - JOINING);
    const [phase, list] = watched(cluster, [byPhase, byList], budget, () => {
      for (const peer of joining) cluster.sim.restart(peer);
    });
    rows.push(...joinRows(phase, list));
    const runs = [cluster.numbers("join", !budget.isSpent, {})];
    onProgress(1, total);
    for (const peers of SIZES) {
      const calm = calmCluster(seed, peers, budget);
      for (const [what, happen] of Object.entries(EVENTS)) {
        const [seen] = watched(calm, [byPhase], budget, () => happen(calm));
        rows.push({
          what: `${peers.toLocaleString("en-US")} peers, ${what}: how long two members name different owners`,
          unit: "ms",
          goal: { atMost: 10 },
          ours: seen?.forMs,
          note: noteOf(seen),
        });
      }
      runs.push(calm.numbers(`${peers} peers`, !budget.isSpent, {}));
      onProgress(runs.length, total);
    }
    return Promise.resolve({ rows, runs, charts: [] });
  },
};

/**
 * Picks a member that owns at least one of the test keys and is not the seed. In a cluster of a thousand, some members
 * own no test key, and removing one of those would change no owner.
 */
function someOwner(sim: Cluster["sim"]): SimPeer {
  const owning = new Set(KEYS.map((key) => sim.peer(0).peer.owner(key)?.address));
  return sim.running.findLast(({ address }) => owning.has(address)) ?? sim.peer(1);
}

/** Creates a settled cluster in which every peer runs except the peer with the index `NEWCOMER`, which joins later. */
function calmCluster(seed: number, peers: number, budget: Budget): Cluster {
  const cluster = new Cluster({
    seed,
    peers,
    start: "converged",
    optionsOf: (index) => (index === NEWCOMER ? { ready: "auto" } : undefined),
    network: { latency: { oneWayMs: ONE_WAY_MS, jitterMs: 0 } },
  });
  cluster.sim.crash(cluster.sim.peer(NEWCOMER));
  cluster.pass(WARM_UP_MS, budget);
  return cluster;
}

/** Creates a settled cluster in which every peer runs except the last `JOINING`, which join later. */
function startedCluster(seed: number, budget: Budget): Cluster {
  const cluster = new Cluster({
    seed,
    peers: PEERS,
    start: "stopped",
    options: { ready: "auto" },
    network: { latency: { oneWayMs: ONE_WAY_MS, jitterMs: 0 } },
  });
  for (const peer of cluster.sim.peers.slice(0, PEERS - JOINING)) cluster.sim.restart(peer);
  cluster.pass(WARM_UP_MS, budget);
  return cluster;
}

/**
 * Applies a membership change (`happen`), and measures how members then disagree about the owners of keys. Returns one
 * result for each method of computing owners in `views`.
 */
function watched(
  { sim }: Cluster,
  views: readonly View[],
  budget: Budget,
  happen: () => void,
): (Disagreement | undefined)[] {
  // If the CPU budget is spent, no virtual time has passed since the previous membership change. The cluster has then
  // not settled, so do not measure.
  if (budget.isSpent) return [];
  const seen = views.map(() => ({ share: 0, owners: 0, forMs: 0, lastMs: 0 }));
  // Cache the key owners that each member computes until that member's next membership event, since they cannot change
  // before then.
  const named = views.map(() => new Map<SimPeer, Owners>());
  const byEpoch = new Map<string, Owners>();
  const ownersBy = ({ epoch, ownerOf }: ReturnType<View>): Owners => {
    const found = byEpoch.get(epoch) ?? KEYS.map(ownerOf);
    byEpoch.set(epoch, found);
    return found;
  };
  const forget = (peer: SimPeer): void => {
    for (const known of named) known.delete(peer);
  };
  const stop = sim.observe({ onMemberEvent: forget, onStart: forget });
  happen();
  const startMs = sim.nowMs;
  while (sim.nowMs < startMs + WATCHED_MS && !budget.isSpent) {
    sim.runFor(STEP_MS);
    const there = sim.running.filter((peer) => !peer.isLeaving);
    for (const [index, view] of views.entries()) {
      const [one, known] = [seen[index], named[index]];
      if (one === undefined || known === undefined) continue;
      for (const peer of there) if (!known.has(peer)) known.set(peer, ownersBy(view(peer)));
      const [share, most] = differing([...new Set(there.map((peer) => known.get(peer) ?? []))]);
      one.share = Math.max(one.share, share);
      one.owners = Math.max(one.owners, most);
      one.lastMs = share > 0 ? one.lastMs + STEP_MS : 0;
      one.forMs = Math.max(one.forMs, one.lastMs);
    }
  }
  stop();
  return budget.isSpent ? [] : seen;
}

/**
 * Compares the key owners that different members have computed. Returns the fraction of keys on which they disagree,
 * and the highest number of different owners named for one key.
 */
function differing(views: readonly Owners[]): [number, number] {
  let [several, most] = [0, 0];
  for (let key = 0; key < KEYS.length; key += 1) {
    const named = new Set(views.map((view) => view[key]));
    named.delete(undefined);
    most = Math.max(most, named.size);
    if (named.size > 1) several += 1;
  }
  return [several / KEYS.length, most];
}

function joinRows(phase: Disagreement | undefined, list: Disagreement | undefined): Row[] {
  const row = (
    what: string,
    unit: Row["unit"],
    figure: keyof Disagreement,
    atMost: number,
  ): Row => ({
    what: `${JOINING} of ${PEERS} peers join at once: ${what}`,
    unit,
    anchor: list?.[figure],
    goal: { atMost },
    ours: phase?.[figure],
    note: noteOf(phase),
  });
  return [
    row("keys with different owners at the peak", "share", "share", 0.02),
    row("the most owners of one key", "count", "owners", 2),
    row("the longest time with such keys", "ms", "forMs", 20),
  ];
}

function noteOf(seen: Disagreement | undefined): string {
  return seen === undefined ? "not finished" : `looked at each ${STEP_MS} ms`;
}
