// The ioredis commands that the client does not support, and the replacement for each.

import { GossipError } from "../../base/core/errors.js";

const REDIS_AGENT = "a Redis client with gossip agent --redis";

const COMMANDS_BY_COUNTERPART: Readonly<Record<string, string>> = {
  "peer.store(name).get": "get getBuffer getex mget exists strlen type",
  "peer.store(name).entry": "ttl pttl",
  "peer.store(name).set": "set setex psetex mset",
  "peer.store(name).set with ifVersion": "setnx msetnx",
  "peer.store(name).update": "getset append watch unwatch multi exec",
  "peer.store(name).delete": "del unlink",
  "peer.store(name).take": "getdel",
  "peer.store(name).increment": "incr incrby incrbyfloat decr decrby",
  "peer.store(name).touch": "expire pexpire expireat pexpireat persist touch",
  "peer.store(name).keys": "keys scan scanStream dbsize",
  "peer.store(name).clear": "flushdb flushall",
  [`peer.store(name).update and get for a small collection, or ${REDIS_AGENT}`]: `hget hset hsetnx
    hmget hmset hdel hgetall hexists hincrby hkeys hvals hlen hscan sadd srem spop smembers sismember
    scard sscan lpush rpush lpop rpop lrange llen lrem ltrim zadd zrem zrange zrevrange zrangebyscore
    zremrangebyscore zscore zcard zincrby`,
  "peer.store(name).get for each set": "sinter sunion",
  [`peer.shards, or ${REDIS_AGENT}`]: "eval evalsha script defineCommand",
  "peer.shards": "blpop brpop",
  "peer.topic(name) with cursors": "xadd xread xrange xreadgroup xack xlen xtrim",
  "publish, subscribe and unsubscribe":
    "spublish ssubscribe sunsubscribe pipeline sendCommand publishBuffer",
  "the options and stats() of the peer": "auth select config client info",
};

/**
 * The unsupported commands for which the pub/sub client throws instead of returning a rejected promise, because they
 * return no promise in ioredis.
 */
export const SYNCHRONOUS_COMMANDS: readonly string[] = [
  "multi",
  "pipeline",
  "scanStream",
  "defineCommand",
];

/** Throws the error for an unsupported command. */
export function refuseCommand(command: string): never {
  new Map(unsupportedCommands()).get(command)?.();
  refuse(command, "the client's methods, or PUBSUB NUMSUB");
}

function refuse(command: string, counterpart: string): never {
  const message = `gossip/pubsub has no ${command}: use ${counterpart} (see docs/start/from-redis.md)`;
  throw new GossipError("INVALID_OPTION", message);
}

/** Returns each unsupported command with a function that throws its error. */
export function unsupportedCommands(): [string, () => never][] {
  return Object.entries(COMMANDS_BY_COUNTERPART).flatMap(([counterpart, commands]) =>
    commands
      .split(/\s+/)
      .map((command): [string, () => never] => [command, () => refuse(command, counterpart)]),
  );
}
