// Starts and stops what an agent runs beside its peer: the stores, the Redis port, the handlers, the admin service and
// the health check of the accompanying service.

import { setTimeout as sleep } from "node:timers/promises";
import type { StoreOptions } from "gossip";
import {
  collapsed,
  GossipError,
  kept,
  monotonicMs,
  type Peer,
  tlsOf,
} from "gossip/internal/peer.js";
import type { RedisOptions } from "gossip/internal/redis.js";
import type { Logger as PinoLogger } from "pino";
import { Admin } from "../../admin/admin.js";
import { type AdminOptions, resolveAdminOptions } from "../../admin/common/options.js";
import { readToken } from "../common/admin-token.js";
import { AgentCheck } from "./agent-check.js";
import {
  type AgentRedis,
  holdRedisKeys,
  probeRedisPort,
  redisOptionsOf,
  startRedis,
} from "./agent-redis.js";
import { AgentReload, type ConfigSource } from "./agent-reload.js";
import { type FullSettings, topicOf } from "./agent-settings.js";
import { keepInfo } from "./kept-info.js";
import { lazyServers } from "./lazy-admin.js";
import { runForMembers } from "./member-programs.js";
import { refuseUnrunnablePrograms } from "./program-file.js";
import { PROGRAM_CONCURRENCY, programHandler, runForEach } from "./program-handler.js";

/** How long shutdown waits for the last change of the peer's name and metadata to be written to the data directory. */
const SAVE_INFO_TIMEOUT_MS = 2_000;
/** How long the leave waits for Redis clients to get their last replies. */
const REDIS_CLOSE_MS = 2_000;

/** A listening peer, with its agent's settings and logger. */
export interface Started {
  readonly peer: Peer;
  readonly settings: FullSettings;
  readonly logger: PinoLogger;
}

export interface AgentParts extends Started {
  readonly admin: Admin | undefined;
  readonly redis: AgentRedis | undefined;
  readonly check: AgentCheck;
  /** Resolves once the last change of the peer's name and metadata has been written to the data directory. */
  readonly keeping: Promise<void> | undefined;
  /** These resolve when the programs given with `--on` have handled the last message or member event. */
  readonly listening: readonly Promise<void>[];
  /** Aborted when the shutdown runs out of time, which kills the `--on` programs. */
  readonly outOfTime: AbortController;
  readonly reload: AgentReload;
  readonly repeating: ReturnType<typeof collapsed>;
}

/**
 * Validates the programs and the admin and Redis settings, and returns the Redis options. Call it before the peer
 * starts, so that a mistake fails before other members see the peer.
 */
export async function prepareParts(
  settings: FullSettings,
  hasProgram: boolean,
): Promise<RedisOptions | undefined> {
  refuseUnrunnablePrograms(settings);
  if (settings.admin !== "none") resolveAdminOptions(await adminOptionsOf(settings));
  const redis = await redisOptionsOf(settings, hasProgram);
  if (redis !== undefined) await probeRedisPort(redis);
  return redis;
}

export async function startParts(
  started: Started,
  redisOptions: RedisOptions | undefined,
  config?: ConfigSource,
): Promise<AgentParts> {
  const { peer, settings, logger } = started;
  const { redis: redisStore, ...stores } = settings.stores;
  for (const [name, options] of Object.entries(stores)) peer.store(name, options as StoreOptions);
  const holdsKeys = redisStore !== undefined && settings.redisHold !== false;
  if (holdsKeys && redisOptions === undefined) await holdRedisKeys(peer, settings);
  const redis = redisOptions && (await startRedis(peer, redisOptions, logger));
  // The caller awaits this promise later, and handles its failure then.
  if (redis !== undefined) void kept(redis.listening);
  // Collapse repeated log lines, because external programs and checks may fail in the same way many times.
  const repeating = collapsed(logger, monotonicMs);
  for (const [name, program] of Object.entries(settings.handlers)) {
    const handler = programHandler(name, program, settings.handleTimeout);
    peer.handle(name, { concurrency: PROGRAM_CONCURRENCY }, handler);
  }
  const outOfTime = new AbortController();
  const { listeners, handleTimeout: timeoutMs } = settings;
  const running = { timeoutMs, logger: repeating, signal: outOfTime.signal };
  const listening = Object.entries(listeners).flatMap(([key, command]) => {
    const topic = topicOf(key);
    if (topic === undefined) return [];
    return runForEach(peer.topic(topic).subscribe(), { ...running, topic, command });
  });
  listening.push(runForMembers(peer, { ...running, listeners }));
  const admin = await adminOf({ peer, settings, logger });
  const check = new AgentCheck(peer, settings, repeating);
  const reload = new AgentReload({ peer, admin, check, logger, settings, config });
  const { dataDir } = settings;
  const keeping =
    dataDir === undefined || settings.oneOff
      ? undefined
      : keepInfo({ peer, dataDir, reload, logger });
  return { ...started, admin, redis, check, keeping, listening, outOfTime, reload, repeating };
}

/** Stops the parts while `leave` takes the peer out of the cluster. */
export async function stopParts(parts: AgentParts, leave: () => Promise<void>): Promise<void> {
  const { admin, check, keeping, listening, repeating } = parts;
  await Promise.all([check.stop(), leave(), ...listening]);
  await admin?.close();
  await Promise.race([keeping, sleep(SAVE_INFO_TIMEOUT_MS, undefined, { ref: false })]);
  repeating.flushRepeats?.();
}

export async function closeRedis(redis: AgentRedis): Promise<void> {
  await Promise.race([redis.close(), sleep(REDIS_CLOSE_MS, undefined, { ref: false })]);
}

/** Starts the admin service, unless it is disabled. */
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

export async function adminOptionsOf(settings: FullSettings): Promise<AdminOptions> {
  const { admin, adminAllowedHosts, readOnly, adminTokenFile } = settings;
  return {
    address: admin,
    allowedHosts: adminAllowedHosts,
    isReadOnly: readOnly,
    hasStoreAccess: settings.adminStores,
    hasStoreBrowsing: settings.browseStores,
    tls: tlsOf(settings),
    token: adminTokenFile === undefined ? undefined : await readToken(adminTokenFile),
  };
}
