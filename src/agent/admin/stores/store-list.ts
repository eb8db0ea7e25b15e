// Builds the response of `ListStores` from the registry's information about each store and the statistics that the
// members report.

import { create } from "@bufbuild/protobuf";
import { type Peer, STORES_QUESTION } from "gossip/internal/peer.js";
import { RedisKeys } from "gossip/internal/redis-keys.js";
import * as v from "valibot";
import {
  type ListStoresResponse,
  StoreShareSchema,
  type StoreSummary,
  StoreSummarySchema,
} from "../../gen/gossip/admin/v1/admin_pb.js";
import { isWithoutHandler, MAX_EXAMINED, NUMBER } from "../cluster/member-reports.js";

const TIMEOUT_MS = 2_000;
const SUMMED = ["keys", "bytes", "hits", "misses", "evictions", "lostShards"] as const;
/** One member's statistics for one store. */
const SHARE = v.object({
  name: v.string(),
  ...v.entriesFromList([...SUMMED, "heldShards", "maxBytes"], NUMBER),
  ...v.entriesFromList(["writes", "journalBytes", "awaitedJournals"], NUMBER),
  ...v.entriesFromList(["isEvicting", "isShortOfMemory"], v.boolean()),
  memoryLimit: v.optional(v.pipe(v.string(), v.maxLength(5_000)), ""),
  fullness: NUMBER,
  whenFull: v.optional(v.pipe(v.string(), v.maxLength(20))),
  commands: v.optional(NUMBER),
  journal: v.pipe(v.string(), v.maxLength(20)),
});

export type Share = v.InferOutput<typeof SHARE>;

/**
 * Lists all stores with their totals. It queries up to `MAX_EXAMINED` members, and not only holders, because a read is
 * counted at the member that makes it.
 */
export async function listStores(
  peer: Peer,
  signal?: AbortSignal,
): Promise<Pick<ListStoresResponse, "stores" | "unanswered">> {
  const stores = peer
    .storeStats()
    .map(({ name, holders, shards, closedShards, shardsWithoutBackup }) =>
      create(StoreSummarySchema, {
        name,
        holders: [...holders],
        shards,
        closedShards,
        shardsWithoutBackup,
        ...(RedisKeys.areNamed(peer, name) && { redis: true }),
      }),
    );
  if (stores.length === 0) return { stores, unanswered: 0 };
  const byName = new Map(stores.map((store) => [store.name, store]));
  const all = new Set([
    ...stores.flatMap(({ holders }) => holders),
    ...peer.runtime.members.lasting(),
  ]);
  const asked = new Set([...all].slice(0, MAX_EXAMINED));
  const where = ({ address }: { address: string }): boolean => asked.has(address);
  const options = { answer: v.array(SHARE), timeoutMs: TIMEOUT_MS, signal, where };
  let unanswered = all.size;
  for await (const reply of peer.ask(STORES_QUESTION, undefined, options)) {
    if (reply.type === "answered" || isWithoutHandler(reply.reason)) unanswered -= 1;
    for (const share of reply.type === "answered" ? reply.value : []) {
      const store = byName.get(share.name);
      if (store !== undefined) addShare(store, reply.from, share);
    }
  }
  for (const { shares } of stores) shares.sort((a, b) => (a.address < b.address ? -1 : 1));
  return { stores, unanswered };
}

/**
 * Returns each holder's statistics for a store, keyed by address. The value is undefined for a holder that does not
 * answer.
 */
export async function holderShares(
  peer: Peer,
  store: string,
  signal: AbortSignal,
): Promise<Map<string, Share | undefined>> {
  const { holders = [] } = peer.storeStats().find(({ name }) => name === store) ?? {};
  const shares = new Map<string, Share | undefined>(holders.map((address) => [address, undefined]));
  const where = ({ address }: { address: string }): boolean => shares.has(address);
  const options = { answer: v.array(SHARE), timeoutMs: TIMEOUT_MS, signal, where };
  for await (const reply of peer.ask(STORES_QUESTION, undefined, options)) {
    const all = reply.type === "answered" ? reply.value : [];
    shares.set(
      reply.from,
      all.find(({ name }) => name === store),
    );
  }
  return shares;
}

function addShare(store: StoreSummary, address: string, share: Share): void {
  for (const figure of [...SUMMED, "writes"] as const) store[figure] += share[figure];
  if (share.commands !== undefined) store.commands = (store.commands ?? 0) + share.commands;
  if (!store.holders.includes(address)) return;
  const { fullness, isEvicting, isShortOfMemory } = share;
  store.shares.push(
    create(StoreShareSchema, { ...share, address, shortOfMemory: isShortOfMemory }),
  );
  store.evicting ||= isEvicting;
  if (share.heldShards > 0 || store.whenFull === "")
    store.whenFull = share.whenFull ?? (isEvicting ? "evict" : "refuse");
  if (fullness !== undefined) store.fullness = Math.max(store.fullness ?? 0, fullness);
}
