// The hosts of one cluster, and the measurements that all membership benchmarks share.

import { setTimeout } from "node:timers/promises";
import { start } from "../../test/support/child.js";
import { loopbackBytes, type Namespace } from "../support/namespace.js";
import { cpuMsOf, residentMbOf } from "../support/process-figures.js";
import { Host } from "./host.js";

export class HostCluster implements Disposable {
  /** Without a namespace, bytes are not counted, and no packet can be dropped. */
  protected readonly namespace: Namespace | undefined;
  protected readonly hosts: Host[] = [];
  /** The number of members that each member should list. */
  protected size = 0;
  readonly #timeoutMs: number;
  #nextMember = 0;

  constructor(namespace: Namespace | undefined, timeoutMs: number) {
    this.namespace = namespace;
    this.#timeoutMs = timeoutMs;
  }

  [Symbol.dispose](): void {
    for (const host of this.hosts) host.kill();
    this.namespace?.remove();
  }

  protected addHost([program, ...args]: readonly string[], count: number): Host {
    const namespace = this.namespace?.name;
    const child = start(program, args, { namespace, stdio: ["pipe", "pipe", "inherit"] });
    const host = new Host(child, this.#nextMember, count);
    this.hosts.push(host);
    this.#nextMember += count;
    this.size += count;
    return host;
  }

  /** Waits until the members of these hosts list the whole cluster. */
  protected async listAll(hosts: readonly Host[]): Promise<void> {
    await Promise.all(hosts.map(({ started }) => started));
    await Promise.all(hosts.map((host) => host.ask({ type: "await-listed", size: this.size })));
  }

  /** The CPU time and traffic of one idle peer, and the memory of all hosts. */
  async idleCost(forMs: number) {
    const pids = this.hosts.map(({ child }) => child.pid);
    const before = { cpuMs: cpuMsOf(pids), bytes: loopbackBytes(pids[0]), atMs: performance.now() };
    await setTimeout(forMs);
    const peerSeconds = (this.size * (performance.now() - before.atMs)) / 1_000;
    return {
      cpuMsPerS: (cpuMsOf(pids) - before.cpuMs) / peerSeconds,
      bytesPerS: this.namespace && (loopbackBytes(pids[0]) - before.bytes) / peerSeconds,
      residentMb: residentMbOf(pids),
    };
  }

  /** How often each member was removed from a list at these hosts. */
  protected async removals(hosts: readonly Host[]): Promise<ReadonlyMap<number, number>> {
    const sums = new Map<number, number>();
    for (const host of hosts) {
      const { gones = {} } = await host.ask({ type: "gones" });
      for (const [member, count] of Object.entries(gones))
        sums.set(Number(member), (sums.get(Number(member)) ?? 0) + count);
    }
    return sums;
  }

  /** The duration of `run` in seconds, or undefined after the timeout. */
  protected timed(run: () => Promise<void>): Promise<number | undefined> {
    const startMs = performance.now();
    const done = run().then(() => (performance.now() - startMs) / 1_000);
    return Promise.race([done, setTimeout(this.#timeoutMs, undefined, { ref: false })]);
  }
}
