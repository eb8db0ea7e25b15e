// Background traffic for every test declared with `faultTest`. Each agent publishes numbered messages to a topic, and
// reads the messages of all agents.

import { randomUUID } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import type { Client } from "@connectrpc/connect";
import type { AdminService } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";

const TOPIC = "traffic";
const PERIOD_MS = 500;

/** The topic traffic of one agent process. */
export class TopicTraffic {
  readonly id: string = randomUUID();
  /** The number of the latest message that this agent has published. */
  published = 0;
  /** The number of the latest message received from each publisher, by publisher ID. */
  readonly heard: Map<string, number> = new Map();
  /** Describes each message that arrived twice or out of order. */
  readonly faults: string[] = [];

  /**
   * Publishes and reads until `signal` aborts or the agent exits. Calls are expected to fail at that point, so errors
   * are ignored.
   */
  start(client: Client<typeof AdminService>, signal: AbortSignal): void {
    void Promise.allSettled([this.#read(client, signal), this.#publish(client, signal)]);
  }

  async #publish(client: Client<typeof AdminService>, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      this.published += 1;
      const kind = { case: "data", value: Buffer.from(`${this.id} ${this.published}`) } as const;
      // An agent that was suspended may reject the call as timed out.
      await client.publish({ topic: TOPIC, value: { kind } }).catch(() => {});
      await pause(PERIOD_MS);
    }
  }

  async #read(client: Client<typeof AdminService>, signal: AbortSignal): Promise<void> {
    for await (const { event } of client.subscribe({ topic: TOPIC }, { signal })) {
      const kind = event.case === "message" ? event.value.value?.kind : undefined;
      if (kind?.case !== "data") continue;
      const [id = "", number] = Buffer.from(kind.value).toString().split(" ");
      const before = this.heard.get(id) ?? 0;
      if (Number(number) <= before) this.faults.push(`${number} after ${before}`);
      this.heard.set(id, Number(number));
    }
  }
}
