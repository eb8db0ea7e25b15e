// The processes of the crash benchmark. Each start takes a new address.

import { randomInt, randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { type Child, fork } from "../../test/support/child.js";

export interface Member {
  readonly child: Child;
  readonly address: string;
  readonly dataDir: string | undefined;
}

/** Prints a line of the timeline. */
export function note(text: string): void {
  console.error(`${(performance.now() / 1000).toFixed(2)} s: ${text}`);
}

export class Cluster {
  /** The members that get calls. */
  members: Member[] = [];
  /** Added to the environment of later starts. */
  env: NodeJS.ProcessEnv = {};
  readonly #name = randomUUID();
  #nextPort = 21_000;

  /** Starts a member for each directory. */
  async start(dataDirs: readonly (string | undefined)[]): Promise<Member[]> {
    const added = await this.load(dataDirs);
    await this.join(added, 0);
    return added;
  }

  /** Starts only the processes, which takes many seconds on a busy machine. */
  async load(dataDirs: readonly (string | undefined)[]): Promise<Member[]> {
    const added = dataDirs.map((dataDir) => ({
      child: fork(new URL("member.mjs", import.meta.url), [], { env: this.env }),
      address: `127.0.0.1:${this.#nextPort++}`,
      dataDir,
    }));
    await Promise.all(added.map(({ child }) => child.call("loaded")));
    return added;
  }

  /** Starts their peers, at random moments within `spreadMs`. */
  async join(added: readonly Member[], spreadMs: number): Promise<void> {
    const seeds = [...this.members, ...added].map(({ address }) => address);
    await Promise.all(
      added.map(async (member) => {
        const { child, address, dataDir } = member;
        child.messages.each((report) => note(`${address} reports ${report}`));
        await sleep(Math.random() * spreadMs);
        note(`${address} starts with ${dataDir ?? "no disk"}`);
        await child.call("start", { address, seeds, dataDir, cluster: this.#name });
        note(`${address} has joined`);
        this.members.push(member);
      }),
    );
  }

  async kill(victims: readonly Member[]): Promise<void> {
    note(`kill -9 of ${victims.map(({ address }) => address).join(", ")}`);
    this.members = this.members.filter((member) => !victims.includes(member));
    await Promise.all(victims.map(({ child }) => child.stop()));
  }

  /** Up to `count` random members. */
  sample(count: number): Member[] {
    const rest = [...this.members];
    return rest.slice(0, count).flatMap(() => rest.splice(randomInt(rest.length), 1));
  }

  callAll<Result>(name: string): Promise<Result[]> {
    return Promise.all(this.members.map(({ child }) => child.call<Result>(name)));
  }
}
