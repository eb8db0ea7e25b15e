// The Redis keys as the admin service (src/agent) shows them. This is not a public API, and may change in any release.

export { setLatest } from "../base/core/collections/latest-entries.js";
export { MAX_KEY_BYTES } from "../base/core/payload.js";
export { REDIS_STORE } from "../redis/core/batch-format.js";
export {
  type FoundKey,
  type KeySearch,
  searchKeys,
} from "../redis/whole-keys/key-search.js";
export { RedisKeys } from "../redis/whole-keys/redis-keys.js";
export { SeenKeys } from "../redis/whole-keys/seen-keys.js";
export { countRedisCommands, redisRolesOf, slowRedisCommands } from "../redis/whole-keys/status.js";
export {
  type EntryPart,
  exportRedisKeys,
  importRedisKeys,
  type TransferredEntry,
} from "../redis/whole-keys/transfer.js";
export { readValuePage } from "../redis/whole-keys/value-reader.js";
