// The member table. Only the visible rows are rendered; screen readers get the total row count.

import type { ComponentChildren } from "preact";
import { memo } from "preact/compat";
import { useMemo, useRef } from "preact/hooks";
import { agentNowMs } from "../../model/common/clock.js";
import { counted } from "../../model/common/format.js";
import {
  type ColumnField,
  fieldName,
  isKeyField,
  keyOf,
  USUAL_COLUMNS,
  valueName,
} from "../../model/member-table/fields.js";
import { type GroupRow as Group, rowsOf } from "../../model/member-table/list-rows.js";
import type { ListQuery, SortField } from "../../model/member-table/member-list.js";
import { total } from "../../model/members/member-snapshot.js";
import type { MemberView } from "../../model/members/member-view.js";
import { STATUS_NAMES, STATUSES } from "../../model/members/status.js";
import { hrefTo } from "../../model/route.js";
import { useRoundTrips } from "../../parts/hooks/use-round-trips.js";
import { useVirtualRows } from "../../parts/hooks/use-virtual-rows.js";
import { MemberName } from "../../parts/members/member-name.js";
import { SpacerBody } from "../../parts/spacer-body.js";
import { MemberCell } from "./member-cell.js";

const ROW_PX = 56;
const FRESH_MS = 4_000;

interface TableProps {
  /** The members to show, in order. */
  readonly members: readonly MemberView[];
  readonly query: ListQuery;
  readonly empty: ComponentChildren;
  onChange(part: Partial<ListQuery>): void;
}

export function MemberTable({ members, query, empty, onChange }: TableProps) {
  const { group, columns = USUAL_COLUMNS } = query;
  const scroller = useRef<HTMLElement>(null);
  const rows = useMemo(() => rowsOf(members, group), [members, group]);
  const virtual = useVirtualRows(scroller, rows.length, ROW_PX);
  const seen = virtual.items.map(({ index }) => ({ index, row: rows[index] }));
  const addresses = seen.flatMap(({ row }) => (row?.type === "member" ? row.member.address : []));
  useRoundTrips(columns.includes("roundTrip") ? addresses : []);
  return (
    <section class="table-box" ref={scroller} aria-label="Table of members">
      <table
        class={query.columns === undefined ? "members is-fitted" : "members"}
        style={{ "--columns": columns.length }}
        aria-rowcount={rows.length + 1}
      >
        <thead>
          <tr aria-rowindex={1}>
            {(["name", ...columns] as const).map((field) => (
              <SortHeader key={field} field={field} query={query} onChange={onChange} />
            ))}
          </tr>
        </thead>
        <SpacerBody px={virtual.abovePx} />
        <tbody>
          {seen.map(({ index, row }) => {
            if (row === undefined) return null;
            return row.type === "group" ? (
              <GroupRow
                key={`group ${row.value}`}
                group={row}
                name={groupName(query, row)}
                columns={columns}
                index={index}
              />
            ) : (
              <MemberRow
                key={row.member.address}
                member={row.member}
                columns={columns}
                index={index}
              />
            );
          })}
        </tbody>
        <SpacerBody px={virtual.belowPx} />
      </table>
      {members.length === 0 ? empty : null}
    </section>
  );
}

interface SortHeaderProps {
  readonly field: SortField;
  readonly query: ListQuery;
  onChange(part: Partial<ListQuery>): void;
}

function SortHeader({ field, query, onChange }: SortHeaderProps) {
  const isSorted = query.sortField === field;
  const order = query.isDescending ? "descending" : "ascending";
  return (
    <th scope="col" class={columnClass(field)} aria-sort={isSorted ? order : "none"}>
      <button
        type="button"
        class="sort"
        onClick={() =>
          onChange({ sortField: field, isDescending: isSorted && !query.isDescending })
        }
      >
        <span class="sort-name">{field === "name" ? "Member" : fieldName(field)}</span>
        <span class="sort-mark" aria-hidden="true" />
      </button>
    </th>
  );
}

/** Returns a column's CSS class. All metadata columns share one class, because a metadata key can be any text. */
function columnClass(field: SortField): string {
  return `column-${isKeyField(field) ? "key" : field}`;
}

interface GroupRowProps {
  readonly group: Group;
  readonly name: string;
  readonly columns: readonly ColumnField[];
  readonly index: number;
}

/**
 * The header row of a group of members. Its text overflows into empty cells, because a cell with `colspan` would bring
 * back the columns that the style sheet hides.
 */
function GroupRow({ group: { value, counts }, name, columns, index }: GroupRowProps) {
  return (
    <tr aria-rowindex={index + 2} class="group" data-group={value}>
      <td>
        <span class="group-name">{name}</span>
        <span class="muted">{counted(total(counts), "member")}</span>
        {STATUSES.filter((status) => status !== "live" && counts[status] > 0).map((status) => (
          <span key={status} class={`group-part is-${status}`}>
            {counts[status]} {STATUS_NAMES[status].toLowerCase()}
          </span>
        ))}
      </td>
      {columns.map((field) => (
        <td key={field} class={columnClass(field)} />
      ))}
    </tr>
  );
}

function groupName({ group }: ListQuery, { value }: Group): string {
  return group === undefined ? "" : `${keyOf(group)}: ${valueName(group, value)}`;
}

interface RowProps {
  readonly member: MemberView;
  readonly columns: readonly ColumnField[];
  readonly index: number;
}

/**
 * One member's row. It is rendered again only when its props change. Cells that depend on the clock or on round-trip
 * times update themselves.
 */
const MemberRow = memo(function MemberRow({ member, columns, index }: RowProps) {
  const isFresh = agentNowMs() - (member.changedAtMs ?? 0) < FRESH_MS;
  return (
    <tr
      aria-rowindex={index + 2}
      class={isFresh ? "is-fresh" : undefined}
      data-address={member.address}
      data-status={member.status}
    >
      <th scope="row" class="column-name">
        <a class="member-name" href={hrefTo({ type: "member", address: member.address })}>
          <span class="member-title">
            <MemberName title={member.title} />
          </span>
          {member.isSelf ? <span class="tag">this agent</span> : null}
          {member.isLegacy ? <span class="tag">original</span> : null}
        </a>
        <span class="address">{member.address}</span>
      </th>
      {columns.map((field) => (
        <td key={field} class={columnClass(field)}>
          <MemberCell field={field} member={member} />
        </td>
      ))}
    </tr>
  );
});
