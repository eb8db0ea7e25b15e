// Runs `gossip agent` from a built checkout.

import { startNode } from "../../test/support/child.js";
import { freePort } from "../messages/brokers.js";
import type { Network } from "../pages/network.js";

/** Resolves once the agent listens, with the addresses of its peer and its admin service. */
export async function startAgent(checkout: string, listen: string, ...flags: string[]) {
  const main = `${checkout}/dist/cli/main.js`;
  const child = startNode([main, "agent", `--listen=${listen}`, "--admin=127.0.0.1:0", ...flags]);
  const line = await child.lines.next((text) => text.includes("admin service on"));
  const { address, admin } = JSON.parse(line);
  return Object.assign(child, { address, admin });
}

/** Starts an agent of this checkout with `--redis`, which joins the others. Its `redis` is the address of that port. */
export async function startRedisAgent(others: readonly { address: string }[], ...flags: string[]) {
  const seeds = others.map(({ address }) => `--seed=${address}`);
  const agent = await startAgent(".", "127.0.0.1:0", "--redis=127.0.0.1:0", ...seeds, ...flags);
  const { redis } = JSON.parse(await agent.lines.next((text) => text.includes("Redis protocol")));
  return Object.assign(agent, { redis });
}

/** The agents reach each other through `network`. */
export async function startRedisAgents(count: number, network?: Network) {
  const agents = [];
  while (agents.length < count) {
    const listen = `127.0.0.1:${await freePort()}`;
    const advertise = (await network?.wayTo(listen)) ?? listen;
    agents.push(await startRedisAgent(agents, `--listen=${listen}`, `--advertise=${advertise}`));
  }
  return agents;
}
