// The Redis server that the agent (src/agent) runs. This is not a public API, and may change in any release.

export {
  checkRedisOptions,
  checkRedisPort,
  REDIS_STORE,
  type RedisOptions,
  RedisServer,
} from "../redis/server.js";
