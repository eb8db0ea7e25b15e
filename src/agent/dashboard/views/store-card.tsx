// The cluster's stores. Their keys and values may be secrets, so the agent gives only figures.

import type { CallOptions } from "@connectrpc/connect";
import { admin } from "../model/admin-client.js";
import { bytes, count, counted } from "../model/format.js";
import { TableCard } from "../parts/table-card.js";
import { usePolled } from "../parts/use-polled.js";

const readStores = (options: CallOptions) => admin.listStores({}, options);

/** One row for each store. */
export function StoreCard() {
  const { answer, placeholder } = usePolled(readStores);
  const { stores = [], unanswered = 0 } = answer ?? {};
  return (
    <TableCard
      title="Stores"
      {...(unanswered > 0 && { note: `The sums lack ${counted(unanswered, "member")}.` })}
      empty={answer === undefined ? placeholder : "No member holds a store."}
      rows={stores}
      columns={{
        Store: ({ name }) => name,
        Holders: ({ holders }) => count(holders.length),
        Keys: ({ keys }) => count(keys),
        Size: (store) => bytes(store.bytes),
        Hits: ({ hits, misses }) => `${count(hits)} of ${count(hits + misses)}`,
        Evictions: ({ evictions }) => count(evictions),
        Closed: ({ closedShards }) => shards(closedShards, "failed"),
        "Without backup": ({ shardsWithoutBackup }) => shards(shardsWithoutBackup, "warned"),
        Lost: ({ lostShards }) => shards(lostShards, "failed"),
      }}
    />
  );
}

function shards(number: number, tone: "warned" | "failed") {
  return number === 0 ? "none" : <span class={`badge is-${tone}`}>{counted(number, "shard")}</span>;
}
