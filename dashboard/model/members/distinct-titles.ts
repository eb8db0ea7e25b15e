// Disambiguates members that share a name, as the processes of one host do by default.

import type { MemberView } from "./member-view.js";

/**
 * Returns a copy of `members` in which each duplicate title is extended by the member's port, or by its address if the
 * ports are equal too.
 */
export function withDistinctTitles(
  members: ReadonlyMap<string, MemberView>,
): Map<string, MemberView> {
  const byTitle = new Map<string, MemberView[]>();
  for (const member of members.values()) {
    const namesakes = byTitle.get(member.title) ?? [];
    namesakes.push(member);
    byTitle.set(member.title, namesakes);
  }
  const distinct = new Map(members);
  for (const [shared, namesakes] of byTitle) {
    if (namesakes.length === 1) continue;
    const hasDistinctPorts = new Set(namesakes.map(portOf)).size === namesakes.length;
    for (const member of namesakes) {
      const title = hasDistinctPorts
        ? `${shared}:${portOf(member)}`
        : `${shared} ${member.address}`;
      const searchText = `${member.searchText}\n${title.toLowerCase()}`;
      distinct.set(member.address, { ...member, title, searchText });
    }
  }
  return distinct;
}

function portOf({ address }: MemberView): string {
  return address.slice(address.lastIndexOf(":") + 1);
}
