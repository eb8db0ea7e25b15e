// Reads the figures of the stores, and keeps them for the charts. The agent keeps none, because each reading asks all members.

import type { CallOptions } from "@connectrpc/connect";
import { signal } from "@preact/signals";
import type { ListStoresResponse, StoreSummary } from "../../gen/gossip/admin/v1/admin_pb.js";
import { admin } from "./admin-client.js";
import { type Sample, withTold } from "./figures.js";

/** By the name of the store, oldest first. */
export const storeSamples = signal<ReadonlyMap<string, readonly Sample[]>>(new Map());

export async function readStores(options: CallOptions): Promise<ListStoresResponse> {
  const answer = await admin.listStores({}, options);
  const extended = answer.stores.map((store) => {
    const known = storeSamples.peek().get(store.name) ?? [];
    return [store.name, withTold(known, [sampleOf(store, answer.unanswered === 0)])] as const;
  });
  storeSamples.value = new Map(extended);
  return answer;
}

/** Sums that lack a member would fall and then leap, so they give no rates. */
function sampleOf(
  { hits, misses, writes, evictions, fullness }: StoreSummary,
  isComplete: boolean,
): Sample {
  const counters = { reads: hits + misses, hits, misses, writes, evictions };
  const level = fullness === undefined ? {} : { percentFull: Math.floor(100 * fullness) };
  return { atMs: Date.now(), figures: { ...(isComplete && counters), ...level } };
}
