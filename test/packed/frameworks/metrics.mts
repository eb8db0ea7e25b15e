// Prints a peer's metrics from a registry of each Prometheus client. It must compile without a cast.

import * as successor from "@prometheus-io/client";
import { Peer } from "gossip";
import { registerPeerMetrics } from "gossip/metrics";
import * as promClient from "prom-client";

const peer = await Peer.start({ address: "127.0.0.1:0" });
const registries = [promClient.register, successor.register] as const;
for (const registry of registries) registerPeerMetrics(peer, registry);
console.log(JSON.stringify(await Promise.all(registries.map((each) => each.metrics()))));
await peer.stop();
