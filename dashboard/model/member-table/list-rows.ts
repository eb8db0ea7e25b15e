// The rows of the member table: the members and, if they are grouped, a summary row before each group.

import { countStatuses, type StatusCounts } from "../members/member-snapshot.js";
import type { MemberView } from "../members/member-view.js";
import { type KeyField, valueIn } from "./fields.js";
import { compareTexts } from "./member-list.js";

/** The summary row that precedes a group of members in the table. */
export interface GroupRow {
  readonly type: "group";
  /** The metadata value that the group's members share. It is empty for the group of members that lack the key. */
  readonly value: string;
  readonly counts: StatusCounts;
}

/** A row of the table. */
export type ListRow = GroupRow | { readonly type: "member"; readonly member: MemberView };

/** The rows for these members, which keep their order within a group. */
export function rowsOf(members: readonly MemberView[], group: KeyField | undefined): ListRow[] {
  if (group === undefined) return members.map(memberRow);
  return [...grouped(members, group)]
    .sort(([a], [b]) => compareTexts(a, b))
    .flatMap(([value, of]) => [
      { type: "group", value, counts: countStatuses(of) } as const,
      ...of.map(memberRow),
    ]);
}

function grouped(members: readonly MemberView[], by: KeyField): Map<string, MemberView[]> {
  const groups = new Map<string, MemberView[]>();
  for (const member of members) {
    const value = valueIn(member, by);
    const group = groups.get(value);
    if (group === undefined) groups.set(value, [member]);
    else group.push(member);
  }
  return groups;
}

function memberRow(member: MemberView): ListRow {
  return { type: "member", member };
}
