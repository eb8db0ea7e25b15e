// Large clusters, real and simulated. The real ones need root.
//
//   --real 500,1000   --simulated 10000   (`none` leaves that part out)
//   --with COMMIT   runs the real peers of another commit
//   --only-join

import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";
import { DEFAULT_LIMITS } from "gossip";
import { Simulator } from "gossip/simulator";
import { buildRevision, ROOT } from "../scripts/revision.js";
import { buildHosts } from "./peers/contenders.js";
import { SpreadCluster } from "./peers/spread-cluster.js";
import { printColumns } from "./support/report.js";

const PEERS_A_PROCESS = 250;
/** With more peers than this to a core, a turn of the event loop takes seconds while they start. */
const CROWDED_PEERS = 250;
const KILLED_PEERS = 50;
const CHURNING_PEERS = 10;
const REST_S = 4;
const WITHIN_MS = 30_000;
const POLL_MS = 5;

const { values } = parseArgs({
  options: {
    real: { type: "string", default: "500,1000" },
    simulated: { type: "string", default: "10000" },
    with: { type: "string" },
    "only-join": { type: "boolean", default: false },
  },
});
const checkout = values.with === undefined ? ROOT : (await buildRevision(values.with)).source;
buildHosts([]);
for (const [part, measure] of [
  ["real", real],
  ["simulated", simulated],
] as const) {
  if (values[part] === "none") continue;
  const sets: Record<string, Record<string, number | undefined>> = {};
  for (const size of values[part].split(","))
    sets[`${size} ${part} peers`] = await measure(Number(size));
  printColumns(sets);
}
process.exit();

/** The seed has a process of its own: Node accepts one connection for each turn of its event loop. */
async function real(size: number) {
  using cluster = new SpreadCluster(checkout);
  const counts = [1];
  for (let left = size - KILLED_PEERS - 1; left > 0; left -= PEERS_A_PROCESS)
    counts.push(Math.min(left, PEERS_A_PROCESS));
  const options = { probeTimeoutMs: size / availableParallelism() > CROWDED_PEERS ? 5_000 : 500 };
  const joinS = await cluster.join([...counts, KILLED_PEERS], options);
  return {
    ...options,
    "all joined through one seed, s": joinS,
    ...(joinS !== undefined &&
      !values["only-join"] && {
        ...(await cluster.rest()),
        "an update seen by all, s": await cluster.update(),
        "one more started and listed by all, s": await cluster.join([1], options),
        "its crash seen by all, s": await cluster.killLast(),
        [`a process with ${KILLED_PEERS} peers killed, seen by all, s`]: await cluster.killLast(),
      }),
    "running peers that somebody removed": await cluster.wronglyRemoved(),
  };
}

/** They begin with one shared list: 10,000 lists of 10,000 would not fit into memory. Those that join get their own. */
function simulated(peers: number) {
  const limits = { maxMembers: Math.max(peers, DEFAULT_LIMITS.maxMembers) };
  const sim = new Simulator({ seed: 1, peers, start: "converged", options: { limits } });
  const agreedAfterMs = (act: () => void): number | undefined => {
    act();
    for (let tookMs = POLL_MS; tookMs <= WITHIN_MS; tookMs += POLL_MS) {
      sim.runFor(POLL_MS);
      if (sim.agrees) return tookMs;
    }
    return undefined;
  };
  const bytesEach = () =>
    sim.peers.reduce((sum, { counters }) => sum + counters.bytesSent, 0) / peers;
  // Until the overlay stands.
  sim.runFor(7_000);
  const before = bytesEach();
  sim.runFor(REST_S * 1_000);
  const churning = sim.peers.slice(-CHURNING_PEERS);
  return {
    "bytes of frames of a peer at rest, a second": (bytesEach() - before) / REST_S,
    "an update seen by all, ms": agreedAfterMs(() => sim.peer(1).peer.update({ name: "new" })),
    [`${CHURNING_PEERS} crash at once, seen by all, ms`]: agreedAfterMs(() => {
      for (const peer of churning) sim.crash(peer);
    }),
    "they join through one seed with empty lists, ms": agreedAfterMs(() => {
      for (const peer of churning) sim.restart(peer);
    }),
    "members listed by the last of them": churning.at(-1)?.listSize,
  };
}
