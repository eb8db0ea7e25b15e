// The methods of the admin service that read and write the keys of stores.

import { Code, ConnectError } from "@connectrpc/connect";
import { mostLike, ONCE_SUPPLIED, type Peer } from "gossip/internal/peer.js";
import { RedisKeys } from "gossip/internal/redis-keys.js";
import type { AdminMethods } from "../common/admin-methods.js";
import { timestampOf } from "../common/messages.js";
import type { ResolvedAdminOptions } from "../common/options.js";
import { sentValue, timeoutMsOf, valueMessage } from "../common/values.js";
import type { WatcherSlots } from "../common/watcher-slots.js";
import { type BrowsedStore, browsed } from "./browsed-store.js";
import { redisMethods } from "./redis-contents.js";
import { keyPage, measureUsage } from "./store-contents.js";
import { LinePieces } from "./store-lines.js";
import { exportStore, importLines, keyPages } from "./store-transfer.js";

const JOIN_TIMEOUT_MS = 10_000;

export function storeMethods(peer: Peer, slots: WatcherSlots, options: ResolvedAdminOptions) {
  let hasRegistry = false;
  const pieces = new LinePieces();

  function visit(name: string): BrowsedStore | undefined {
    const redis = RedisKeys.visit(peer, name);
    const store = redis ? undefined : peer.runtime.usable.stores.visit(name);
    return redis ?? (store && browsed(store));
  }

  async function storeOf(name: string): Promise<BrowsedStore> {
    checkAccess(options);
    const { registry } = peer.runtime.usable;
    // If the store is unknown, the agent may just have started and not yet know its holders. Wait until the agent has
    // received the registry. After one successful wait, later calls do not wait again.
    if (!hasRegistry && visit(name) === undefined) {
      const isJoined = (): boolean => peer.health().waitsFor === undefined;
      await registry.confirmed({ timeoutMs: JOIN_TIMEOUT_MS }, { isJoined, spares: ONCE_SUPPLIED });
      hasRegistry = true;
    }
    const store = visit(name);
    if (store === undefined) throw unknownStore(peer, name);
    return store;
  }

  return {
    ...redisMethods(peer, slots, storeOf),

    async getStoreEntry({ store, key }) {
      const entry = await (await storeOf(store)).entry(key);
      if (entry === undefined) {
        const message = `the store ${JSON.stringify(store)} has no key ${JSON.stringify(key)}`;
        throw new ConnectError(message, Code.NotFound);
      }
      return {
        value: valueMessage(entry.value),
        version: BigInt(entry.version),
        expiresAt: entry.expiresAt === undefined ? undefined : timestampOf(entry.expiresAt),
      };
    },

    async setStoreEntry({ store, key, value, ttl, ifVersion }) {
      const ttlMs = timeoutMsOf(ttl);
      const written = await (await storeOf(store)).put(key, sentValue(value), {
        expiresAt: ttlMs === undefined ? undefined : Date.now() + (ttlMs || Infinity),
        ifVersion: ifVersion === undefined ? undefined : Number(ifVersion),
      });
      return { written };
    },

    deleteStoreEntry: async ({ store, key }) => ({
      deleted: await (await storeOf(store)).delete(key),
    }),

    acceptOldCopies: async ({ store }, { signal }) => ({
      shards: await (await storeOf(store)).acceptOldCopies({ signal }),
    }),

    async *listStoreKeys({ store, prefix }, { signal }) {
      const pages = keyPages(peer, await storeOf(store), prefix, signal);
      for await (const page of slots.hold(signal, pages))
        yield { keys: page.map((key) => ({ key })) };
    },

    async getStoreKeyPage(request, { signal }) {
      const store = await storeOf(request.store);
      return await slots.during(() => keyPage(peer, store, request, signal));
    },

    async *measureStoreUsage(request, { signal }) {
      yield* slots.hold(signal, measureUsage(peer, await storeOf(request.store), request, signal));
    },

    async *exportStore({ store, prefix }, { signal }) {
      yield* slots.hold(signal, exportStore(peer, await storeOf(store), prefix, signal));
    },

    importStore: async ({ store, lines, overwrite }) =>
      importLines(await storeOf(store), lines, overwrite, pieces),
  } satisfies Partial<AdminMethods>;
}

function checkAccess({ hasStoreAccess, isReadOnly }: ResolvedAdminOptions): void {
  if (!hasStoreAccess) {
    const message =
      "this agent gives no access to the keys of stores: start it with --admin-stores (hasStoreAccess in startAdmin)";
    throw new ConnectError(message, Code.PermissionDenied);
  }
  // A read-only agent denies even reads of a store's keys, because its admin port may be open to everyone without a
  // token.
  if (isReadOnly) {
    const message =
      "this agent is read-only, and even reading a store counts as an action: start it without --read-only";
    throw new ConnectError(message, Code.PermissionDenied);
  }
}

function unknownStore(peer: Peer, name: string): ConnectError {
  const others = peer
    .storeStats()
    .map((store) => store.name)
    .filter((other) => other !== name);
  const likely = mostLike(name, others);
  const advice =
    likely === undefined
      ? "see gossip stores, or start an agent with --store"
      : `is it ${JSON.stringify(likely)}?`;
  const message = `the store ${JSON.stringify(name)} is unknown, because no member holds it: ${advice}`;
  // Do not use the code NOT_FOUND, because a program would then mistake an outage of all holders for a missing key.
  return new ConnectError(message, Code.FailedPrecondition);
}
