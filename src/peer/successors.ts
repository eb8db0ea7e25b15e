// Decides whether a shutdown has a reason to wait for a successor.

import type { PeerStores } from "../store/peer-stores.js";
import type { MemberList } from "./members/member-list.js";
import type { Seeds } from "./members/seeds.js";
import type { PeerSetup } from "./network/peer-setup.js";

interface EndingPeer {
  readonly setup: PeerSetup;
  readonly engine: { readonly address: string };
  readonly features: { readonly stores: PeerStores };
  readonly hasSeeds: boolean;
  readonly seeds: Seeds;
  readonly members: MemberList;
}

/** False if no successor can find this peer, or if its next process will find the keys on this disk. */
export function expectsSuccessor(peer: EndingPeer): boolean {
  if (peer.setup.options.isDev || !peer.hasSeeds) return false;
  return !(peer.features.stores.areSavedAtStop && isAloneOnFixedHost(peer));
}

/**
 * Whether the peer is the only member, and its seeds are a list of hosts. One name for all replicas is no such list: a
 * platform that provides it may replace a replica together with its disk.
 */
function isAloneOnFixedHost({ engine, seeds, members: { others } }: EndingPeer): boolean {
  const names = seeds.latest.map(({ seed }) => seed);
  if (names.includes(engine.address)) return others === "none" || others === "left";
  const isOtherHost = (seed: string): boolean =>
    ![...seeds.findingsAt(seed).values()].includes("self");
  // A name whose replicas have just left looks like a vacant host too, so this peer must never have met a member.
  return others === "none" && seeds.areClosed && names.some(isOtherHost);
}
