// The Redis keys as the admin service (src/agent) shows them. This is not a public API, and may change in any release.

export { setLatest } from "../base/core/collections/latest-entries.js";
export { MAX_KEY_BYTES } from "../base/core/payload.js";
export { REDIS_STORE } from "../redis/core/batch-format.js";
export {
  type FoundKey,
  type KeySearch,
  readValuePage,
  searchKeys,
} from "../redis/whole-keys/key-search.js";
export { RedisKeys } from "../redis/whole-keys/redis-keys.js";
