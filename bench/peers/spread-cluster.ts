// Peers of this package in several processes, in a network namespace of their own.

import { setTimeout } from "node:timers/promises";
import { ROOT } from "../../scripts/revision.js";
import { loopbackBytes, Namespace } from "../support/namespace.js";
import { oursIn } from "./contenders.js";
import type { Host } from "./host.js";
import type { HostRequest } from "./messages.js";
import { cpuMsOf, residentMbOf } from "./process-figures.js";

const FIRST_PORT = 20_000;
const TIMEOUT_MS = 120_000;
/** V8 shrinks the heap of each thread once or twice in its first minute. That is no cost of rest. */
const SETTLE_MS = 60_000;
const REST_MS = 15_000;

interface Process {
  readonly host: Host;
  readonly count: number;
}

/** Times are in seconds, and undefined for what did not happen in two minutes. */
export class SpreadCluster implements Disposable {
  readonly #place = new Namespace();
  readonly #processes: Process[] = [];
  readonly #checkout: string;
  #size = 0;

  constructor(checkout = ROOT) {
    this.#checkout = checkout;
  }

  /** Starts one more process for each count of peers, and waits until all list all. */
  join(
    counts: readonly number[],
    options: Readonly<Record<string, unknown>> = {},
  ): Promise<number | undefined> {
    const contender = oursIn(this.#checkout, options);
    return timed(async () => {
      for (const count of counts) {
        const host = contender.host(this.#place);
        this.#processes.push({ host, count });
        await host.ask({ type: "start", first: this.#size, count, port: FIRST_PORT, seed: 0 });
        this.#size += count;
      }
      await this.#askAll({ type: "await-listed", size: this.#size });
    });
  }

  async rest(): Promise<Record<string, number>> {
    await setTimeout(SETTLE_MS);
    const pids = this.#processes.flatMap(({ host }) => host.pids);
    const [pid = 0] = pids;
    const [cpuMs, bytes] = [cpuMsOf(pids), loopbackBytes(pid)];
    await setTimeout(REST_MS);
    const peerSeconds = (this.#size * REST_MS) / 1_000;
    return {
      "CPU of a peer at rest, ms a second": (cpuMsOf(pids) - cpuMs) / peerSeconds,
      "bytes of a peer at rest, a second": (loopbackBytes(pid) - bytes) / peerSeconds,
      "memory of a peer, MiB": residentMbOf(pids) / this.#size,
    };
  }

  update(): Promise<number | undefined> {
    return timed(async () => {
      const seen = this.#askAll({ type: "await-updated", member: 0 });
      // Each has read the line above once it has answered another.
      await this.#askAll({ type: "gones" });
      await Promise.all([seen, this.#processes[0]?.host.ask({ type: "update", member: 0 })]);
    });
  }

  /** Kills the last process, and waits until all others have removed its peers. */
  killLast(): Promise<number | undefined> {
    const last = this.#processes.pop();
    this.#size -= last?.count ?? 0;
    last?.host.kill();
    const members = Array.from({ length: last?.count ?? 0 }, (_, index) => this.#size + index);
    return timed(async () => {
      for (const member of members) await this.#askAll({ type: "await-gone", member });
    });
  }

  /** How many of the peers that still run were removed by anybody. */
  async wronglyRemoved(): Promise<number> {
    const removed = (await this.#askAll({ type: "gones" })).flatMap(({ gones = {} }) =>
      Object.keys(gones),
    );
    return new Set(removed.filter((member) => Number(member) < this.#size)).size;
  }

  [Symbol.dispose](): void {
    for (const { host } of this.#processes) host.kill();
    this.#place.remove();
  }

  #askAll(request: HostRequest) {
    return Promise.all(this.#processes.map(({ host }) => host.ask(request)));
  }
}

function timed(run: () => Promise<void>): Promise<number | undefined> {
  const begunAtMs = performance.now();
  const done = run().then(() => (performance.now() - begunAtMs) / 1_000);
  return Promise.race([done, setTimeout(TIMEOUT_MS, undefined, { ref: false })]);
}
