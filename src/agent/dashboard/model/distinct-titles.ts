// Tells apart members that share a name, as the processes of one host do by default.

import type { MemberView } from "./member-view.js";

/** A copy in which each shared title also has the member's port, or its address if the ports are shared too. */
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
