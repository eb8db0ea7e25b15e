// A simulated cluster that records what its shards and singletons do.

import type {
  GossipError,
  PeerOptions,
  Shards,
  ShardsOptions,
  SingletonFunction,
  SingletonOptions,
} from "gossip";
import { expect } from "vitest";
import { Simulator } from "../../../src/simulator/index.js";
import { settle } from "../support/settle.js";

export const never = () => new Promise<never>(() => {});
export const fail = () => Promise.reject(new Error("no database"));
export const textOf = (bytes?: Uint8Array) => Buffer.from(bytes ?? []).toString();

interface Note {
  text: string;
}

/**
 * Starts a cluster whose members' placement weights fall steeply with their index. Among the members that can hold a
 * shard, the one with the lowest index therefore gets it.
 */
export async function startScene(peers: number, options: Partial<PeerOptions> = {}) {
  const scene = new OwnershipScene({ seed: 1, peers, options });
  for (const [index, { peer }] of scene.peers.entries())
    peer.update({ metadata: { weight: `${1e6 / 1_000 ** index}` } });
  await scene.runForAsync(3_000);
  return scene;
}

class OwnershipScene extends Simulator {
  /** A log of shard and singleton events. Each line begins with the index of the peer. */
  readonly happened: string[] = [];
  readonly errors: GossipError[] = [];
  readonly sets: Shards<Note>[] = [];

  /**
   * Makes these peers eligible to hold the shards named "notes". By default there is one shard, and its state holds a
   * string.
   */
  async hold(indexes: number[], options: Partial<ShardsOptions<Note>> = {}): Promise<void> {
    for (const index of indexes) {
      const set = this.peer(index).peer.shards<Note>("notes", {
        count: 1,
        open: (_shard, bytes) => {
          this.happened.push(`${index} opens ${bytes === undefined ? "empty" : textOf(bytes)}`);
          return { text: textOf(bytes) };
        },
        close: ({ text }, _shard, { reason }) => {
          this.happened.push(`${index} closes: ${reason}`);
          return Buffer.from(text);
        },
        onError: (error) => this.errors.push(error),
        ...options,
      });
      set.handle("append", {}, async (note, task) => {
        const { letter, takesMs } = JSON.parse(textOf(task));
        this.happened.push(`${index} appends ${letter}`);
        if (takesMs > 0) await this.delay(takesMs);
        note.text += letter;
        return note.text;
      });
      this.sets[index] = set;
      await this.runForAsync(100);
    }
  }

  /**
   * Sends a request that appends `letter` to the shard's text. Resolves with the resulting text. If the request fails,
   * resolves with the error's reason or code.
   */
  send(index: number, letter: string, { key = "key", takesMs = 0, ...options } = {}) {
    this.sets[index] ??= this.peer(index).peer.shards("notes", { count: 1 });
    return this.sets[index]
      .request(key, "append", { letter, takesMs }, options)
      .catch(({ reason, code }) => reason ?? code);
  }

  append(index: number, letter: string, options = {}): Promise<unknown> {
    return settle(this, this.send(index, letter, options));
  }

  /**
   * Makes the peer with this index eligible to run the singleton "job", and logs each start and abort of its function.
   */
  async runJob(index: number, work: SingletonFunction = () => {}, options: SingletonOptions = {}) {
    const recorded: SingletonFunction = (context) => {
      this.happened.push(`${index} starts with token ${context.token}`);
      context.signal.addEventListener("abort", () => this.happened.push(`${index} is aborted`));
      return work(context);
    };
    const onError = (error: GossipError) => this.errors.push(error);
    const job = this.peer(index).peer.singleton("job", recorded, { onError, ...options });
    await this.runForAsync(50);
    return job;
  }

  /** Partitions these peers from the rest, and runs long enough for each side to take over the other side's shards. */
  async splitOff(...indexes: number[]): Promise<void> {
    const side = indexes.map((index) => this.peer(index));
    this.partition(
      side,
      this.peers.filter((peer) => !side.includes(peer)),
    );
    await this.runForAsync(20_000);
  }

  /** Runs until a new log line begins with `text`, and returns the elapsed time. */
  async timeUntil(text: string): Promise<number> {
    const [startMs, from] = [this.nowMs, this.happened.length];
    const hasHappened = () => this.happened.slice(from).some((line) => line.startsWith(text));
    while (!hasHappened() && this.nowMs < startMs + 60_000) await this.runForAsync(50);
    expect(hasHappened(), `"${text}" after ${this.happened.join(", ")}`).toBe(true);
    return this.nowMs - startMs;
  }

  delay(durationMs: number): Promise<void> {
    return new Promise((resolve) => this.after(durationMs, resolve));
  }

  get codes(): string[] {
    return [...new Set(this.errors.map(({ code }) => code))];
  }

  get openCounts(): number[] {
    return this.running.map(({ peer }) => peer.stats().shardsOpen);
  }
}
