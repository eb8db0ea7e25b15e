// The processes of one contender.

import { type Child, fork } from "../../test/support/child.js";
import { freePort, startBroker } from "../messages/brokers.js";
import { checkoutOf } from "../support/builds.js";
import type { Network } from "./network.js";
import type { Place } from "./stores.js";

const REPLICAS = 3;

export interface Team {
  readonly name: string;
  readonly replicas: readonly Child[];
  readonly ports: readonly number[];
  /** The replicas, and their server. */
  readonly processes: readonly Child[];
}

export async function startTeam(name: string, network: Network): Promise<Team> {
  const kind = name === "redis" || name === "memory" ? name : "gossip";
  const build = name.replace(/:relaxed$/, "");
  const checkout = kind === "gossip" ? await checkoutOf(build) : "";
  const broker = await startBroker(name);
  const file = new URL("replica.ts", import.meta.url);
  const replicas = Array.from({ length: REPLICAS }, () => fork(file));
  const ports: number[] = [];
  let seed = broker && (await network.wayTo(broker.address));
  for (const replica of replicas) {
    const address = `127.0.0.1:${await freePort()}`;
    const advertiseAddress = await network.wayTo(address);
    const place: Place = { checkout, isRelaxed: build !== name, seed, address, advertiseAddress };
    ports.push(await replica.call("start", kind, place));
    seed ??= advertiseAddress;
  }
  await Promise.all(replicas.map((replica) => replica.call("ready")));
  return { name, replicas, ports, processes: broker ? [...replicas, broker.server] : replicas };
}
