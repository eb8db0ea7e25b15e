// Decides whether a peer's next process will find its data on the same disk, so that its shutdown needs no successor.

import type { MemberList } from "./members/member-list.js";
import type { Seeds } from "./members/seeds.js";

interface EndingPeer {
  readonly engine: { readonly address: string };
  readonly seeds: Seeds;
  readonly members: MemberList;
}

/**
 * Whether the peer is the only member, and its seeds are a list of hosts. One name for all replicas is no such list: a
 * platform that provides it may replace a replica together with its disk.
 */
export function isAloneOnFixedHost({ engine, seeds, members: { others } }: EndingPeer): boolean {
  const names = seeds.latest.map(({ seed }) => seed);
  if (names.includes(engine.address)) return others === "none" || others === "left";
  const isOtherHost = (seed: string): boolean =>
    ![...seeds.findingsAt(seed).values()].includes("self");
  // A name whose replicas have just left looks like a vacant host too, so this peer must never have met a member.
  return others === "none" && seeds.areClosed && names.some(isOtherHost);
}
