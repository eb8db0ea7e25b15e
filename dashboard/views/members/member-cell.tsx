// The content of each column of the member table.

import { nowMs } from "../../model/common/clock.js";
import { ago, dateTime, milliseconds, UNKNOWN } from "../../model/common/format.js";
import { askedRoundTrips } from "../../model/looking.js";
import { type ColumnField, valueIn, valueName } from "../../model/member-table/fields.js";
import { roundTripTo } from "../../model/member-table/member-list.js";
import type { MemberView } from "../../model/members/member-view.js";
import { conditionOf } from "../../model/members/status.js";
import { StatusBadge } from "../../parts/badge.js";
import { MetadataChips } from "../../parts/members/metadata-chips.js";

interface CellProps {
  readonly field: ColumnField;
  readonly member: MemberView;
}

export function MemberCell({ field, member }: CellProps) {
  switch (field) {
    case "status":
      return <StatusCell member={member} />;
    case "metadata":
      return <MetadataChips entries={member.metadata} />;
    case "roundTrip":
      return <RoundTrip member={member} />;
    case "known":
      return <Ago atMs={member.knownSinceMs} />;
    case "changed":
      return <Ago atMs={member.changedAtMs} />;
    default: {
      const value = valueIn(member, field);
      return <span title={value}>{value === "" ? UNKNOWN : valueName(field, value)}</span>;
    }
  }
}

function StatusCell({ member }: { readonly member: MemberView }) {
  const condition = conditionOf(member);
  return (
    <>
      <StatusBadge status={member.status} />
      {condition !== "" && (
        <span class="condition" title={member.reason}>
          {condition}
        </span>
      )}
    </>
  );
}

function RoundTrip({ member }: { readonly member: MemberView }) {
  if (member.isSelf) return null;
  return <span class="number">{milliseconds(roundTripTo(member, askedRoundTrips.value))}</span>;
}

function Ago({ atMs }: { readonly atMs: number | undefined }) {
  return (
    <span class="number" title={dateTime(atMs)}>
      {ago(atMs, nowMs.value)}
    </span>
  );
}
