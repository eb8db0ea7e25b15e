// Peers of this package in several processes, in a network namespace of their own.

import { setTimeout } from "node:timers/promises";
import { ROOT } from "../../scripts/revision.js";
import { Namespace } from "../support/namespace.js";
import { hostCommandIn } from "./contenders.js";
import { HostCluster } from "./host-cluster.js";
import type { HostRequest } from "./messages.js";

const TIMEOUT_MS = 120_000;
/** V8 shrinks the heap of each thread once or twice in its first minute. That is no cost of rest. */
const SETTLE_MS = 60_000;
const REST_MS = 15_000;

/** Times are in seconds, and undefined for what did not happen in two minutes. */
export class SpreadCluster extends HostCluster {
  readonly #checkout: string;

  constructor(checkout = ROOT) {
    super(new Namespace(), TIMEOUT_MS);
    this.#checkout = checkout;
  }

  /** Starts one more process for each count of peers, and waits until all list all. */
  join(counts: readonly number[], options: object): Promise<number | undefined> {
    const command = hostCommandIn(this.#checkout, options);
    return this.timed(async () => {
      for (const count of counts) await this.addHost(command, count).started;
      await this.listAll(this.hosts);
    });
  }

  async rest(): Promise<Record<string, number>> {
    await setTimeout(SETTLE_MS);
    const { cpuMsPerS, bytesPerS, residentMb } = await this.idleCost(REST_MS);
    return {
      "CPU of a peer at rest, ms a second": cpuMsPerS,
      "bytes of a peer at rest, a second": bytesPerS,
      "memory of a peer, MiB": residentMb / this.size,
    };
  }

  update(): Promise<number | undefined> {
    return this.timed(async () => {
      const seen = this.#askAll({ type: "await-updated", member: 0 });
      // Each has read the line above once it has answered another.
      await this.#askAll({ type: "gones" });
      await Promise.all([seen, this.hosts[0].ask({ type: "update", member: 0 })]);
    });
  }

  /** Kills the last process, and waits until all others have removed its peers. */
  killLast(): Promise<number | undefined> {
    const last = this.hosts.pop();
    this.size -= last.count;
    last.kill();
    const members = Array.from({ length: last.count }, (_, index) => last.first + index);
    return this.timed(async () => {
      for (const member of members) await this.#askAll({ type: "await-gone", member });
    });
  }

  /** How many of the peers that still run were removed by anybody. */
  async wronglyRemoved(): Promise<number> {
    const removals = await this.removals(this.hosts);
    return [...removals.keys()].filter((member) => member < this.size).length;
  }

  #askAll(request: HostRequest) {
    return Promise.all(this.hosts.map((host) => host.ask(request)));
  }
}
