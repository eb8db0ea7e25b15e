// Commands load this configuration too, so it imports the cluster module only on use.

import { defineConfig } from "@adonisjs/session";
import type { SessionStoreContract } from "@adonisjs/session/types";

const sessions = async () => (await import("#start/cluster")).sessions;
const gossip = (): SessionStoreContract => ({
  read: async (id) => (await (await sessions()).get(id)) ?? null,
  write: async (id, data) => void (await (await sessions()).set(id, data)),
  touch: async (id) => void (await (await sessions()).touch(id)),
  destroy: async (id) => void (await (await sessions()).delete(id)),
});

// Keep `age` equal to the store's `ttlMs`.
export default defineConfig({ age: "24h", store: "gossip", stores: { gossip } });
