// Real peers that share one thread with an application that takes long turns.
//
//   --peers 40   --turn-ms 120   --runs 5

import { setImmediate, setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Peer } from "gossip";
import { type Figures, printColumns } from "./support/report.js";

const OPTIONS = { address: "127.0.0.1:0", pingPeriodMs: 200, probeTimeoutMs: 50 };
const LOAD_MS = 8_000;
/** The peers are calm once they list each other, and none has suspected another for this long. */
const QUIET_MS = 2_000;
const WITHIN_MS = 30_000;

const { values } = parseArgs({
  options: {
    peers: { type: "string", default: "40" },
    "turn-ms": { type: "string", default: "120" },
    runs: { type: "string", default: "5" },
  },
});
const seed = await Peer.start(OPTIONS);
const peers = [seed];
while (peers.length < Number(values.peers)) {
  const peer = await Peer.start({ ...OPTIONS, seeds: [seed.address] });
  await peer.ready();
  peers.push(peer);
}
let removals = 0;
for (const peer of peers) void countRemovals(peer);
// Until the overlay stands.
await sleep(8_000);
const runs: Record<string, Figures> = {};
for (let run = 1; run <= Number(values.runs); run += 1) runs[`run ${run}`] = await measure();
printColumns(runs);
process.exit();

async function measure(): Promise<Figures> {
  removals = 0;
  const atRest = await workDuring(() => sleep(QUIET_MS));
  const underLoad = await workDuring(takeTurns);
  return {
    "probes a second at rest": atRest.probes,
    "probes a second under load": underLoad.probes,
    "links opened a second at rest": atRest.links,
    "links opened a second under load": underLoad.links,
    "calm after, s": await calmAfterS(),
    removals,
  };
}

async function takeTurns(): Promise<void> {
  const blocker = new Int32Array(new SharedArrayBuffer(4));
  for (const endMs = performance.now() + LOAD_MS; performance.now() < endMs; await setImmediate())
    Atomics.wait(blocker, 0, 0, Number(values["turn-ms"]));
}

async function workDuring(act: () => Promise<void>) {
  const [probes, links, beganMs] = [total("probesSent"), total("linksOpened"), performance.now()];
  await act();
  const seconds = (performance.now() - beganMs) / 1_000;
  return {
    probes: (total("probesSent") - probes) / seconds,
    links: (total("linksOpened") - links) / seconds,
  };
}

async function calmAfterS(): Promise<number | undefined> {
  const beganMs = performance.now();
  let troubledMs = beganMs;
  while (performance.now() - troubledMs < QUIET_MS) {
    if (troubledMs - beganMs > WITHIN_MS) return undefined;
    const suspicions = total("suspicions");
    await sleep(250);
    const isWhole = peers.every((peer) => peer.members().size === peers.length);
    if (!isWhole || total("suspicions") > suspicions) troubledMs = performance.now();
  }
  return (troubledMs - beganMs) / 1_000;
}

async function countRemovals(peer: Peer): Promise<void> {
  for await (const { type } of peer.events()) if (type === "member-failed") removals += 1;
}

function total(counter: "probesSent" | "linksOpened" | "suspicions"): number {
  return peers.reduce((sum, peer) => sum + peer.stats()[counter], 0);
}
