// The answer of ListStores: what the registry says about each store, and the sums of the members' shares.

import { create } from "@bufbuild/protobuf";
import { type Peer, STORES_QUESTION } from "gossip/internal/peer.js";
import * as v from "valibot";
import { type ListStoresResponse, StoreSummarySchema } from "../gen/gossip/admin/v1/admin_pb.js";
import { isWithoutHandler, MAX_EXAMINED, NUMBER } from "./diagnosis.js";

const TIMEOUT_MS = 2_000;
const SUMMED = ["keys", "bytes", "hits", "misses", "evictions", "lostShards"] as const;
const SHARES = v.array(v.object({ name: v.string(), ...v.entriesFromList(SUMMED, NUMBER) }));

/** Asks not only the holders, because a read counts at its caller. */
export async function listStores(
  peer: Peer,
  signal: AbortSignal,
): Promise<Pick<ListStoresResponse, "stores" | "unanswered">> {
  const stores = peer
    .storeStats()
    .map(({ holders, ...store }) =>
      create(StoreSummarySchema, { ...store, holders: [...holders] }),
    );
  if (stores.length === 0) return { stores, unanswered: 0 };
  const byName = new Map(stores.map((store) => [store.name, store]));
  const all = new Set([...stores.flatMap(({ holders }) => holders), ...peer.members().keys()]);
  const asked = new Set([...all].slice(0, MAX_EXAMINED));
  const where = ({ address }: { address: string }): boolean => asked.has(address);
  const options = { answer: SHARES, timeoutMs: TIMEOUT_MS, signal, where };
  let unanswered = all.size;
  for await (const reply of peer.ask(STORES_QUESTION, undefined, options)) {
    if (reply.type === "answered" || isWithoutHandler(reply.reason)) unanswered -= 1;
    for (const share of reply.type === "answered" ? reply.value : []) {
      const store = byName.get(share.name);
      if (store !== undefined) for (const figure of SUMMED) store[figure] += share[figure];
    }
  }
  return { stores, unanswered };
}
