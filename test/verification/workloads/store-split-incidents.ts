// Simulates network splits. Calls may fail during a split, but no result may be stale, and no write may be lost.

import { randomIndex } from "../../../src/base/core/random.js";
import type { SimPeer } from "../../../src/simulator/world/sim-peer.js";
import type { StoreCluster } from "./store-cluster.js";
import { age, dismiss, HOUR_MS, type Incident, OUTAGE_MS } from "./store-incidents.js";
import type { StoreLoad } from "./store-load.js";

const LONG_SPLIT_MS = 600_000;
/** Within this time, each side knows whether it goes on. */
const VERDICT_MS = 20_000;

type Sides = readonly [SimPeer[], SimPeer[]];

/** Cuts one member off from all others. */
export const cutOff: Incident = async (cluster, load) => {
  const [alone, ...others] = cluster.shuffled();
  // With only two members, the other member is isolated too, so its calls may time out.
  load.excuses = { timingOut: others.length === 1 ? [alone, ...others] : [alone] };
  await separate(cluster, load, [[alone], others]);
};

/** Splits the members into two sides of any sizes. */
export const split: Incident = async (cluster, load) => {
  load.excuses = { timingOut: cluster.sim.peers };
  await separate(cluster, load, drawSides(cluster));
};

/**
 * A split in which everything tries to revive the side that has stopped: a firewall may reject connections, members
 * start and restart there, ten minutes may pass, and the arbiter may fail for either side.
 */
export const restlessSplit: Incident = async (cluster, load) => {
  const { sim, random, processes, arbiterFaults } = cluster;
  const sides = drawSides(cluster);
  const isRejecting = random() < 0.4;
  const cutApart = (some: SimPeer[], others: SimPeer[]): void => {
    sim.partition(some, others);
    if (!isRejecting) return;
    sim.refuse(some, others);
    sim.refuse(others, some);
  };
  load.excuses = { timingOut: sim.peers };
  for (const side of sides) {
    const fault = cluster.pick([undefined, "down", "slow"] as const);
    for (const peer of side) arbiterFaults.set(peer, fault);
  }
  await load.burst();
  cutApart(...sides);
  await cluster.run(VERDICT_MS);
  const goesOn = (peer: SimPeer): boolean => processes.get(peer)?.member.side.goesOn === true;
  const [stopped, other] = sides[0].some(goesOn) ? sides.toReversed() : sides;
  const newcomers = Array.from({ length: randomIndex(4, random) }, () => cluster.takeSpare());
  cutApart(newcomers, other);
  const restarted = random() < 0.5 ? [cluster.pick(stopped)] : [];
  for (const peer of [...newcomers, ...restarted]) {
    cluster.start(peer);
    await load.burst();
    await cluster.run(cluster.drawMs(OUTAGE_MS));
  }
  for (let leftMs = random() < 0.3 ? LONG_SPLIT_MS : 1; leftMs > 0; leftMs -= 150_000) {
    await load.burst();
    await cluster.run(Math.min(leftMs, 150_000));
  }
  if (random() < 0.5) arbiterFaults.clear();
  await load.burst();
  sim.heal();
  await cluster.run(cluster.drawMs(OUTAGE_MS));
  arbiterFaults.clear();
  await load.check();
  for (const peer of newcomers) await dismiss(cluster, peer);
};

function drawSides(cluster: StoreCluster): Sides {
  const peers = cluster.shuffled();
  const count = 1 + randomIndex(peers.length - 1, cluster.random);
  return [peers.slice(0, count), peers.slice(count)];
}

async function separate(cluster: StoreCluster, load: StoreLoad, sides: Sides): Promise<void> {
  const { sim, random } = cluster;
  await load.burst();
  if (random() < 0.3) sim.cut(...sides);
  else sim.partition(...sides);
  await cluster.run(random() * OUTAGE_MS);
  if (random() < 0.3) {
    await load.drain();
    await age(cluster, load, random() * 30 * HOUR_MS);
  }
  await load.burst();
  sim.heal();
}
