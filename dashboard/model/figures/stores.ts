// Polls the statistics of the stores, and keeps their history for the charts. The agent keeps no such history, because
// each reading queries all members.

import type { CallOptions } from "@connectrpc/connect";
import { signal } from "@preact/signals";
import type {
  ListStoresResponse,
  StoreSummary,
} from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { admin } from "../connection/admin-client.js";
import { mergeSamples, type Sample } from "./figures.js";

/** The samples of each store, keyed by store name, oldest first. */
export const storeSamples = signal<ReadonlyMap<string, readonly Sample[]>>(new Map());

export async function readStores(options: CallOptions): Promise<ListStoresResponse> {
  const answer = await admin.listStores({}, options);
  const extended = answer.stores.map((store) => {
    const known = storeSamples.peek().get(store.name) ?? [];
    return [store.name, mergeSamples(known, [sampleOf(store, answer.unanswered === 0)])] as const;
  });
  storeSamples.value = new Map(extended);
  return answer;
}

/**
 * Builds a chart sample. The counters are omitted if a member did not answer, because their sums would drop and then
 * jump, which would produce false rates.
 */
function sampleOf(
  { hits, misses, writes, evictions, fullness, commands }: StoreSummary,
  isComplete: boolean,
): Sample {
  const counters = {
    reads: hits + misses,
    hits,
    misses,
    writes,
    evictions,
    ...(commands !== undefined && { commands }),
  };
  const level = fullness === undefined ? {} : { percentFull: Math.floor(100 * fullness) };
  return { atMs: Date.now(), figures: { ...(isComplete && counters), ...level } };
}
