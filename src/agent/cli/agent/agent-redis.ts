// The agent's Redis port. Its code is loaded only with the setting `redis`.

import { setFlagsFromString } from "node:v8";
import { GossipError, kept, type Peer } from "gossip/internal/peer.js";
import type { RedisOptions } from "gossip/internal/redis.js";
import type { Logger as PinoLogger } from "pino";
import { CommandFailed } from "../common/command-failed.js";
import { readText } from "../common/file-text.js";
import { usage } from "../common/usage.js";
import type { FullSettings } from "./agent-settings.js";

/** The path is relative to this file's place in the build output; see scripts/build/code.ts. */
export const LUA_ENGINE = new URL("../redis/lua.wasm", import.meta.url);

export interface AgentRedis {
  /** Resolves with the port's address once the store is ready and the port listens. */
  readonly listening: Promise<string>;
  /** Closes the port and its connections, after their running commands. */
  close(): Promise<void>;
}

/** Reads and validates the Redis settings. Returns undefined if the agent has no Redis port. */
export async function redisOptionsOf(
  settings: FullSettings,
  hasProgram = false,
): Promise<RedisOptions | undefined> {
  const { redis: address, redisPasswordFile: path } = settings;
  await checkRoom(settings);
  if (address === undefined) return undefined;
  const { checkRedisOptions } = await import("gossip/internal/redis.js");
  const password = path && (await readPassword(path));
  const store = storeOptionsOf(settings);
  const notifications = settings.redisNotifications;
  const options = {
    address,
    password,
    tls: await tlsOf(settings, hasProgram),
    store,
    notifications,
    enginePath: LUA_ENGINE,
  };
  checkRedisOptions(options);
  return options;
}

async function tlsOf(
  settings: FullSettings,
  sparesLocalClients: boolean,
): Promise<RedisOptions["tls"]> {
  const { redisTlsCert: cert, redisTlsKey: key } = settings;
  if (cert === undefined && key === undefined) return undefined;
  if (cert === undefined || key === undefined)
    throw usage("--redis-tls-cert and --redis-tls-key go together: give both, or neither");
  const { readSecureContext } = await import("gossip/internal/redis.js");
  const reread = () => readSecureContext(cert, key, "--redis-tls");
  return { context: await reread(), reread, sparesLocalClients };
}

/** Refuses a limit for the keys that this agent's memory cannot hold. */
async function checkRoom(settings: FullSettings): Promise<void> {
  const { redisMaxBytes, redisHold = true, memoryLimitBytes } = settings;
  if (redisMaxBytes === undefined || !redisHold) return;
  const { PROCESS_MEMORY, roomIn } = await import("gossip/internal/redis.js");
  const { limitBytes, source } = PROCESS_MEMORY.resident(memoryLimitBytes);
  const mebibytes = (bytes: number): string => `${Math.floor(bytes / 2 ** 20)} MiB`;
  if (redisMaxBytes <= roomIn(limitBytes)) return;
  throw usage(
    `--redis-max-bytes is ${mebibytes(redisMaxBytes)}, but the agent's memory of ${mebibytes(limitBytes)} (${source}) holds at most ${mebibytes(roomIn(limitBytes))}: lower it, or give the agent more memory`,
  );
}

function storeOptionsOf(settings: FullSettings): RedisOptions["store"] {
  const given = settings.stores["redis"];
  const { redisMaxBytes: maxBytes = given?.maxBytes, redisWhenFull: whenFull = given?.whenFull } =
    settings;
  return { ...given, maxBytes, whenFull, hold: settings.redisHold };
}

async function readPassword(path: string): Promise<string> {
  const password = (await readText(path, "name a file with the password in it")).trim();
  if (/[\r\n]/.test(password))
    throw new CommandFailed(`${path} has more than one line: leave only the password in it`);
  return password;
}

/** Fails if the port is taken. Call it before the peer starts, so that no member sees a peer that cannot serve. */
export async function probeRedisPort({ address }: RedisOptions): Promise<void> {
  const { checkRedisPort } = await import("gossip/internal/redis.js");
  await checkRedisPort(address).catch(namingTheFlag);
}

/** Makes an agent without a Redis port a holder of the store `redis`, so that it can be the primary or its backup. */
export async function holdRedisKeys(peer: Peer, settings: FullSettings): Promise<void> {
  const { AgentServices } = await import("gossip/internal/redis.js");
  tuneCompiler();
  const options = {
    store: storeOptionsOf(settings),
    notifications: settings.redisNotifications,
    enginePath: LUA_ENGINE,
  };
  // Ignore the rejection, which happens only when the peer stops.
  void kept(new AgentServices(peer, options, () => {}).ready({ signal: peer.runtime.shutdown }));
}

/** Opens the store `redis`, and listens only once the store is ready. So the port can serve as a readiness probe. */
export async function startRedis(
  peer: Peer,
  options: RedisOptions,
  logger: PinoLogger,
): Promise<AgentRedis> {
  const { RedisServer } = await import("gossip/internal/redis.js");
  tuneCompiler();
  const server = new RedisServer(peer, options);
  const closing = new AbortController();
  const listen = async (): Promise<string> => {
    await server.ready({ signal: closing.signal });
    const redis = await server.listen().catch(namingTheFlag);
    logger.info(
      { address: peer.address, redis },
      `Redis protocol on ${options.tls ? "rediss" : "redis"}://${redis}`,
    );
    return redis;
  };
  const listening = listen();
  const close = async (): Promise<void> => {
    closing.abort();
    await listening.catch(() => {});
    await server.close();
  };
  return { listening, close };
}

/**
 * A command runs through hundreds of functions, none of them hot. Call it after the imports, because a changed flag
 * makes V8 reject Node's cached code.
 */
function tuneCompiler(): void {
  // V8's default budget compiles each function into many callers, which costs more CPU time than it saves.
  setFlagsFromString("--max-inlined-bytecode-size-cumulative=250");
  // By default, an agent's first thousands of commands run without optimization.
  setFlagsFromString("--invocation-count-for-maglev=30 --minimum-invocations-after-ic-update=10");
}

function namingTheFlag(error: unknown): never {
  if (!(error instanceof GossipError)) throw error;
  const message = `${error.message} for Redis's protocol, with --redis or GOSSIP_REDIS`;
  throw new GossipError(error.code, message, { cause: error });
}
