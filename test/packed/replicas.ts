// Runs two processes of one application, plus a peer that observes their stores without holding any shard.

import { setTimeout as pause } from "node:timers/promises";
import { Peer } from "gossip";
import { expect, onTestFinished } from "vitest";
import { type Child, start } from "../support/child.js";
import { freePorts } from "../support/hosts.js";

export const PATIENCE = { timeout: 120_000, interval: 100 };
export const ENVIRONMENT = {
  NODE_ENV: "production",
  NODE_PATH: undefined,
  TEST: undefined,
  NEXT_TELEMETRY_DISABLED: "1",
  SECRET: "a secret of at least thirty-two characters",
};

export class Replicas {
  readonly children: Child[] = [];
  readonly urls: string[] = [];
  readonly watcher: Peer;
  /** The path of the program that runs the replicas. */
  runtime = process.execPath;
  readonly #cwd: string;
  readonly #argv: readonly string[];

  constructor(watcher: Peer, cwd: string, argv: readonly string[]) {
    this.watcher = watcher;
    this.#cwd = cwd;
    this.#argv = argv;
  }

  static async of(cwd: string, ...argv: readonly string[]): Promise<Replicas> {
    const watcher = await Peer.start({ address: "127.0.0.1:0" });
    onTestFinished(() => watcher.stop());
    return new Replicas(watcher, cwd, argv);
  }

  async startBoth(): Promise<void> {
    await this.start(0);
    await this.start(1);
  }

  /** Starts the replica with this index, and resolves when it answers HTTP requests. */
  async start(index: number, variables: object = {}): Promise<void> {
    const [port] = await freePorts(1);
    const peer = { GOSSIP_LISTEN: "127.0.0.1:0", GOSSIP_SEEDS: this.watcher.address };
    const env = { ...ENVIRONMENT, ...peer, PORT: `${port}`, ...variables };
    const child = start(this.runtime, this.#argv, { cwd: this.#cwd, env });
    onTestFinished(() => child.stop());
    this.children[index] = child;
    this.urls[index] = `http://127.0.0.1:${port}`;
    await expect.poll(() => child.hasEnded || this.fetch(index, "/unknown"), PATIENCE).toBeTruthy();
    expect(child.hasEnded, child.stderr).toBe(false);
  }

  fetch(index: number, path: string, init: RequestInit = {}): Promise<Response> {
    return fetch(this.urls[index] + path, {
      ...init,
      headers: { connection: "close", ...init.headers },
    });
  }

  /**
   * Waits until both replicas hold a copy of every shard, and the observing peer lists no stopped replica as a member.
   */
  async backedUp(): Promise<void> {
    const states = () =>
      this.watcher
        .storeStats()
        .map((store) => [store.holders.length, store.shardsWithoutBackup].join());
    await expect
      .poll(() => [this.watcher.members().size, ...new Set(states())], PATIENCE)
      .toEqual([3, "2,0"]);
  }

  /** Starts replicas 2 and 3, and stops both old replicas as soon as the new ones answer. */
  async replaceBoth(variables: object = {}): Promise<void> {
    await Promise.all([this.start(2, variables), this.start(3, variables)]);
    const old = this.children.slice(0, 2);
    for (const child of old) child.kill("SIGTERM");
    await Promise.all(old.map((child) => child.ended));
  }

  /**
   * Restarts both replicas one after the other, and then kills replica 0. Calls `check` with the index of a running
   * replica during each shutdown, after each restart, and before and after the kill.
   */
  async restartAndKill(check: (index: number) => Promise<void>): Promise<void> {
    for (const index of [0, 1]) {
      await this.backedUp();
      const child = this.children[index];
      child.kill("SIGTERM");
      while (!child.hasEnded) await Promise.all([check(1 - index), pause(200)]);
      expect(await child.ended).toMatchObject({
        signal: "SIGTERM",
        stderr: expect.not.stringContaining("Gossip"),
      });
      await expect.poll(() => this.watcher.members().size, PATIENCE).toBe(2);
      await this.start(index);
      await check(index);
    }
    await this.backedUp();
    await check(0);
    await this.children[0].stop();
    await check(1);
  }
}
