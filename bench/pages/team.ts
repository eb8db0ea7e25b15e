// The processes of one contender.

import { PostgresServer } from "../../test/engines/support/postgres-server.js";
import type { Child } from "../../test/support/child.js";
import { callAll, ProcessCluster } from "../../test/support/process-cluster.js";
import { freePort, startBroker } from "../messages/brokers.js";
import { startRedisAgents } from "../support/agent.js";
import { checkoutOf } from "../support/builds.js";
import type { Network } from "./network.js";
import type { Place } from "./stores.js";

export const REPLICAS = 3;
const HOLDERS = 3;
const KINDS = ["redis", "protocol", "memory", "postgres", "postgres:backing"];

export interface Team {
  readonly name: string;
  readonly replicas: readonly Child[];
  readonly ports: readonly number[];
  /** The processes of the replicas, and of their server, agents or holders. */
  pids(): number[];
  stop(): Promise<void>;
}

export async function startTeam(name: string, network: Network): Promise<Team> {
  const kind = KINDS.includes(name) ? name : "gossip";
  const build = name.replace(/:(relaxed|callers)$/, "");
  const checkout = await checkoutOf(kind === "gossip" ? build : "gossip");
  const broker = await startBroker(name);
  const agents = await startRedisAgents(kind === "protocol" ? REPLICAS : 0, network);
  const postgres = kind.startsWith("postgres") ? await PostgresServer.start() : undefined;
  await postgres?.createSessionTable();
  const databaseUrl = postgres && (await urlThrough(network, postgres.url));
  // Separate holders run the same program as the replicas, but get no requests.
  const holderCount = name.endsWith(":callers") ? HOLDERS : 0;
  const cluster = new ProcessCluster(new URL("replica.ts", import.meta.url));
  const members = cluster.fork(holderCount + REPLICAS);
  const ports: number[] = [];
  let seed = broker && (await network.wayTo(broker.address));
  for (const [index, member] of members.entries()) {
    const address = `127.0.0.1:${await freePort()}`;
    const advertiseAddress = await network.wayTo(address);
    const isRelaxed = name.endsWith(":relaxed");
    const hold = index < HOLDERS;
    const place: Place = {
      checkout,
      isRelaxed,
      hold,
      databaseUrl,
      seed: agents[index]?.redis ?? seed,
      address,
      advertiseAddress,
    };
    ports.push(await member.call("start", kind === "protocol" ? "redis" : kind, place));
    seed ??= advertiseAddress;
  }
  await callAll(members, "ready");
  const children = [...members, ...agents, ...(broker ? [broker.server] : [])];
  return {
    name,
    replicas: members.slice(holderCount),
    ports: ports.slice(holderCount),
    pids: () => [...children.map(({ pid }) => pid), ...(postgres?.pids() ?? [])],
    async stop() {
      for (const child of children) await child.stop();
      await postgres?.stop();
    },
  };
}

async function urlThrough(network: Network, serverUrl: string): Promise<string> {
  const url = new URL(serverUrl);
  url.host = await network.wayTo(url.host);
  return url.href;
}
