// Runs `gossip agent` from its start to its exit, and handles the signals for reload and shutdown.

import {
  checkStart,
  observedProject,
  Peer,
  resolveOptions,
  shutDown,
  thrownText,
} from "gossip/internal/peer.js";
import type { RedisOptions } from "gossip/internal/redis.js";
import type { Logger as PinoLogger } from "pino";
import { resolveAdminOptions } from "../../admin/common/options.js";
import { EXIT_FAILURE, EXIT_OK, type ExitCode } from "../common/exit-codes.js";
import { formatDuration } from "../output/output.js";
import {
  type AgentParts,
  adminOptionsOf,
  closeRedis,
  prepareParts,
  type Started,
  startParts,
  stopParts,
} from "./agent-parts.js";
import { redisOptionsOf } from "./agent-redis.js";
import type { ConfigSource } from "./agent-reload.js";
import { type FullSettings, peerOptionsOf, topicOf } from "./agent-settings.js";
import { EndSignals } from "./end-signals.js";
import { readKeptInfo } from "./kept-info.js";
import { createLogger } from "./log.js";
import { LogOutput } from "./log-output.js";
import type { GivenSettings } from "./settings-precedence.js";

/** How long shutdown may take after the leave has finished or timed out. */
export const STOP_GRACE_MS = 5_000;
/**
 * Extra time that an agent with stores gets to leave the cluster, so that it can hand over and save its copies of their
 * shards.
 */
export const STORES_HAND_OVER_MS = 120_000;
/** How long flushing the log may take. */
export const FLUSH_MS = 1_000;
const NEVER = new Promise<never>(() => {});

/** Runs an agent until it has left the cluster, and then exits the process. Throws if the agent cannot start. */
export async function runAgent(
  { settings, projectDir }: GivenSettings,
  config: ConfigSource | undefined,
): Promise<void> {
  const output = new LogOutput();
  const logger = createLogger(settings.logFormat, settings.logLevel, output);
  // Listen for signals first: otherwise a signal during startup would end the process silently.
  let peer: Peer | undefined;
  const signals: EndSignals = new EndSignals(() => {
    if (!peer?.runtime.features.stores.endSuccessorWait()) exit(EXIT_OK, signals);
  });
  const hangups = new Hangups(logger);
  const redis = await prepareParts(settings);
  const starting = startPeer({ settings, logger }, projectDir);
  const started = await Promise.race([starting, signals.first]);
  if (typeof started === "string") {
    // No member knows the peer yet, so there is no need to leave.
    logger.info({ reason: started }, `ended by ${started} before it had started`);
  } else {
    peer = started;
    await runOrLeave({ peer, settings, logger }, { config, redis, signals, hangups });
  }
  await output.flush(FLUSH_MS);
  exit(EXIT_OK, signals);
}

/**
 * Validates the settings and their files, and throws the error that a real start would throw. It is safe to run next to
 * a running agent.
 */
export async function checkAgent(settings: FullSettings): Promise<void> {
  if (settings.admin !== "none") resolveAdminOptions(await adminOptionsOf(settings));
  await redisOptionsOf(settings);
  const options = peerOptionsOf(settings);
  await checkStart(options);
  const [handlers, listeners] = [Object.keys(settings.handlers), Object.keys(settings.listeners)];
  if (handlers.length + listeners.length === 0) return;
  // Start a temporary peer to validate the configured handlers and topics, because only a running peer enforces all the
  // rules on their names and their number.
  const { limits, failureDetection } = options;
  const peer = await Peer.start({ address: "127.0.0.1:0", limits, failureDetection });
  try {
    for (const name of handlers) peer.handle(name, {}, () => {});
    for (const key of listeners) peer.topic(topicOf(key) ?? key).subscribe();
  } finally {
    await peer.stop();
  }
}

async function startPeer(
  { settings, logger }: Omit<Started, "peer">,
  projectDir: string | undefined,
): Promise<Peer> {
  const saved = await readKeptInfo(settings, (fault) => logger.warn(fault));
  const options = { ...peerOptionsOf(settings), logger };
  if (projectDir !== undefined) {
    const access = settings.adminStores ? "with" : "without";
    const message = `GOSSIP_DEV is set: this agent joins the project's processes that use ${projectDir}, on loopback only, ${access} access to their stores`;
    logger.info({ projectDir }, message);
    return await Peer.start({ ...options, dev: true, seeds: [observedProject(projectDir)] });
  }
  return await Peer.start(saved === undefined ? options : { ...options, info: saved.info });
}

/** What a running agent needs beside its settings: its config file, its Redis options and its signal listeners. */
interface AgentInputs {
  readonly config: ConfigSource | undefined;
  readonly redis: RedisOptions | undefined;
  readonly signals: EndSignals;
  readonly hangups: Hangups;
}

/**
 * Runs the agent, and leaves the cluster if an error ends the run. Without the leave, the other members would suspect
 * that the peer has failed.
 */
async function runOrLeave(started: Started, heard: AgentInputs): Promise<void> {
  try {
    await run(started, heard);
  } catch (error) {
    await started.peer.leave();
    throw error;
  }
}

async function run(
  started: Started,
  { config, redis, signals, hangups }: AgentInputs,
): Promise<void> {
  started.peer.runtime.checks.isAgent = true;
  const parts = await startParts(started, redis, config);
  hangups.handle(() => void parts.reload.reload());
  // The agent ends if its Redis port cannot listen.
  const redisFailure = parts.redis?.listening.then(() => NEVER) ?? NEVER;
  const signal = await Promise.race([signals.first, parts.admin?.left ?? NEVER, redisFailure]);
  const reason = signal ?? "a request to the admin service";
  if (signal !== undefined) logLeaving(reason, parts);
  await end(reason, parts, signals);
}

/** Exits the process, even if work is still running. A signal during the exit takes effect immediately. */
function exit(code: ExitCode, signals: EndSignals): never {
  signals.release();
  process.exit(code);
}

/** Listens for SIGHUP. A signal that arrives before there is a handler is delivered later. */
class Hangups {
  #handler: (() => void) | undefined;
  #isWaiting = false;
  readonly #logger: PinoLogger;

  constructor(logger: PinoLogger) {
    this.#logger = logger;
    process.on("SIGHUP", () => this.#onHangup());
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

function logLeaving(reason: string, { peer, settings, logger }: Started): void {
  const within = formatDuration(settings.gracePeriod ?? leaveTimeoutMsOf(settings));
  const message = `leaving because of ${reason}: the others are told, within ${within}`;
  logger.info({ address: peer.address, reason }, message);
}

function leaveTimeoutMsOf(settings: FullSettings): number {
  return resolveOptions(peerOptionsOf(settings)).timing.leaveTimeoutMs;
}

/** Returns a shutdown's deadlines: it kills the `--on` programs after `listenersMs`, and exits after `boundMs`. */
function deadlinesOf(settings: FullSettings): { listenersMs: number; boundMs: number } {
  const { gracePeriod } = settings;
  if (gracePeriod !== undefined) {
    const marginMs = Math.min(FLUSH_MS, gracePeriod / 5);
    return { listenersMs: gracePeriod - 2 * marginMs, boundMs: gracePeriod - marginMs };
  }
  const leaveMs = leaveTimeoutMsOf(settings);
  // Allow time for running requests, which finish before the peer announces its leave.
  const drainMs = Object.keys(settings.handlers).length > 0 ? leaveMs : 0;
  const hasStores = Object.keys(settings.stores).length > 0 || settings.redis !== undefined;
  const handOverMs = hasStores ? STORES_HAND_OVER_MS : 0;
  return { listenersMs: leaveMs, boundMs: drainMs + handOverMs + leaveMs + STOP_GRACE_MS };
}

/**
 * Leaves the cluster, unless the peer has already left, and stops all parts of the agent. Exits the process if that
 * takes too long.
 */
async function end(reason: string, parts: AgentParts, signals: EndSignals): Promise<void> {
  const { peer, outOfTime, settings, logger } = parts;
  const { address } = peer;
  const { listenersMs, boundMs } = deadlinesOf(settings);
  const listenersTimer = setTimeout(() => outOfTime.abort(), listenersMs);
  const timer = setTimeout(() => {
    logger.error(
      { address },
      `the shutdown did not finish within ${formatDuration(boundMs)}: exiting`,
    );
    exit(EXIT_FAILURE, signals);
  }, boundMs);
  await stopParts(parts, () => leave(parts));
  clearTimeout(listenersTimer);
  clearTimeout(timer);
  logger.info({ address, reason }, "ended");
}

/** With a grace period, a store's last holder serves its Redis clients until it has a successor. */
async function leave({ peer, redis, settings }: AgentParts): Promise<void> {
  const onDrain = redis && (() => closeRedis(redis));
  if (settings.gracePeriod !== undefined) return await shutDown(peer, { noticeMs: 0, onDrain });
  if (onDrain !== undefined) await onDrain();
  await peer.leave();
}
