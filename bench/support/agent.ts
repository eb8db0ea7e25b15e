// Runs `gossip agent` from a built checkout.

import { startNode } from "../../test/support/child.js";

/** Resolves once the agent listens, with the addresses of its peer and its admin service. */
export async function startAgent(checkout: string, listen: string, ...flags: string[]) {
  const main = `${checkout}/dist/cli/main.js`;
  const child = startNode([main, "agent", `--listen=${listen}`, "--admin=127.0.0.1:0", ...flags]);
  const line = await child.lines.next((text) => text.includes("admin service on"));
  const { address, admin } = JSON.parse(line);
  return Object.assign(child, { address, admin });
}

/** Starts a cluster of this checkout's agents with `--redis`. Each agent's `redis` is the address of that port. */
export async function startRedisAgents(count: number) {
  const agents = [];
  while (agents.length < count) {
    const seeds = agents.map(({ address }) => `--seed=${address}`);
    const agent = await startAgent(".", "127.0.0.1:0", "--redis=127.0.0.1:0", ...seeds);
    const { redis } = JSON.parse(await agent.lines.next((text) => text.includes("Redis protocol")));
    agents.push(Object.assign(agent, { redis }));
  }
  return agents;
}
