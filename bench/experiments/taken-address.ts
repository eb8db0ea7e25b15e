// An experiment in which a stopped peer's address is reused by a peer of another cluster, as happens with containers.
// No peer has that address as a seed. The two clusters must stay separate. At least one peer of each must warn about
// the other cluster, and no process may repeat a warning.

import { randomIndex } from "../../src/base/core/random.js";
import { forkRandom } from "../../src/simulator/world/random.js";
import type { SimPeer } from "../../src/simulator/world/sim-peer.js";
import type { Budget } from "./budget.js";
import { Cluster } from "./cluster.js";
import type { Experiment, Row, Scale } from "./experiment.js";

const RUNS: Readonly<Record<Scale, number>> = { part: 20, tenth: 100, full: 1_000 };
const [FEWEST_PEERS, MOST_PEERS] = [3, 9];
const JOINED_MS = 5_000;
const TAKEN_WITHIN_MS = 20_000;
const MET_WITHIN_MS = 10_000;
const WATCHED_MS = 60_000;

export const takenAddress: Experiment = {
  name: "taken-address",
  summary:
    "A peer of another cluster is given the address of one that ended: do two clusters stay two?",
  anchor: "none published",
  parameters: {
    "peers of each cluster": [FEWEST_PEERS, MOST_PEERS],
    "taken within, ms": TAKEN_WITHIN_MS,
    "watched for, ms": WATCHED_MS,
    "of those runs in which all of one cluster are started again meanwhile": "half",
  },
  budgetSeconds: 10,
  run({ seed, scale, budget, onProgress }) {
    const runs: Taken[] = [];
    while (runs.length < RUNS[scale] && !budget.isSpent) {
      const taken = takeAddress(seed * 100_003 + runs.length, budget);
      if (taken === undefined) break;
      runs.push(taken);
      onProgress(runs.length, RUNS[scale]);
    }
    const rowOf = (what: string, isSo: (taken: Taken) => boolean): Row => ({
      what,
      unit: "count",
      goal: { atMost: 0 },
      ours: runs.length === 0 ? undefined : runs.filter(isSo).length,
      note: `of ${runs.length} runs`,
    });
    return {
      rows: [
        rowOf("two clusters that became one", ({ isMerged }) => isMerged),
        rowOf("nobody, or one side alone, told of it", ({ isTold }) => !isTold),
        rowOf("one told of it more than once", ({ isRepeated }) => isRepeated),
      ],
      runs: [],
      charts: [],
    };
  },
};

/** The outcome of one simulation in which another cluster's peer reuses an address. */
interface Taken {
  readonly isMerged: boolean;
  /** Whether at least one peer in each of the two clusters warned that it had met another cluster. */
  readonly isTold: boolean;
  /** Whether any process gave the same warning more than once. */
  readonly isRepeated: boolean;
}

/** Runs one scenario of address reuse. Returns undefined if the CPU budget runs out. */
function takeAddress(seed: number, budget: Budget): Taken | undefined {
  const random = forkRandom(seed, "taken-address");
  const drawSize = () => FEWEST_PEERS + randomIndex(MOST_PEERS - FEWEST_PEERS + 1, random);
  const [ours, theirs] = [drawSize(), drawSize()];
  const firstOf = (index: number): number => (index < ours ? 0 : ours);
  const cluster = new Cluster({
    seed,
    peers: ours + theirs,
    seedsOf: (index) => [firstOf(index)].filter((first) => first !== index),
    options: random() < 0.5 ? { dataDir: "disk" } : {},
  });
  const { sim } = cluster;
  const told: { readonly by: SimPeer; readonly life: number; readonly subject: string }[] = [];
  sim.observe({
    onMemberEvent: (by, event) => {
      if (event.type !== "peer-warned" || event.warning !== "other-cluster") return;
      told.push({ by, life: by.host.life, subject: event.message });
    },
  });
  if (!cluster.pass(JOINED_MS, budget)) return undefined;
  const taken = sim.peer(1 + randomIndex(ours - 1, random));
  sim.crash(taken);
  if (!cluster.pass(random() * TAKEN_WITHIN_MS, budget)) return undefined;
  sim.restart(taken, { name: "taker", seeds: [sim.peer(ours).address], disk: "lost" });
  const isTheirs = (peer: SimPeer): boolean => peer.index >= ours || peer === taken;
  const restarted = random() < 0.5;
  if (restarted) {
    const side = random() < 0.5;
    // Restart one cluster's peers only after enough time for some peer to have redialled the reused address. A peer
    // that restarts earlier may forget the address, and would then never meet the other cluster or warn about it.
    sim.after(MET_WITHIN_MS + (random() * WATCHED_MS) / 2, () => {
      for (const peer of sim.peers)
        if (isTheirs(peer) === side && peer !== taken) sim.restart(peer);
    });
  }
  if (!cluster.pass(WATCHED_MS, budget)) return undefined;
  const reporters = told.map(({ by, life, subject }) => `${by.address} ${life} ${subject}`);
  return {
    isMerged: sim.peers.some((peer) => {
      const size = isTheirs(peer) ? theirs + 1 : ours - 1;
      return peer.listSize !== size;
    }),
    isTold: new Set(told.map(({ by }) => isTheirs(by))).size === 2,
    isRepeated: new Set(reporters).size < reporters.length,
  };
}
