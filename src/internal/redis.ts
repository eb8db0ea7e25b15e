// The Redis server that the agent (src/agent) runs. This is not a public API, and may change in any release.

export { PROCESS_MEMORY } from "../base/system/process-memory.js";
export { readSecureContext } from "../peer/security/tls-files.js";
export { supportOf } from "../redis/agent-commands/all-commands.js";
export { AgentServices } from "../redis/agent-services.js";
export { DATABASE_COUNT } from "../redis/core/data/stored-format.js";
export { LIMITS } from "../redis/core/limits.js";
export {
  checkRedisOptions,
  checkRedisPort,
  type RedisOptions,
  RedisServer,
} from "../redis/server.js";
export { roomIn } from "../redis/services/agent-settings.js";
