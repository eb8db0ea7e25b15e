// The processes of one real cluster.

import { type Child, fork } from "../../test/support/child.js";

export function callAll<Result>(
  replicas: readonly Child[],
  name: string,
  ...args: unknown[]
): Promise<Result[]> {
  return Promise.all(replicas.map((replica) => replica.call<Result>(name, ...args)));
}

/** Starts replicas of one build, and kills them at the end of its scope. */
export class Replicas implements AsyncDisposable {
  readonly #dist: string;
  readonly #all: Child[] = [];
  readonly #seeds: string[] = [];

  constructor(dist: string) {
    this.#dist = dist;
  }

  /** It joins, but has not opened the store. */
  add(): Child {
    const replica = fork(new URL("replica.ts", import.meta.url), [this.#dist, ...this.#seeds]);
    this.#all.push(replica);
    return replica;
  }

  async startFilled(count: number, bytes: number): Promise<Child[]> {
    while (this.#all.length < count) this.#seeds.push(await this.add().call("open"));
    await callAll(this.#all, "settled", count);
    await this.#all[0].call("fill", bytes);
    return [...this.#all];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#all.map((replica) => replica.stop()));
  }
}
