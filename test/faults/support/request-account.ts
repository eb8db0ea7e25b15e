// Sends requests between agents, and records how often each request ran.

import type { Client } from "@connectrpc/connect";
import { expect } from "vitest";
import type { AdminService } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import type { FaultCluster } from "./fault-cluster.js";
import type { Host } from "./network.js";

const name = "work";
/** Long enough that only a lost request times out. */
const TIMEOUT = { seconds: 60n };

/** Tracks which requests one test has sent and which have run. */
export class RequestTracker {
  readonly #cluster: FaultCluster;
  readonly #sent: string[] = [];
  readonly #ran: string[] = [];

  private constructor(cluster: FaultCluster) {
    this.#cluster = cluster;
  }

  /** Creates a tracker, and registers a handler for its requests at every agent. */
  static async open(cluster: FaultCluster): Promise<RequestTracker> {
    const account = new RequestTracker(cluster);
    for (const host of cluster.hosts) {
      const { client } = cluster.agent(host);
      await client.pollRequests({ name, wait: { nanos: 1_000_000 } });
      // The long poll for requests is expected to fail when the agent exits.
      account.#serve(client).catch(() => undefined);
    }
    return account;
  }

  /** Sends a request between every ordered pair of these hosts, and asserts that all are answered. */
  async exchange(hosts: readonly Host[]): Promise<void> {
    const replies = hosts.flatMap((from) =>
      hosts.filter((to) => to !== from).map((to) => this.#request(from, to)),
    );
    const outcomes = await Promise.all(replies);
    expect(outcomes.filter((outcome) => outcome?.case !== "answer")).toEqual([]);
  }

  expectEachRanOnce(): void {
    expect([...this.#ran].sort()).toEqual([...this.#sent].sort());
  }

  async #request(from: Host, to: Host) {
    const task = `${this.#sent.length} from ${from.name} to ${to.name}`;
    this.#sent.push(task);
    const request = { address: `${to.ip}:7946`, name, headers: { task }, timeout: TIMEOUT };
    const { reply } = await this.#cluster.agent(from).client.request(request);
    return reply?.outcome;
  }

  async #serve(client: Client<typeof AdminService>): Promise<void> {
    for (;;) {
      const { request } = await client.pollRequests({ name, wait: { seconds: 20n } });
      if (request === undefined) continue;
      this.#ran.push(String(request.headers["task"]));
      await client.answer({ id: request.id, outcome: { case: "value", value: {} } });
    }
  }
}
