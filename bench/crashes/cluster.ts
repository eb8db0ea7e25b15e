// The processes of the crash benchmark. Each start takes a new address.

import { randomInt, randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import {
  callAll,
  ProcessCluster,
  type Member as ProcessMember,
} from "../../test/support/process-cluster.js";

export type Member = ProcessMember & { readonly dataDir: string | undefined };

/** Prints a line of the timeline. */
export function note(text: string): void {
  console.error(`${(performance.now() / 1000).toFixed(2)} s: ${text}`);
}

export class Cluster extends ProcessCluster {
  readonly #name = randomUUID();
  #nextPort = 21_000;

  /** Starts a member for each directory. */
  async start(dataDirs: readonly (string | undefined)[]): Promise<Member[]> {
    const added = await this.load(dataDirs);
    await this.startPeers(added, 0);
    return added;
  }

  /** Starts only the processes, which takes many seconds on a busy machine. */
  async load(dataDirs: readonly (string | undefined)[]): Promise<Member[]> {
    const added = this.fork(dataDirs.length).map((child, index) =>
      Object.assign(child, { address: `127.0.0.1:${this.#nextPort++}`, dataDir: dataDirs[index] }),
    );
    await callAll(added, "loaded");
    return added;
  }

  /** Starts their peers, at random moments within `spreadMs`. */
  async startPeers(added: readonly Member[], spreadMs: number): Promise<void> {
    const seeds = [...this.serving, ...added].map(({ address }) => address);
    await Promise.all(
      added.map(async (member) => {
        const { address, dataDir } = member;
        member.messages.each((report) => note(`${address} reports ${report}`));
        await sleep(Math.random() * spreadMs);
        note(`${address} starts with ${dataDir ?? "no disk"}`);
        await member.call("start", { address, seeds, dataDir, cluster: this.#name });
        note(`${address} has joined`);
        this.serving.push(member);
      }),
    );
  }

  override async kill(victims: readonly Member[]): Promise<void> {
    note(`kill -9 of ${victims.map(({ address }) => address).join(", ")}`);
    await super.kill(victims);
  }

  /** Up to `count` random members. */
  sample(count: number): Member[] {
    const rest = [...this.serving];
    return rest.slice(0, count).flatMap(() => rest.splice(randomInt(rest.length), 1));
  }
}
