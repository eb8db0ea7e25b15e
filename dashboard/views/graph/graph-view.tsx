// The view with the live graph of members and links. The graph library is loaded when the view is first opened.

import { useComputed, useSignal } from "@preact/signals";
import { counted, milliseconds } from "../../model/common/format.js";
import { graphModel, isOneWay } from "../../model/graph/graph-model.js";
import { pollLinks, pollReach } from "../../model/looking.js";
import { self, table } from "../../model/members/member-snapshot.js";
import { reachMap } from "../../model/members/reach.js";
import { conditionOf, STATUSES } from "../../model/members/status.js";
import { Badge, StatusBadge } from "../../parts/badge.js";
import { useWhileVisible } from "../../parts/hooks/use-looking.js";
import { View } from "../../parts/layout/view.js";
import { MetadataChips } from "../../parts/members/metadata-chips.js";
import { GraphCanvas } from "./graph-canvas.js";

export function GraphView() {
  useWhileVisible(pollReach);
  useWhileVisible(pollLinks);
  const hovered = useSignal<string | undefined>(undefined);
  const center = useComputed(() => self.value?.address ?? "");
  const model = useComputed(() =>
    graphModel(table.value ?? new Map(), center.value, reachMap.value),
  );
  const size = table.value?.size ?? 0;
  const words = `${counted(size, "member")}, ${counted(model.value.links.length, "link")}`;
  const broken = model.value.links.filter(isOneWay).length;
  return (
    <View
      title="Graph"
      fills
      about={
        <>
          {words}
          {broken === 0 ? null : <strong class="is-bad">, {broken} one way only</strong>}
        </>
      }
    >
      <div class="graph-box card">
        <GraphCanvas model={model} hovered={hovered} label={`Graph of ${words}`} />
        <HoverCard address={hovered.value} />
        <Legend />
      </div>
    </View>
  );
}

function HoverCard({ address }: { readonly address: string | undefined }) {
  const member = address === undefined ? undefined : table.value?.get(address);
  if (member === undefined) return null;
  return (
    <div class="hover-card">
      <p class="member-title">{member.title}</p>
      <p class="address">{member.address}</p>
      <p>
        <StatusBadge status={member.status} />{" "}
        {member.isSelf ? null : (
          <span class="muted">round trip {milliseconds(member.roundTripMs)}</span>
        )}
      </p>
      {conditionOf(member) === "" ? null : (
        <p class="condition">
          {[conditionOf(member), member.reason].filter((part) => part !== "").join(": ")}
        </p>
      )}
      <MetadataChips entries={member.metadata} />
    </div>
  );
}

function Legend() {
  return (
    <div class="legend">
      {STATUSES.map((status) => (
        <StatusBadge key={status} status={status} />
      ))}
      <Badge type="unavailable" label="No work" />
      <span class="legend-note">
        The large one is this agent. Sparks show how a change gets round, slowed down.
      </span>
    </div>
  );
}
