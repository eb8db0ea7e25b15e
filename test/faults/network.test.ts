// Tests disconnected cables, firewalls and splits. Only unreachable members may be removed, and all must rejoin after
// the network heals.

import { EventType } from "../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import type { FaultCluster } from "./support/fault-cluster.js";
import { faultTest } from "./support/fault-test.js";
import type { Host } from "./support/network.js";

const FAULT_MS = 30_000;
const SPLIT_MS = 60_000;

faultTest(
  "while the network interface of host h6 is down for 30 s, the other members remove only h6, which rejoins afterwards",
  {},
  (cluster) =>
    expectVictimIsolated(cluster, "link down", {
      begin: (victim) => cluster.network.setCable(victim, "down"),
      end: (victim) => cluster.network.setCable(victim, "up"),
    }),
);

faultTest(
  "h6 hears nobody for 30 s (its incoming packets are dropped): the other members remove only h6, which rejoins afterwards",
  {},
  (cluster) =>
    expectVictimIsolated(cluster, "h6 is deaf", {
      begin: (victim) => cluster.network.cut(victim, { direction: "in" }),
      end: (victim) => cluster.network.heal([victim]),
    }),
);

faultTest(
  "nobody hears h6 for 30 s (its outgoing packets are dropped): the other members remove only h6, which rejoins afterwards",
  {},
  (cluster) =>
    expectVictimIsolated(cluster, "h6 is mute", {
      begin: (victim) => cluster.network.cut(victim, { direction: "out" }),
      end: (victim) => cluster.network.heal([victim]),
    }),
);

faultTest(
  "h5 does not reach h6 alone, for 30 s (only packets from h5 to h6 are dropped): no member is removed",
  {},
  async (cluster) => {
    const [sender, receiver] = [cluster.host(5), cluster.host(6)];
    cluster.sightings.begin("cut from h5 to h6");
    await cluster.network.cut(receiver, { direction: "in", others: [sender] });
    await cluster.update();
    await cluster.agreed();
    await cluster.lasted(FAULT_MS);
    cluster.sightings.begin("healed");
    await cluster.network.heal();
    await cluster.agreed();
    cluster.expectRemovedOnly([]);
  },
);

faultTest(
  "a split into halves for 60 s: each half keeps its own members, and the halves merge afterwards",
  { hosts: 8, tags: "release" },
  async (cluster) => {
    const isOdd = (_: Host, index: number): boolean => index % 2 === 0;
    const odd = cluster.hosts.filter(isOdd);
    const even = cluster.hosts.filter((host, index) => !isOdd(host, index));
    cluster.sightings.begin("split");
    await cluster.network.split(odd, even);
    await cluster.update();
    await cluster.agreed(odd);
    await cluster.agreed(even);
    await cluster.lasted(SPLIT_MS);
    cluster.sightings.begin("healed");
    await cluster.network.heal();
    await cluster.agreed();
    for (const half of [odd, even]) cluster.expectNoRemovalAmong(half);
  },
);

/**
 * Applies a fault that isolates host h6. Asserts that the other members remove only h6, that h6 removes nobody, and
 * that h6 rejoins after the fault.
 */
async function expectVictimIsolated(
  cluster: FaultCluster,
  title: string,
  fault: { begin(victim: Host): Promise<void>; end(victim: Host): Promise<void> },
): Promise<void> {
  const { victim, others } = cluster.roles;
  cluster.sightings.begin(title);
  await fault.begin(victim);
  await cluster.update();
  await cluster.seen(EventType.FAILED, victim, others);
  await cluster.agreed(others);
  await cluster.lasted(FAULT_MS);
  cluster.sightings.begin("healed");
  await fault.end(victim);
  await cluster.agreed();
  cluster.expectRemovedOnly([victim], others);
}
