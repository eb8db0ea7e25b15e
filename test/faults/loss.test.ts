// A poor network: 25% of the packets are lost in each direction, and every packet is delayed.

import { faultTest } from "./support/fault-test.js";
import type { Host, Network } from "./support/network.js";
import { DelayedNetwork, ROAD_PORT, slowIp } from "./support/slow-road.js";

const LOST_PERCENT = 25;
const DELAY_MS = 100;
const FAULT_MS = 60_000;

faultTest(
  `with the wan profile, metadata updates reach all members and no member is removed, despite ${LOST_PERCENT} % packet loss for ${FAULT_MS / 1_000} s and a delay of ${DELAY_MS} ms each way`,
  {
    tags: "release",
    ip: slowIp,
    flags: () => ["--profile", "wan"],
    prepare: (network) => DelayedNetwork.build(network, DELAY_MS),
  },
  async (cluster) => {
    cluster.sightings.begin("loss begins");
    for (const host of cluster.hosts) await lose(cluster.network, host);
    await cluster.update();
    await cluster.agreed();
    await cluster.lasted(FAULT_MS);
    await cluster.update();
    cluster.sightings.begin("loss ends");
    await cluster.network.heal();
    await cluster.agreed();
    cluster.expectRemovedOnly([]);
  },
);

async function lose(network: Network, host: Host): Promise<void> {
  const rule = `udp dport ${ROAD_PORT} numgen random mod 100 < ${LOST_PERCENT} drop`;
  await network.filter(host, "in", rule);
}
