// The dashboard's landing view: the problems that `gossip doctor` finds, followed by summaries of the members, stores,
// shards and singletons.

import { count } from "../model/common/format.js";
import { readStores } from "../model/figures/stores.js";
import { WHOLE_LIST } from "../model/member-table/member-list.js";
import { countStatuses, table } from "../model/members/member-snapshot.js";
import { STATUS_NAMES, STATUSES } from "../model/members/status.js";
import { hrefTo } from "../model/route.js";
import { usePolled } from "../parts/hooks/use-polled.js";
import { View } from "../parts/layout/view.js";
import { Findings } from "./findings.js";
import { readShards, ShardTable } from "./owners/shard-cards.js";
import { StoreCard } from "./stores/store-card.js";
import { SurvivalCard } from "./stores/survival-card.js";

export function Overview() {
  const { answer } = usePolled(readShards);
  return (
    <View title="Overview">
      <Findings />
      <SurvivalCard />
      <MemberCounts />
      <StoreCard {...usePolled(readStores)} />
      <ShardTable groups={answer?.groups ?? []} nameOf={({ name }) => name} />
    </View>
  );
}

function MemberCounts() {
  const counts = countStatuses(table.value?.values() ?? []);
  return (
    <section class="counts" aria-label="Members">
      {STATUSES.map((status) => {
        const query = { ...WHOLE_LIST, filters: new Map([["status", [status]]] as const) };
        const href = hrefTo({ type: "members", query });
        return (
          <a key={status} class={`count is-${status}`} data-zero={counts[status] === 0} href={href}>
            <span class="count-number">{count(counts[status])}</span>
            <span class="count-name">
              <span class="badge-mark" aria-hidden="true" />
              {status === "live" ? "Live members" : STATUS_NAMES[status]}
            </span>
          </a>
        );
      })}
    </section>
  );
}
