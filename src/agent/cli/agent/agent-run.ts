// A running agent: its peer, its admin service, the check of the service beside it, and the signals
// that reload and end it.

import { setTimeout as sleep } from "node:timers/promises";
import {
  collapsed,
  GossipError,
  monotonicMs,
  Peer,
  resolveOptions,
  thrownText,
  tlsOf,
} from "gossip/internal/peer.js";
import type { Logger as PinoLogger } from "pino";
import { Admin } from "../../admin/admin.js";
import { type AdminOptions, resolveAdminOptions } from "../../admin/options.js";
import { readToken } from "../admin-token.js";
import { EXIT_FAILURE, EXIT_OK, type ExitCode } from "../exit-codes.js";
import { formatDuration } from "../output/output.js";
import { AgentCheck } from "./agent-check.js";
import { AgentReload, type ConfigSource } from "./agent-reload.js";
import { type FullSettings, peerOptionsOf, topicOf } from "./agent-settings.js";
import { EndSignals } from "./end-signals.js";
import { keepInfo, readKeptInfo } from "./kept-info.js";
import { lazyServers } from "./lazy-admin.js";
import { createLogger } from "./log.js";
import { LogOutput } from "./log-output.js";
import { PROGRAM_CONCURRENCY, programHandler, runForEach } from "./program-handler.js";
import type { GivenSettings } from "./settings-precedence.js";

/** How long all that is left may take to end once the others have been told, or could not be. */
export const STOP_GRACE_MS = 5_000;
/** How long a disk may take to keep the last change of the info. */
const KEEPING_MS = 2_000;
/** How long the last lines of the log may take to be read. */
const FLUSH_MS = 1_000;

/** Runs an agent until it has left, and ends the process then; throws when it cannot start. */
export async function runAgent(
  { settings }: GivenSettings,
  config: ConfigSource | undefined,
): Promise<void> {
  const output = new LogOutput();
  const logger = createLogger(settings.logFormat, settings.logLevel, output);
  // Heard from now on: a signal that comes while it starts would end it without a word.
  const signals: EndSignals = new EndSignals(() => exit(EXIT_OK, signals));
  const hangups = new Hangups(logger);
  // Before anybody sees the peer.
  if (settings.admin !== "none") resolveAdminOptions(await adminOptionsOf(settings));
  const starting = startPeer({ settings, logger });
  const started = await Promise.race([starting, signals.first]);
  if (typeof started === "string") {
    // Nobody has been told of it, so there is nobody to tell.
    logger.info({ reason: started }, `ended by ${started} before it had started`);
  } else await runOrLeave({ peer: started, settings, logger }, { config, signals, hangups });
  await output.flush(FLUSH_MS);
  exit(EXIT_OK, signals);
}

async function startPeer({ settings, logger }: Omit<Started, "peer">): Promise<Peer> {
  const kept = await readKeptInfo(settings, (fault) => logger.warn(fault));
  const options = { ...peerOptionsOf(settings), logger };
  return await Peer.start(kept === undefined ? options : { ...options, info: kept.info });
}

/** A peer that listens, and what its agent is made from. */
interface Started {
  readonly peer: Peer;
  readonly settings: FullSettings;
  readonly logger: PinoLogger;
}

/** What is heard of while an agent runs. */
interface Heard {
  readonly config: ConfigSource | undefined;
  readonly signals: EndSignals;
  readonly hangups: Hangups;
}

/** Whatever keeps it from running: the peer is known to others, and leaving spares them a suspicion. */
async function runOrLeave(started: Started, heard: Heard): Promise<void> {
  try {
    await run(started, heard);
  } catch (error) {
    await started.peer.leave();
    throw error;
  }
}

async function run(
  { peer, settings, logger }: Started,
  { config, signals, hangups }: Heard,
): Promise<void> {
  // What a program or a check comes to is up to others, and may be the same again and again.
  const repeating = collapsed(logger, monotonicMs);
  for (const [name, program] of Object.entries(settings.handlers)) {
    const handler = programHandler(name, program, settings.handleTimeout);
    peer.handle(name, { concurrency: PROGRAM_CONCURRENCY }, handler);
  }
  const outOfTime = new AbortController();
  const listening = Object.entries(settings.listeners).map(([key, command]) => {
    const topic = topicOf(key) ?? key;
    const timeoutMs = settings.handleTimeout;
    const parts = { topic, command, timeoutMs, logger: repeating, signal: outOfTime.signal };
    return runForEach(peer.topic(topic).subscribe(), parts);
  });
  const admin = await adminOf({ peer, settings, logger });
  const check = new AgentCheck(peer, settings, repeating);
  const reload = new AgentReload({ peer, admin, check, logger, settings, config });
  hangups.handle(() => void reload.reload());
  const { dataDir } = settings;
  const keeping = dataDir === undefined ? undefined : keepInfo({ peer, dataDir, reload, logger });
  const running = { peer, admin, check, keeping, listening, outOfTime, settings, logger, signals };
  const signal = await Promise.race([signals.first, admin?.left ?? new Promise<void>(() => {})]);
  const reason = signal ?? "a request to the admin service";
  if (signal !== undefined) tellOfLeaving(reason, running);
  await end(reason, running);
  repeating.tellRepeats?.();
}

/** Ends the process, whatever is left of it; a signal meanwhile is not held up. */
function exit(code: ExitCode, signals: EndSignals): never {
  signals.release();
  process.exit(code);
}

/** Listens to SIGHUP; one that comes before there is a handler waits for it. */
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

  /** Never throws: whatever it finds, the agent goes on. */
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

/** What there is to end. */
interface Running {
  readonly peer: Peer;
  readonly admin: Admin | undefined;
  readonly check: AgentCheck;
  /** Resolves once the last change of the info is kept. */
  readonly keeping: Promise<void> | undefined;
  /** Each resolves once an `--on` program has run for the last message. */
  readonly listening: readonly Promise<void>[];
  /** Ends those programs. */
  readonly outOfTime: AbortController;
  readonly settings: FullSettings;
  readonly logger: PinoLogger;
  readonly signals: EndSignals;
}

function tellOfLeaving(reason: string, { peer, settings, logger }: Running): void {
  const within = formatDuration(leaveTimeoutMsOf(settings));
  const message = `leaving because of ${reason}: the others are told, within ${within}`;
  logger.info({ address: peer.address, reason }, message);
}

function leaveTimeoutMsOf(settings: FullSettings): number {
  return resolveOptions(peerOptionsOf(settings)).timing.leaveTimeoutMs;
}

/** Tells the others, unless it has been done, and stops; after its time it ends whatever is left. */
async function end(reason: string, running: Running): Promise<void> {
  const { peer, admin, check, keeping, listening, outOfTime, settings, logger, signals } = running;
  const { address } = peer;
  const leaveMs = leaveTimeoutMsOf(settings);
  // Running requests are finished before the others are told.
  const drainMs = Object.keys(settings.handlers).length > 0 ? leaveMs : 0;
  const boundMs = drainMs + leaveMs + STOP_GRACE_MS;
  const listenersTimer = setTimeout(() => outOfTime.abort(), leaveMs);
  const timer = setTimeout(() => {
    logger.error({ address }, `not everything ended within ${formatDuration(boundMs)}: giving up`);
    exit(EXIT_FAILURE, signals);
  }, boundMs);
  await Promise.all([check.stop(), peer.leave(), ...listening]);
  clearTimeout(listenersTimer);
  await admin?.close();
  await Promise.race([keeping, sleep(KEEPING_MS, undefined, { ref: false })]);
  clearTimeout(timer);
  logger.info({ address, reason }, "ended");
}

/** The admin service, unless there is to be none. */
async function adminOf({ peer, settings, logger }: Started): Promise<Admin | undefined> {
  if (settings.admin === "none") return undefined;
  try {
    const options = resolveAdminOptions({ ...(await adminOptionsOf(settings)), logger });
    return await Admin.start(peer, options, await lazyServers());
  } catch (error) {
    if (!(error instanceof GossipError) || error.code !== "ADDRESS_IN_USE") throw error;
    const message = `${error.message} for the admin service, with --admin`;
    const problem = new GossipError(error.code, message, { cause: error });
    throw problem;
  }
}

async function adminOptionsOf(settings: FullSettings): Promise<AdminOptions> {
  const { admin, adminAllowedHosts, readOnly, adminTokenFile } = settings;
  return {
    address: admin,
    allowedHosts: adminAllowedHosts,
    isReadOnly: readOnly,
    tls: tlsOf(settings),
    token: adminTokenFile === undefined ? undefined : await readToken(adminTokenFile),
  };
}
