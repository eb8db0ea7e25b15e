// Three agents with data directories, which go through crashes, deploys and restarts.

import { onTestFinished } from "vitest";
import { RedisServer } from "../../../src/redis/server.js";
import { eventually } from "../../support/eventually.js";
import { testFolder } from "../../support/folder.js";
import { unusedAddress } from "../../support/hosts.js";
import { restartPeer } from "../../support/peers.js";
import { RecordingLogger } from "../../support/recording-logger.js";
import { connectTo, ENGINE_PATH } from "../../support/redis/servers.js";

export class ChangingAgents {
  /** The figures of every agent that has run. */
  readonly figures = [];
  readonly #agents = [];
  #count = 0;

  static async start() {
    const agents = new ChangingAgents();
    while (agents.#agents.length < 3)
      agents.#agents.push({ address: await unusedAddress(), dataDir: testFolder() });
    await agents.#start(agents.#agents);
    return agents;
  }

  /** Connects to one agent, which changes after each incident. */
  connect() {
    return connectTo(this.#agents[this.#count % 3].redisAddress);
  }

  /**
   * Causes the next incident of a cycle, and restarts the ended agents. The cycle is: the primary crashes, the primary
   * leaves, the primary crashes, and all agents leave.
   */
  async nextIncident() {
    const kind = this.#count++ % 4;
    const primary = await eventually(() => this.#agents.find(isPrimary) ?? Promise.reject());
    const ended = kind === 3 ? this.#agents : [primary];
    await Promise.all(ended.map(({ peer }) => (kind % 2 === 0 ? peer.stop() : peer.leave())));
    await this.#start(ended);
  }

  async #start(agents) {
    const seeds = this.#agents.map(({ address }) => address);
    const starts = agents.map(async (agent) => {
      const { address, dataDir } = agent;
      const peer = await restartPeer(address, { seeds, dataDir, logger: new RecordingLogger() });
      const server = new RedisServer(peer, { address: "127.0.0.1:0", enginePath: ENGINE_PATH });
      onTestFinished(() => void server.close());
      await server.ready();
      Object.assign(agent, { peer, redisAddress: await server.listen() });
      this.figures.push(peer.runtime.redis);
    });
    await Promise.all(starts);
  }
}

function isPrimary({ peer }) {
  return peer.storeStats().find(({ name }) => name === "redis")?.own?.heldShards === 1;
}
