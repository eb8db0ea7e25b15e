// Implements `detector: "worker"`: starts and stops the thread that runs a peer's links, probes and membership.

import { once } from "node:events";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Worker, type WorkerOptions } from "node:worker_threads";
import { GossipError } from "../../base/core/errors.js";
import { thrownText } from "../../base/core/thrown.js";
import { SILENT_LOGGER } from "../../base/logger.js";
import {
  clearInterval,
  monotonicMs,
  queueMicrotask,
  setInterval,
} from "../../base/platform-timers.js";
import type { EngineListener } from "../../membership/driver/driver.js";
import type { Environment } from "../../transport/host/environment.js";
import type { EngineApi } from "../engine/engine.js";
import type { EngineOrder, NewMesh } from "../engine/engine-setup.js";
import { InThreadNetwork } from "../network/in-thread-network.js";
import type { ServedHealth } from "../network/peer-health.js";
import type { NetworkFigures, PeerNetwork } from "../network/peer-setup.js";
import type { ResolvedOptions } from "../options/options.js";
import { expiredMessage } from "../security/certificate-expiry.js";
import { givenTls } from "../security/tls-files.js";
import { HEARTBEAT_MS } from "./blocked-thread.js";
import { ApplicationChannel } from "./thread-channel.js";
import type { WorkerNotices, WorkerSetup } from "./worker-contract.js";
import { WorkerEngine } from "./worker-engine.js";
import type { WorkerHost } from "./worker-host.js";

/**
 * The size of the worker's young-generation heap. The worker allocates little, and V8's default would use several times
 * as much memory.
 */
const YOUNG_GENERATION_MB = 3;

/** The application thread's handle on a network that runs in a worker. */
export class WorkerNetwork implements PeerNetwork {
  readonly environment: Environment;
  readonly tls: PeerNetwork["tls"];
  readonly keys: PeerNetwork["keys"];
  /**
   * A network object that provides services such as timers and DNS look-ups for the application's thread. It never
   * listens on a port.
   */
  readonly #local: InThreadNetwork;
  readonly #notices: Partial<WorkerNotices>;
  readonly #channel: ApplicationChannel<WorkerHost>;
  readonly #worker: Worker;
  readonly #heartbeat: NodeJS.Timeout;
  #health: (() => ServedHealth) | undefined;
  #engine: WorkerEngine | undefined;
  #listener: EngineListener | undefined;
  #heartbeatAtMs = monotonicMs();
  #isHealthDue = false;
  #final: NetworkFigures | undefined;

  private constructor(resolved: ResolvedOptions) {
    const {
      logger,
      arbiter: _arbiter,
      health: _health,
      signal: _signal,
      seedSources: _sources,
      ...options
    } = resolved;
    this.#local = new InThreadNetwork(resolved);
    this.environment = this.#local.environment;
    this.#notices = { log: (level, fields, message, kind) => logger[level](fields, message, kind) };
    this.#channel = new ApplicationChannel(this.#notices);
    const { handles } = this.#channel;
    const heartbeats = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
    const workerOptions: WorkerOptions = {
      workerData: {
        handles,
        heartbeats,
        options,
        hasLogger: logger !== SILENT_LOGGER,
      } satisfies WorkerSetup,
      transferList: [handles.port, handles.answers],
      // Do not inherit the application's loaders and command-line flags.
      execArgv: [],
      ...withoutNodeOptions(),
      resourceLimits: { maxYoungGenerationSizeMb: YOUNG_GENERATION_MB },
    };
    // Avoid `new Worker(...)`, because Turbopack treats its argument as an import and fails to resolve it.
    this.#worker = Reflect.construct(Worker, [workerFile(), workerOptions]);
    this.#heartbeat = setInterval(() => this.#beat(heartbeats), HEARTBEAT_MS);
    // If the worker exits, pending calls are rejected, and later calls that need an answer fail with STOPPED.
    this.#worker.once("exit", () => {
      clearInterval(this.#heartbeat);
      this.#channel.close();
      this.#notices.onLeaveEnded?.();
    });
    if (options.keys !== undefined)
      this.keys = {
        reload: (keys) => this.#channel.ask("reloadKeys", keys),
        ids: () => this.#channel.ask("keyIds"),
      };
    this.tls = options.tls && {
      fault: (nowMs) => expiredMessage(this.figures().certificateExpiresAt ?? 0, nowMs),
      reload: async (tls) => {
        await this.#channel.ask("reloadTls", tls && givenTls(tls));
        this.#sendHealthSoon();
      },
    };
  }

  /**
   * Starts the worker and opens the network in it. After this, an uncaught error in the worker ends the process, as it
   * would without a worker.
   */
  static async open(options: ResolvedOptions): Promise<WorkerNetwork> {
    const over = new AbortController();
    let network: WorkerNetwork | undefined;
    try {
      network = new WorkerNetwork(options);
      await Promise.race([network.#channel.ask("open"), once(network.#worker, "exit", over)]);
      return network;
    } catch (cause) {
      if (network !== undefined) await network.#end();
      if (cause instanceof GossipError) throw cause;
      const message = `detector "worker" cannot start its thread (${thrownText(cause)}): allow workers, and keep the package gossip out of your bundle`;
      const error = new GossipError("INVALID_OPTION", message, { cause });
      throw error;
    } finally {
      over.abort();
    }
  }

  listen(address: string): Promise<number> {
    return this.#channel.ask("listen", address);
  }

  suggest(source: string, addresses: readonly string[]): void {
    this.#channel.call("suggest", source, addresses);
  }

  serveHealth(health: () => ServedHealth): void {
    this.#health = health;
    this.#sendHealthSoon();
  }

  announceShutdown(): void {
    if (!this.#channel.isClosed) this.#channel.post("announceShutdown");
  }

  newEngine(order: EngineOrder, newMesh: NewMesh): EngineApi {
    const isAllowed = this.#local.allowedBeside(order.address);
    const engine = new WorkerEngine(this.#channel, order, (base) =>
      newMesh({ ...base, isAllowed }),
    );
    Object.assign(
      this.#notices,
      this.#local.barrier.each(engine.notices(() => this.#sendHealthSoon())),
    );
    this.#engine = engine;
    this.#listener = order.listener;
    return engine.api;
  }

  figures(): NetworkFigures {
    const figures = this.#final ?? this.#channel.call("figures");
    return { ...figures, faults: figures.faults + this.#local.barrier.faults };
  }

  async close(): Promise<void> {
    try {
      await this.#channel.ask("close");
      this.#engine?.keepFinal();
      this.#final = this.#channel.call("figures");
    } catch (error) {
      // Ignore the error if the worker has died, because there is then nothing left to close.
      if (!this.#channel.isClosed) throw error;
    } finally {
      await this.#end();
    }
  }

  /**
   * Increments the heartbeat counter, and reports a stall if this timer fired late. The membership engine cannot
   * measure stalls of the application's thread itself, because it runs in the worker thread.
   */
  #beat(heartbeats: Int32Array): void {
    Atomics.add(heartbeats, 0, 1);
    const now = monotonicMs();
    const lateMs = now - this.#heartbeatAtMs - HEARTBEAT_MS;
    this.#heartbeatAtMs = now;
    if (lateMs > 0) this.#listener?.onStalled?.(lateMs);
  }

  async #end(): Promise<void> {
    await Promise.all([this.#worker.terminate(), this.#local.close()]);
  }

  #sendHealthSoon(): void {
    if (this.#isHealthDue) return;
    this.#isHealthDue = true;
    queueMicrotask(() => {
      this.#isHealthDue = false;
      if (!this.#channel.isClosed)
        this.#channel.post("setJoined", this.#health?.().isJoined === true);
    });
  }
}

/**
 * Removes NODE_OPTIONS from the worker's environment, because preloaded modules would run again in the worker and might
 * start a peer. Under Yarn's Plug'n'Play the variable is kept, because the worker needs it to load this package from an
 * archive.
 */
function withoutNodeOptions(): Pick<WorkerOptions, "env"> {
  const { NODE_OPTIONS: _flags, ...env } = process.env;
  return process.versions["pnp"] === undefined ? { env } : {};
}

/**
 * Returns the path of the worker's entry file, resolved from the bundle chunk that contains this code. The chunk's path
 * comes from a stack trace, because `import.meta` is a syntax error in tools that compile this package to CommonJS,
 * such as Jest.
 */
function workerFile(): string {
  const { prepareStackTrace, stackTraceLimit } = Error;
  Error.stackTraceLimit = 1;
  Error.prepareStackTrace = (_, [site]) => site?.getFileName();
  const { stack: here = "" } = new Error("here");
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  return join(
    here.startsWith("file:") ? fileURLToPath(here) : here,
    "../../peer/worker/worker-main.cjs",
  );
}
