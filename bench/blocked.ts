// What a blocked event loop does to a member, and what `detector: "worker"` costs. Needs root.

import { Peer } from "gossip";
import { Simulator } from "gossip/simulator";
import { startNode } from "../test/support/child.js";
import { buildHosts } from "./peers/contenders.js";
import { SpreadCluster } from "./peers/spread-cluster.js";
import { printColumns } from "./support/report.js";
import { median } from "./support/statistics.js";

const RUNS = 100;
const PEERS = 10;
const BLOCK_MS = 30_000;

printColumns({ local: forgiven("local"), lan: forgiven("lan"), wan: forgiven("wan") });
buildHosts([]);
// Both at once, so that they see the same machine.
const [main, worker] = await Promise.all([measure("main"), measure("worker")]);
printColumns({ main, worker });
process.exit();

/** In the simulator: how long a paused member stays on all lists. */
function forgiven(profile: "local" | "lan" | "wan") {
  const times = Array.from({ length: RUNS }, (_, seed) => {
    const sim = new Simulator({ seed, peers: PEERS, start: "converged", options: { profile } });
    sim.runFor(30_000);
    sim.pause(sim.peer(1));
    const isRemoved = () => sim.peers.some(({ listSize }) => listSize < PEERS);
    return (sim.runUntil(isRemoved, { withinMs: 600_000 }) ?? Number.POSITIVE_INFINITY) / 1_000;
  }).sort((a, b) => a - b);
  return {
    [`forgiven in all of ${RUNS} runs, s`]: times[0],
    "in half of them, s": median(times),
    "in none, s": times.at(-1),
  };
}

async function measure(detector: "main" | "worker") {
  using cluster = new SpreadCluster();
  await cluster.join(Array(PEERS).fill(1), { detector });
  const [rest, block] = await Promise.all([cluster.rest(), watchBlock(detector)]);
  return { ...rest, ...block };
}

/** What another member sees of one that blocks its thread as soon as it has joined. */
async function watchBlock(detector: string) {
  await using watcher = await Peer.start({ address: "127.0.0.1:0" });
  const options = { address: "127.0.0.1:0", seeds: [watcher.address], detector };
  const program = `import { Peer } from "gossip";
    await (await Peer.start(${JSON.stringify(options)})).ready();
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ${BLOCK_MS});
    setTimeout(process.exit, 5_000);`;
  await using _blocked = startNode(["--input-type=module", "--eval", program]);
  await watcher.waitFor(({ size }) => size === 2);
  const begunAtMs = performance.now();
  const seen: Record<string, number> = {};
  for await (const event of watcher.events({ signal: AbortSignal.timeout(BLOCK_MS + 4_000) })) {
    if (
      event.type !== "member-failed" &&
      event.type !== "member-updated" &&
      event.type !== "member-joined"
    )
      continue;
    const what = event.type === "member-failed" ? "failed" : event.member.health;
    seen[`blocked for ${BLOCK_MS / 1_000} s in a cluster of two: ${what} after, s`] ??=
      (performance.now() - begunAtMs) / 1_000;
  }
  return seen;
}
