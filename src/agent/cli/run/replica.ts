// Runs one replica for `gossip run`: the peer starts before the program, and leaves after it.

import { enableChecks, GossipError, Peer, shutDown, thrownCode } from "gossip/internal/peer.js";
import type { RedisOptions } from "gossip/internal/redis.js";
import type { Logger as PinoLogger } from "pino";
import {
  type AgentParts,
  closeRedis,
  prepareParts,
  type Started,
  startParts,
  stopParts,
} from "../agent/agent-parts.js";
import { FLUSH_MS } from "../agent/agent-run.js";
import { type FullSettings, peerOptionsOf } from "../agent/agent-settings.js";
import { EndSignals } from "../agent/end-signals.js";
import { readKeptInfo } from "../agent/kept-info.js";
import { createLogger } from "../agent/log.js";
import { fileWriter, LogOutput } from "../agent/log-output.js";
import { ChildProgram, type Ending, endAs } from "./child-program.js";
import { peerVariables, redisVariables } from "./program-variables.js";

const STANDARD_ERROR = 2;
/** If the start takes longer than this, a warning says what the replica is waiting for. */
const USUAL_START_MS = 4_000;
const NEVER = new Promise<never>(() => {});

interface ReplicaSetup {
  /** The program and its arguments. */
  readonly words: readonly string[];
  readonly settings: FullSettings;
  readonly isDev: boolean;
  /**
   * Whether the replica runs without production or deployment settings, as on a laptop or in CI. Warnings about deploys
   * are then suppressed.
   */
  readonly isTrial: boolean;
}

/** Runs the replica, and then ends the process as the program has ended. Throws if the peer cannot start. */
export async function runReplica(setup: ReplicaSetup): Promise<never> {
  // The program shares this descriptor and may make it blocking, so the log is written outside the event loop.
  const output = new LogOutput(fileWriter(STANDARD_ERROR));
  const logger = createLogger(setup.settings.logFormat, setup.settings.logLevel, output);
  const ending = await new Replica(setup, logger).run();
  await output.flush(FLUSH_MS);
  return endAs(ending);
}

class Replica {
  readonly #setup: ReplicaSetup;
  readonly #logger: PinoLogger;
  readonly #signals = new EndSignals((signal) => this.#onRepeatedSignal(signal));
  #peer: Peer | undefined;
  #program: ChildProgram | undefined;

  constructor(setup: ReplicaSetup, logger: PinoLogger) {
    this.#setup = setup;
    this.#logger = logger;
  }

  async run(): Promise<Ending> {
    const { settings } = this.#setup;
    const redis = await prepareParts(settings).catch(withPortAdvice);
    const peer = await Promise.race([this.#startPeer(), this.#signals.first]);
    // A signal arrived before the peer had started. No member knows the peer yet, so there is no need to leave.
    if (typeof peer === "string") return peer;
    this.#peer = peer;
    try {
      return await this.#serve({ peer, settings, logger: this.#logger }, redis);
    } catch (error) {
      await peer.leave();
      throw error;
    }
  }

  async #startPeer(): Promise<Peer> {
    const { settings, isDev, isTrial } = this.#setup;
    const logger = this.#logger;
    const saved = await readKeptInfo(settings, (fault) => logger.warn(fault));
    const options = {
      ...peerOptionsOf(settings),
      ...(saved && { info: saved.info }),
      logger,
      dev: isDev,
    };
    if (!isDev) enableChecks(options.address, process.env, { isQuiet: isTrial });
    try {
      return await Peer.start(options);
    } catch (error) {
      if (!isTrial || thrownCode(error) !== "ADDRESS_IN_USE") throw error;
      // Another project on this machine may be using the default port. The user did not ask for it, so take a free
      // port.
      return await Peer.start({ ...options, address: "127.0.0.1:0" });
    }
  }

  async #serve(started: Started, redis: RedisOptions | undefined): Promise<Ending> {
    const parts = await startParts(started, redis);
    const left = parts.admin?.left.then(() => "SIGTERM" as const) ?? NEVER;
    const stopped = Promise.race([this.#signals.first, left]).then((signal) => ({ signal }));
    const slowStart = setTimeout(() => warnOfSlowStart(started), USUAL_START_MS);
    const address = await Promise.race([parts.redis?.listening ?? NEVER, stopped]).finally(() =>
      clearTimeout(slowStart),
    );
    if (typeof address !== "string") {
      await stopParts(parts, () => shutDown(parts.peer, { noticeMs: 0 }));
      return address.signal;
    }

    const program = this.#startProgram(started, address, redis?.password);
    const first = await Promise.race([stopped, program.ended]);
    // A run without deployment settings is expected to lose its keys on exit, so suppress the warning about that.
    if (this.#setup.isTrial && parts.logger.level === "warn") parts.logger.level = "error";
    await stopParts(parts, () =>
      typeof first === "object" ? shutDownWith(program, first.signal, parts) : leaveAtOnce(parts),
    );
    return await program.ended;
  }

  #startProgram(
    { peer, settings, logger }: Started,
    address: string,
    password: string | undefined,
  ): ChildProgram {
    const forRedis = redisVariables(address, password);
    const replaced = Object.keys(forRedis).filter(
      (name) => process.env[name] && process.env[name] !== forRedis[name],
    );
    if (replaced.length > 0) {
      // The old values are not shown, because they may contain a password.
      const message = `replaced ${replaced.join(", ")}: the program uses the cluster's keys at ${address}, and not your Redis server; unset the old value`;
      logger.warn({ replaced }, message);
    }
    const variables = { ...process.env, ...peerVariables(settings, peer.address), ...forRedis };
    this.#program = new ChildProgram(this.#setup.words, variables);
    peer.runtime.checks.programPid = this.#program.pid;
    return this.#program;
  }

  /**
   * A repeated stop signal aborts a last holder's wait for a successor. Without such a wait, the signal is forwarded to
   * the program, or ends this process if the program has not started.
   */
  #onRepeatedSignal(signal: NodeJS.Signals): void {
    if (this.#peer?.runtime.features.stores.endSuccessorWait()) return;
    if (this.#program === undefined) endAs(signal);
    this.#program.pass(signal);
  }
}

/**
 * Leaves after the program has exited by itself. The peer does not wait for a successor, because the platform starts a
 * replacement only after `gossip run` has exited.
 */
async function leaveAtOnce({ peer, redis }: AgentParts): Promise<void> {
  if (redis !== undefined) await closeRedis(redis);
  await peer.leave();
}

/** Runs the shutdown, whose drain is the program's own shutdown. */
async function shutDownWith(
  program: ChildProgram,
  signal: NodeJS.Signals,
  { peer, redis, settings, logger }: AgentParts,
): Promise<void> {
  await shutDown(peer, {
    // The notice lets members that stop together see each other's shutdown. A lone peer has nobody to tell.
    noticeMs: peer.members().size > 1 ? undefined : 0,
    timeoutMs: settings.gracePeriod === undefined ? Infinity : undefined,
    onDrain: async () => {
      program.pass(signal);
      await program.ended;
      if (redis !== undefined) await closeRedis(redis);
    },
    onShutdown: () => {
      if (program.pid === undefined) return;
      const message = `the program still runs after ${signal}, and its Redis commands will fail, because the peer must leave now: make it end sooner, or raise your platform's grace period and GOSSIP_GRACE_PERIOD`;
      logger.warn({ address: peer.address }, message);
    },
  });
}

function warnOfSlowStart({ peer, settings, logger }: Started): void {
  const cause = peer.health().isJoined
    ? "the keys are not ready yet"
    : `this peer waits for its seeds (${settings.seeds.join(", ")}): check GOSSIP_SEEDS and the network, or set GOSSIP_ALONE_AFTER`;
  logger.warn({ address: peer.address }, `the program has not started, because ${cause}`);
}

function withPortAdvice(error: unknown): never {
  if (!(error instanceof GossipError) || error.code !== "ADDRESS_IN_USE") throw error;
  const message = `${error.message}. A Redis server or another gossip run may have the port. To run a script beside a replica, give --one-off`;
  throw new GossipError(error.code, message, { cause: error });
}
