// Runs an agent from its start to its exit. With a program, it is `gossip run`.

import {
  DEFAULT_GRACE_PERIOD_MS,
  type Ending,
  firstAndLater,
  isCtrlC,
  observedProject,
  Peer,
  type PeerOptions,
  processSignals,
  Shutdown,
  STOP_SIGNALS,
  thrownText,
} from "gossip/internal/peer.js";
import type { RedisOptions } from "gossip/internal/redis.js";
import type { Logger as PinoLogger } from "pino";
import { EXIT_OK } from "../common/exit-codes.js";
import { formatDuration } from "../output/output.js";
import { type AgentParts, closeRedis, prepareParts, startParts, stopParts } from "./agent-parts.js";
import type { ConfigSource } from "./agent-reload.js";
import { peerOptionsOf } from "./agent-settings.js";
import { readKeptInfo } from "./kept-info.js";
import { openLog } from "./log.js";
import { killPrograms } from "./program-run.js";
import type { GivenSettings } from "./settings-precedence.js";

/** The `noticeMs` of an agent that has no Redis port, or is the only member. */
const SHORT_NOTICE_MS = 100;
const NEVER = new Promise<never>(() => {});
/**
 * How long a last holder allows for its successor's program to start. A replica starts its program only once it has the
 * keys, and cannot detect when that program begins to serve.
 */
const PROGRAM_START_MS = 15_000;

/** The program that an agent runs. */
export interface Program {
  /** Whether the program has started, and has not ended. */
  readonly isRunning: boolean;
  /** How the program last ended. */
  readonly ending: Ending | undefined;
  startPeer(options: PeerOptions): Promise<Peer>;
  /** Starts the program once the keys are ready. Resolves when it has ended for good. */
  run(parts: AgentParts, redis: RedisOptions | undefined): Promise<void>;
  /** Called when the shutdown begins. From then on, the program is not started. */
  onShutdown(): void;
  /** Passes a stop signal on, and resolves once the program has ended. `leftMs` is the rest of the grace period. */
  stop(signal: NodeJS.Signals, leftMs: number): Promise<void>;
}

export interface AgentSetup extends Omit<GivenSettings, "origins"> {
  readonly config?: ConfigSource | undefined;
  readonly program?: Program;
}

/** Runs an agent until it has left the cluster, and then exits the process. Throws if the agent cannot start. */
export async function runAgent(setup: AgentSetup): Promise<never> {
  const { settings, program } = setup;
  // Standard output belongs to the program.
  const log = openLog(settings.logFormat, settings.logLevel, program === undefined ? 1 : 2);
  return end(await new Agent(setup, log.logger).run().finally(log.close));
}

/** A further signal can end the process before its `exit` listeners have killed the programs. */
function end(ending: Ending): never {
  killPrograms();
  return processSignals.end(ending);
}

class Agent {
  readonly #setup: AgentSetup;
  readonly #logger: PinoLogger;
  readonly #stopSignal = new Promise<NodeJS.Signals>((resolve) => {
    const onSignal = firstAndLater(resolve, (signal) => this.#onLaterSignal(signal));
    // Container images name each of these as their `STOPSIGNAL`.
    processSignals.listen([...STOP_SIGNALS, "SIGQUIT"], onSignal);
  });
  /** Reloads the settings on SIGHUP. Undefined under `gossip run`, which passes SIGHUP to the program. */
  readonly #hangups: Hangups | undefined;
  #shutdown: Shutdown | undefined;
  #isDraining = false;

  constructor(setup: AgentSetup, logger: PinoLogger) {
    this.#setup = setup;
    this.#logger = logger;
    this.#hangups = setup.program === undefined ? new Hangups(logger) : undefined;
  }

  async run(): Promise<Ending> {
    const { settings, config } = this.#setup;
    const logger = this.#logger;
    const redis = await prepareParts(settings, this.#setup.program !== undefined);
    const peer = await Promise.race([this.#startPeer(), this.#stopSignal]);
    if (typeof peer === "string") {
      // No member knows the peer yet, so there is no need to leave.
      logger.info({ reason: peer }, `ended by ${peer} before it had started`);
      return this.#endingAfter(peer);
    }
    try {
      return await this.#serve(await startParts({ peer, settings, logger }, redis, config), redis);
    } catch (error) {
      // Without the leave, the other members would suspect that the peer has failed.
      await peer.leave();
      throw error;
    }
  }

  async #startPeer(): Promise<Peer> {
    const { settings, projectDir, program } = this.#setup;
    const logger = this.#logger;
    const saved = await readKeptInfo(settings, (fault) => logger.warn(fault));
    let options = { ...peerOptionsOf(settings), ...(saved && { info: saved.info }), logger };
    if (program !== undefined) return await program.startPeer(options);
    if (projectDir !== undefined) {
      const access = settings.adminStores ? "with" : "without";
      const message = `GOSSIP_DEV is set: this agent joins the project's processes that use ${projectDir}, on loopback only, ${access} access to their stores`;
      logger.info({ projectDir }, message);
      options = { ...options, dev: true, seeds: [observedProject(projectDir)] };
    }
    const peer = await Peer.start(options);
    peer.runtime.checks.isAgent = true;
    return peer;
  }

  async #serve(parts: AgentParts, redis: RedisOptions | undefined): Promise<Ending> {
    const { peer, admin, settings, logger } = parts;
    const { address } = peer;
    this.#hangups?.handle(() => void parts.reload.reload());
    // This rejects if the Redis port cannot listen.
    const running =
      this.#setup.program?.run(parts, redis) ?? parts.redis?.listening.then(() => NEVER);
    const signal = await Promise.race([this.#stopSignal, admin?.left ?? NEVER, running ?? NEVER]);
    const reason =
      signal ?? (this.#setup.program ? "its program" : "a request to the admin service");
    if (signal !== undefined) {
      const within = formatDuration(settings.gracePeriod ?? DEFAULT_GRACE_PERIOD_MS);
      logger.info(
        { address, reason },
        `leaving because of ${reason}: the others are told, within ${within}`,
      );
    }
    await this.#shutDown(parts, signal ?? undefined);
    logger.info({ address, reason }, "ended");
    return this.#endingAfter(signal ?? "SIGTERM");
  }

  /**
   * Runs the shutdown. Without a signal it waits for no successor, because the platform then starts a replacement only
   * after this process has ended.
   */
  async #shutDown(parts: AgentParts, signal: NodeJS.Signals | undefined): Promise<void> {
    const { peer, redis, outOfTime } = parts;
    const { program } = this.#setup;
    const awaitsSuccessor = signal !== undefined && !isCtrlC(signal);
    // The notice lets members that stop together see each other's shutdown, before they close their Redis ports.
    const shortNoticeMs = awaitsSuccessor ? SHORT_NOTICE_MS : 0;
    const hasNotice = awaitsSuccessor && redis !== undefined && peer.members().size > 1;
    // The drain has no deadline, so that the program keeps Redis until it has ended. The keys have moved by then.
    const drain = async (): Promise<void> => {
      this.#isDraining = true;
      await program?.stop(signal ?? "SIGTERM", shutdown.leftMs("leave"));
      if (redis !== undefined) await closeRedis(redis);
    };
    program?.onShutdown();
    const noticeMs = hasNotice ? undefined : shortNoticeMs;
    const part = { peer, noticeMs, drain, successorStartMs: program && PROGRAM_START_MS };
    const shutdown: Shutdown = new Shutdown(part, { awaitsSuccessor });
    this.#shutdown = shutdown;
    const timer = setTimeout(() => outOfTime.abort(), shutdown.leftMs("leave"));
    await stopParts(parts, () => shutdown.ended.then(() => peer.stop()));
    clearTimeout(timer);
  }

  /**
   * Handles a repeated stop signal. It ends a last holder's wait for a successor. Without such a wait, it ends this
   * process if no program runs, and is passed to a program that is already being stopped.
   */
  #onLaterSignal(signal: NodeJS.Signals): void {
    const { program } = this.#setup;
    if (this.#shutdown?.skipSuccessorWait()) return;
    if (!program?.isRunning) end(this.#endingAfter(signal));
    if (this.#isDraining) void program.stop(signal, this.#shutdown?.leftMs("leave") ?? 0);
  }

  #endingAfter(signal: NodeJS.Signals): Ending {
    const { program } = this.#setup;
    return program === undefined ? EXIT_OK : (program.ending ?? signal);
  }
}

/** Listens for SIGHUP. A signal that arrives before there is a handler is delivered later. */
class Hangups {
  #handler: (() => void) | undefined;
  #isWaiting = false;
  readonly #logger: PinoLogger;

  constructor(logger: PinoLogger) {
    this.#logger = logger;
    processSignals.listen(["SIGHUP"], () => this.#onHangup());
  }

  handle(handler: () => void): void {
    this.#handler = handler;
    if (this.#isWaiting) this.#onHangup();
  }

  /**
   * Runs the SIGHUP handler, or remembers the signal if there is no handler yet. Never throws, because a failed reload
   * must not end the agent.
   */
  #onHangup(): void {
    if (this.#handler === undefined) {
      this.#isWaiting = true;
      return;
    }
    try {
      this.#handler();
    } catch (error) {
      const reason = thrownText(error);
      this.#logger.error({ reason }, `SIGHUP did nothing: ${reason}`);
    }
  }
}
