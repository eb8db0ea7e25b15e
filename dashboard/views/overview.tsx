// The dashboard's landing view: the problems that `gossip doctor` finds, followed by summaries of the members, stores,
// shards and singletons.

import type { Finding } from "../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { count, counted, timeOfDay } from "../model/common/format.js";
import { diagnosis, toneOf } from "../model/diagnosis.js";
import { readStores } from "../model/figures/stores.js";
import { WHOLE_LIST } from "../model/member-table/member-list.js";
import { countStatuses, table } from "../model/members/member-snapshot.js";
import { epochMs } from "../model/members/member-view.js";
import { STATUS_NAMES, STATUSES } from "../model/members/status.js";
import { hrefTo } from "../model/route.js";
import { usePolled } from "../parts/hooks/use-polled.js";
import { Icon } from "../parts/icon.js";
import { Empty, View } from "../parts/layout/view.js";
import { MemberList } from "../parts/members/member-link.js";
import { readShards, ShardTable } from "./owners/shard-cards.js";
import { StoreCard } from "./stores/store-card.js";

const FINDINGS_SHOWN = 20;

export function Overview() {
  const { answer } = usePolled(readShards);
  return (
    <View title="Overview">
      <Findings />
      <MemberCounts />
      <StoreCard {...usePolled(readStores)} />
      <ShardTable groups={answer?.groups ?? []} nameOf={({ name }) => name} />
    </View>
  );
}

function Findings() {
  if (diagnosis.value === undefined) return <Empty>The doctor is examining the members …</Empty>;
  const { findings, examined, members } = diagnosis.value;
  const summary = `The doctor examined ${count(examined)} of ${counted(members, "live member")}`;
  if (findings.length === 0) {
    return (
      <p class="banner is-good">
        <Icon name="check" /> {summary}, and found nothing.
      </p>
    );
  }
  // Merge identical findings from different members into one list item. For example, when a replicated map is full,
  // every member reports it.
  const alike = new Map<string, { finding: Finding; addresses: Set<string> }>();
  for (const finding of findings) {
    const key = `${finding.problem}\n${finding.remedy}`;
    const addresses = alike.get(key)?.addresses ?? new Set();
    alike.set(key, { finding, addresses: addresses.add(finding.address) });
  }
  return (
    <section class="card findings" aria-label="Findings">
      <h2>{summary}</h2>
      <ul>
        {[...alike].slice(0, FINDINGS_SHOWN).map(([key, { finding, addresses }]) => (
          <li key={key}>
            <span class={`badge ${toneOf(finding.severity)}`}>{finding.severity}</span>
            <div>
              <strong>{finding.problem}</strong>
              <p class="muted small">
                At <MemberList addresses={[...addresses]} />
                {finding.at && `, ${timeOfDay(epochMs(finding.at) ?? 0)}`} · {finding.remedy}
              </p>
            </div>
          </li>
        ))}
      </ul>
      {alike.size > FINDINGS_SHOWN && <p class="muted small">gossip doctor prints the others.</p>}
    </section>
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
