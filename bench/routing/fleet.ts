// Backends in processes of their own, and peers in this one that call them.

import { setTimeout as sleep } from "node:timers/promises";
import { Client, credentials } from "@grpc/grpc-js";
import { type Member, Peer } from "gossip";
import { registerGossipResolver } from "gossip/grpc";
import { gossipDispatcher } from "gossip/undici";
import { request } from "undici";
import { type Child, fork } from "../../test/support/child.js";
import { GET_NAME, type Order } from "./service.js";

/** What a call may take. */
export const DEADLINE_MS = 300;
const WITHIN_MS = 60_000;

/** By what the backends are called. */
export type Library = "grpc-js" | "undici";

/** A call that has ended. */
interface Call {
  readonly begunMs: number;
  /** Undefined where it failed. */
  readonly answeredBy: string | undefined;
}

/** Waits until it is so, and gives how long that took. */
export async function until(isSo: () => boolean | Promise<boolean>): Promise<number> {
  const startMs = performance.now();
  while (!(await isSo())) {
    if (performance.now() - startMs > WITHIN_MS) throw new Error(`never so: ${isSo}`);
    await sleep(2);
  }
  return performance.now() - startMs;
}

/** One backend, as its parent sees it. */
export class Backend {
  readonly name: string;
  readonly process: Child;

  constructor(name: string, seed: string) {
    this.name = name;
    this.process = fork(new URL("backend.ts", import.meta.url), [name, seed]);
  }

  /** Resolves once it has done so. */
  async order(order: Order): Promise<void> {
    await this.process.ask(order);
  }

  seenBy(peer: Peer): Member | undefined {
    return [...peer.members().values()].find(({ info }) => info.name === this.name);
  }
}

/** A cluster under load. */
export class Fleet {
  readonly peers: readonly [Peer, ...Peer[]];
  readonly backends: Backend[] = [];
  /** Since the load began. */
  calls: Call[] = [];
  readonly #ends: (() => unknown)[] = [];

  private constructor(peers: Fleet["peers"]) {
    this.peers = peers;
  }

  /** Three callers, and three backends that stay well. */
  static async start(): Promise<Fleet> {
    const seed = await Peer.start({ address: "127.0.0.1:0" });
    const other = () => Peer.start({ address: "127.0.0.1:0", seeds: [seed.address] });
    const fleet = new Fleet([seed, await other(), await other()]);
    const backends = await Promise.all([fleet.add(), fleet.add(), fleet.add()]);
    for (const backend of backends) await backend.order("be ready");
    await until(() => backends.every((backend) => backend.seenBy(seed)?.phase === "ready"));
    return fleet;
  }

  /** Starts one more backend, which is not ready yet. */
  async add(): Promise<Backend> {
    const backend = new Backend(`backend-${this.backends.length}`, this.peers[0].address);
    this.backends.push(backend);
    await backend.process.messages.next();
    return backend;
  }

  /** From now on so many callers each begin a call that often, whatever became of those before. */
  load(library: Library, callers: number, periodMs: number, deadlineMs = DEADLINE_MS): void {
    this.endLoad();
    const calls: Call[] = [];
    this.calls = calls;
    for (const peer of this.peers.slice(0, callers)) {
      const call =
        library === "undici" ? this.#byUndici(peer, deadlineMs) : this.#byGrpc(peer, deadlineMs);
      const timer = setInterval(async () => {
        const begunMs = performance.now();
        calls.push({ begunMs, answeredBy: await call().catch(() => undefined) });
      }, periodMs);
      this.#ends.push(() => clearInterval(timer));
    }
  }

  /** Waits until that backend has answered so many more calls; gives how long that took. */
  untilCalled({ name }: Backend, count = 1): Promise<number> {
    const from = this.calls.length;
    return until(
      () => this.calls.slice(from).filter(({ answeredBy }) => answeredBy === name).length >= count,
    );
  }

  endLoad(): void {
    for (const end of this.#ends.splice(0)) end();
  }

  async stop(): Promise<void> {
    this.endLoad();
    for (const backend of this.backends) backend.process.kill("SIGKILL");
    await Promise.all(this.peers.map((peer) => peer.stop()));
  }

  #byGrpc(peer: Peer, deadlineMs: number): () => Promise<string | undefined> {
    const scheme = `gossip${this.peers.indexOf(peer)}`;
    registerGossipResolver(peer, { scheme });
    const client = new Client(`${scheme}:///?port=grpc`, credentials.createInsecure());
    this.#ends.push(() => client.close());
    const { path, requestSerialize: write, responseDeserialize: read } = GET_NAME;
    return () =>
      new Promise((resolve) => {
        const options = { deadline: Date.now() + deadlineMs };
        client.makeUnaryRequest(path, write, read, "who", options, (_error, name) => resolve(name));
      });
  }

  #byUndici(peer: Peer, deadlineMs: number): () => Promise<string | undefined> {
    const dispatcher = gossipDispatcher(peer, { port: "http" });
    this.#ends.push(() => dispatcher.close());
    return async () => {
      const signal = AbortSignal.timeout(deadlineMs);
      const { statusCode, body } = await request("http://names/", { dispatcher, signal });
      const name = await body.text();
      return statusCode === 200 ? name : undefined;
    };
  }
}
