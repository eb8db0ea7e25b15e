// Workers of node:cluster and PM2 share one environment, so they are all configured with the same port and data
// directory. A worker that finds the directory in use takes a free folder in it. With a cluster name, keys or TLS, it
// also takes the next free port, and dials its sibling workers.

import type { Cluster } from "node:cluster";
import { createHash } from "node:crypto";
import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { formatAddress, parseAddress, parseListenAddress } from "../base/core/members/address.js";
import { namedSource, type SeedSource } from "./discovery/seed-source.js";
import { advertisedAddress } from "./options/advertised-address.js";
import type { ResolvedOptions } from "./options/options.js";
import { SNAPSHOT_NAME } from "./storage/data-dir.js";
import type { HeldSocket } from "./storage/local-socket.js";
import { markedPorts, markPort } from "./worker-markers.js";

const MAX_WORKERS = 256;
const OFFSETS = Array.from({ length: MAX_WORKERS }, (_, offset) => offset);

/**
 * Whether this process may fall back to another port and folder. It must be a node:cluster or PM2 worker, or run in
 * development mode, and have neither `listenRetryMs` nor an explicit advertised port.
 */
export function mayMove({ listenRetryMs, advertiseAddress, isDev }: ResolvedOptions): boolean {
  const advertisedPort = parseAddress(advertiseAddress ?? "")?.port;
  if ((listenRetryMs ?? advertisedPort) !== undefined) return false;
  if (isDev || process.env["pm_id"] !== undefined) return true;
  if (process.send === undefined) return false;
  return (process.getBuiltinModule("node:cluster") as unknown as Cluster).isWorker;
}

/**
 * Returns the data directory and the possible worker folders under it, most recently used first. The order matters
 * after a rolling reload of the workers, which leaves one spare folder with stale data: workers then choose that folder
 * last.
 */
export async function workerDirs(dataDir: string): Promise<string[]> {
  const savedAtMs = new Map<string, number>();
  for (const dir of await existingWorkerDirs(dataDir)) {
    const { mtimeMs } = await stat(join(dir, SNAPSHOT_NAME)).catch(() => ({ mtimeMs: 0 }));
    savedAtMs.set(dir, mtimeMs);
  }
  return possibleDirs(dataDir).sort((a, b) => (savedAtMs.get(b) ?? 0) - (savedAtMs.get(a) ?? 0));
}

export async function existingWorkerDirs(dataDir: string): Promise<string[]> {
  const names = await readdir(dataDir).catch(() => []);
  const existing = new Set([dataDir, ...names.map((name) => join(dataDir, name))]);
  return possibleDirs(dataDir).filter((dir) => existing.has(dir));
}

function possibleDirs(dataDir: string): string[] {
  return OFFSETS.map((offset) => (offset === 0 ? dataDir : join(dataDir, `w${offset}`)));
}

/** A range of ports for the worker processes on one machine. Each worker listens on one port of the range. */
export class WorkerPorts {
  readonly addresses: readonly string[];
  readonly #options: ResolvedOptions;
  readonly #ports: readonly number[];
  readonly #first: number;
  readonly #prefix: string;
  #marker: HeldSocket | undefined;

  /**
   * Returns the port range for a worker, or undefined if the configured port is 0 (random). Also returns undefined
   * without a cluster name, keys or TLS, because a peer on a neighbouring port could then belong to another cluster.
   */
  static of(options: ResolvedOptions): WorkerPorts | undefined {
    const { address, cluster, keys, tls } = options;
    const isGuarded = cluster !== "" || (keys ?? tls) !== undefined;
    return isGuarded && parseAddress(address) ? new WorkerPorts(options) : undefined;
  }

  private constructor(options: ResolvedOptions) {
    const { address, cluster } = options;
    const { host = "", port = 0 } = parseListenAddress(address) ?? {};
    this.#ports = OFFSETS.map((offset) => port + offset).filter((each) => each <= 65_535);
    this.addresses = this.#ports.map((each) => formatAddress(host, each));
    this.#options = options;
    this.#first = port;
    const hash = createHash("sha256").update(`${address} ${cluster}`).digest("hex");
    this.#prefix = `gossip-worker-${hash.slice(0, 16)}-`;
  }

  /**
   * Publishes this worker's port, unless it is the configured one, so that the other workers on this machine (its
   * siblings) can discover it. Returns a seed source that lists the siblings. The worker on the configured port gets no
   * source if it finds no sibling.
   */
  async occupy(port: number): Promise<SeedSource[]> {
    if (port === this.#first) {
      if ((await markedPorts(this.#prefix, this.#ports)).length === 0) return [];
    } else {
      // The marker is a local socket that advertises this worker's port. If it cannot be created, the other workers do
      // not discover this worker, but this worker still dials them.
      this.#marker = await markPort(this.#prefix, port).catch(() => undefined);
    }
    const name = `workers://${advertisedAddress(this.#options, this.#first)}`;
    return [namedSource(name, () => this.#siblings(port))];
  }

  /** The addresses of the running workers that do not have the configured port. After a reload, none may have it. */
  async movedWorkers(): Promise<string[]> {
    const ports = await markedPorts(this.#prefix, this.#ports);
    return ports.map((port) => advertisedAddress(this.#options, port));
  }

  release(): void {
    void this.#marker?.release();
  }

  async #siblings(port: number): Promise<string[]> {
    const upToOwn = OFFSETS.slice(0, port - this.#first + 1).map((offset) => this.#first + offset);
    const here = [...upToOwn, ...(await markedPorts(this.#prefix, this.#ports))];
    // For each seed that has the workers' configured port, also dial this worker's port number on the seed's machine.
    // The configured port may be unused there, if its worker was removed by scaling down.
    const seeds = port === this.#first ? [] : this.#options.seeds.map(parseAddress);
    return [
      ...here.map((each) => advertisedAddress(this.#options, each)),
      ...seeds.flatMap((seed) =>
        seed?.port === this.#first ? formatAddress(seed.host, port) : [],
      ),
    ];
  }
}
