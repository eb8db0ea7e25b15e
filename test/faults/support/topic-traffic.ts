// What each agent does beside every fault: it publishes numbered messages, and reads those of all.

import { randomUUID } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import type { Client } from "@connectrpc/connect";
import type { AdminService } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";

const TOPIC = "traffic";
const PERIOD_MS = 500;

/** The traffic of one boot of an agent. */
export class TopicTraffic {
  readonly id: string = randomUUID();
  /** The number of its latest message. */
  published = 0;
  /** The number of the latest message that came of each. */
  readonly heard: Map<string, number> = new Map();
  /** Messages that came twice, or out of order. */
  readonly faults: string[] = [];

  /** Goes on until the signal, or until the agent ends: its calls break then, as they should. */
  start(client: Client<typeof AdminService>, signal: AbortSignal): void {
    void Promise.allSettled([this.#read(client, signal), this.#publish(client, signal)]);
  }

  async #publish(client: Client<typeof AdminService>, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      this.published += 1;
      const kind = { case: "data", value: Buffer.from(`${this.id} ${this.published}`) } as const;
      // An agent that stood still may end the call for its age.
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
