// The Redis server that the agent (src/agent) runs. This is not a public API, and may change in any release.

export { AgentServices } from "../redis/agent-services.js";
export { REDIS_STORE } from "../redis/core/batch-format.js";
export {
  checkRedisOptions,
  checkRedisPort,
  type RedisOptions,
  RedisServer,
} from "../redis/server.js";
