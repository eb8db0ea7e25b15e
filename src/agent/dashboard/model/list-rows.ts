// The rows of the table of members: the members themselves, and where they are grouped a row before each
// group that tells what it holds.

import { type KeyField, valueIn } from "./fields.js";
import { compareTexts } from "./member-list.js";
import { countStatuses, type StatusCounts } from "./member-snapshot.js";
import type { MemberView } from "./member-view.js";

/** The row before a group. */
export interface GroupRow {
  readonly type: "group";
  /** What its members have in common; empty for those that have no value. */
  readonly value: string;
  readonly counts: StatusCounts;
}

/** A row of the table. */
export type ListRow = GroupRow | { readonly type: "member"; readonly member: MemberView };

/** The rows for these members, whose order stays as it is within a group. */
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
