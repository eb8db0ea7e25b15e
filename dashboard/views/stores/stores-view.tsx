// The Stores view: a table of all stores, and the holders, contents and charts of the selected store.

import type { StoreShare, StoreSummary } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { bytes, count, counted } from "../../model/common/format.js";
import { FIGURES_KEPT_MS } from "../../model/common/limits.js";
import { STORE_CHARTS } from "../../model/figures/charts.js";
import { spanOf } from "../../model/figures/figures.js";
import { readStores, storeSamples } from "../../model/figures/stores.js";
import { Badge } from "../../parts/badge.js";
import { Chart } from "../../parts/chart.js";
import { Fullness } from "../../parts/fullness.js";
import { usePolled } from "../../parts/hooks/use-polled.js";
import { TableCard } from "../../parts/layout/table-card.js";
import { View } from "../../parts/layout/view.js";
import { MemberLink } from "../../parts/members/member-link.js";
import { RedisStatus } from "./redis-status.js";
import { StoreBrowser } from "./store-browser.js";
import { StoreCard } from "./store-card.js";
import { SurvivalCard } from "./survival-card.js";

const RESERVE = "A holder is full below its size limit: the rest is for a failed member's copies.";

/** Lists all stores, and shows the details of the store named `chosen`, or else of the first store. */
export function StoresView({ chosen }: { readonly chosen: string | undefined }) {
  const polled = usePolled(readStores);
  const { stores = [] } = polled.answer ?? {};
  const store = stores.find(({ name }) => name === chosen) ?? stores[0];
  return (
    <View
      title="Stores"
      about="Each member counts from its start. The charts show the chosen store while this page is open."
    >
      <SurvivalCard />
      <StoreCard {...polled} shown={store?.name} />
      {store?.redis && <RedisStatus />}
      {store && <Holders store={store} />}
      {store && <StoreBrowser store={store} isChosen={store.name === chosen} />}
      {store && <History store={store} />}
    </View>
  );
}

function Holders({ store }: { readonly store: StoreSummary }) {
  const silent = store.holders.length - store.shares.length;
  return (
    <TableCard
      title={`Holders of ${store.name}`}
      note={silent > 0 ? `${counted(silent, "holder")} did not answer.` : RESERVE}
      empty="No holder has answered."
      stacks
      rows={store.shares}
      columns={{
        Holder: ({ address }) => <MemberLink address={address} />,
        Fullness: ({ fullness, shortOfMemory }) => (
          <>
            <Fullness fullness={fullness} isEvicting={store.evicting} />{" "}
            {shortOfMemory && <Badge type="warned" label="Short of memory" />}
          </>
        ),
        "Held shards": ({ heldShards }) => `${heldShards} of ${store.shards}`,
        "Held keys": ({ keys }) => count(keys),
        "Size with backups": (share) => bytes(share.bytes),
        "Size limit": ({ maxBytes }) => bytes(maxBytes),
        Journal: journalState,
      }}
    />
  );
}

function journalState({ journal, journalBytes, awaitedJournals }: StoreShare) {
  if (awaitedJournals > 0)
    return <Badge type="failed" label={`Waits for ${counted(awaitedJournals, "member")}`} />;
  if (journal === "stale") return <Badge type="warned" label="Stale" />;
  return journal === "working" ? `working, ${bytes(journalBytes)} on disk` : journal;
}

function History({ store: { name, redis } }: { readonly store: StoreSummary }) {
  const samples = spanOf(storeSamples.value.get(name) ?? [], FIGURES_KEPT_MS);
  const times = samples.map(({ atMs }) => atMs / 1_000);
  return (
    <div class="charts">
      {STORE_CHARTS.filter(({ needs }) => redis || needs !== "commands").map((chart) => (
        <Chart key={chart.title} chart={chart} times={times} samples={samples} />
      ))}
    </div>
  );
}
