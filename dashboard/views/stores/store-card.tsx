// The table of the cluster's stores. It shows only statistics, because keys and values may be confidential.

import type { ListStoresResponse } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { bytes, count, counted, UNKNOWN } from "../../model/common/format.js";
import { hrefTo } from "../../model/route.js";
import { Fullness } from "../../parts/fullness.js";
import type { Polled } from "../../parts/hooks/use-polled.js";
import { TableCard } from "../../parts/layout/table-card.js";

const WHEN_FULL: Readonly<Record<string, string>> = {
  refuse: "refuses",
  evict: "evicts",
  "evict-expiring": "evicts expiring keys",
};

interface StoreCardProps extends Polled<ListStoresResponse> {
  /** The store whose details the view shows. */
  readonly shown?: string | undefined;
}

/** A card with a table of the cluster's stores, one row for each store. */
export function StoreCard({ answer, placeholder, shown }: StoreCardProps) {
  const { stores = [], unanswered = 0 } = answer ?? {};
  return (
    <TableCard
      title="Stores"
      {...(unanswered > 0 && { note: `The sums lack ${counted(unanswered, "member")}.` })}
      empty={answer === undefined ? placeholder : "No member holds a store."}
      stacks
      rows={stores}
      columns={{
        Store: ({ name }) => (
          <a href={hrefTo({ type: "stores", store: name })} aria-current={name === shown}>
            {name}
          </a>
        ),
        "Closed shards": ({ closedShards }) => shards(closedShards, "failed"),
        "Shards without backup": ({ shardsWithoutBackup }) => shards(shardsWithoutBackup, "warned"),
        "Lost shards": ({ lostShards }) => shards(lostShards, "failed"),
        "Fullest holder": ({ fullness, evicting }) => (
          <Fullness fullness={fullness} isEvicting={evicting} />
        ),
        "When full": ({ whenFull }) => WHEN_FULL[whenFull] ?? UNKNOWN,
        Holders: ({ holders }) => count(holders.length),
        Keys: ({ keys }) => count(keys),
        "Size with backups": (store) => bytes(store.bytes),
        "Reads that hit": ({ hits, misses }) =>
          hits + misses === 0 ? UNKNOWN : `${Math.round((100 * hits) / (hits + misses))} %`,
        "Evicted keys": ({ evictions }) => count(evictions),
      }}
    />
  );
}

function shards(number: number, tone: "warned" | "failed") {
  return number === 0 ? "none" : <span class={`badge is-${tone}`}>{counted(number, "shard")}</span>;
}
