// The Members view: the member counts by status, a search box and the member table. The search, filters and sort order
// are stored in the URL.

import { useMemo } from "preact/hooks";
import { askedRoundTrips } from "../../model/looking.js";
import { type ListQuery, selectMembers } from "../../model/member-table/member-list.js";
import { table } from "../../model/members/member-snapshot.js";
import { showMembers } from "../../model/route.js";
import { ActionButton } from "../../parts/actions/action-button.js";
import { Empty, View } from "../../parts/layout/view.js";
import { MemberFilters } from "./member-filters.js";
import { MemberSearch } from "./member-search.js";
import { MemberTable } from "./member-table.js";

interface ViewProps {
  readonly query: ListQuery;
}

export function MembersView({ query }: ViewProps) {
  const all = useMemo(() => [...(table.value?.values() ?? [])], [table.value]);
  const asked = askedRoundTrips.value;
  const shown = useMemo(() => selectMembers(all, query, asked), [all, query, asked]);
  const change = (part: Partial<ListQuery>): void => showMembers({ ...query, ...part });
  return (
    <View
      title="Members"
      fills
      tools={<Tools />}
      about="Everyone in the cluster, as this agent sees it."
    >
      <MemberFilters all={all} query={query} onChange={change} />
      <MemberSearch all={all} shown={shown.length} query={query} onChange={change} />
      <MemberTable
        members={shown}
        query={query}
        onChange={change}
        empty={<NoMembers query={query} />}
      />
    </View>
  );
}

function Tools() {
  return (
    <>
      <ActionButton action={{ type: "set-info" }} icon="edit">
        Set info
      </ActionButton>
      <ActionButton action={{ type: "join" }} icon="plus">
        Join
      </ActionButton>
      <ActionButton action={{ type: "leave" }} icon="leave" look="only-on-phones">
        Leave
      </ActionButton>
    </>
  );
}

function NoMembers({ query }: ViewProps) {
  if (table.value === undefined) return <Empty>Waiting for the agent …</Empty>;
  if (query.search !== "") return <Empty>No member matches “{query.search}”.</Empty>;
  return <Empty>No member has what was chosen.</Empty>;
}
