// Where the members are that serve something: their hosts, with the port that their metadata names.

import { parseAddress } from "../core/base/address.js";
import { GossipError } from "../core/base/errors.js";
import type { Member } from "../core/membership/member.js";
import { withoutDegraded } from "../core/routing/degraded-members.js";
import { workingMembers } from "../core/routing/working-members.js";
import type { MemberFilter } from "../peer/members/member-filter.js";
import type { Peer } from "../peer/peer.js";

/** Which members serve, and where. */
export interface BackendOptions {
  /** The port itself, or the key of metadata under which each member tells its own. */
  readonly port: number | string;
  /** Which members. Default: all. Those that are cordoned, not ready or not serving are left out in any case. */
  readonly where?: MemberFilter | undefined;
  /** A key of metadata, as `zone`: members with this peer's own value of it alone, as long as there are any. */
  readonly near?: string | undefined;
}

/** One member that serves. */
export interface Backend {
  readonly member: Member;
  readonly port: number;
  /** It is degraded: it gets trial calls alone. */
  readonly isOnTrial: boolean;
}

const MAX_PORT = 65_535;

/**
 * The members that take work now, and tell their port.
 *
 * @throws GossipError STOPPED: what a peer that has ended knew last is no answer.
 */
export function backendsOf(peer: Peer, { port, where, near }: BackendOptions): readonly Backend[] {
  if (peer.isEnding)
    throw new GossipError("STOPPED", "the peer has stopped: it knows no members any more");
  const members = workingMembers(
    [...peer.members({ where }).values()].filter((member) => isPort(portOf(member, port))),
  );
  const chosen = new Set(nearest(peer, withoutDegraded(members), near));
  return [...new Set([...chosen, ...nearest(peer, members, near)])].map((member) => ({
    member,
    port: portOf(member, port),
    isOnTrial: !chosen.has(member),
  }));
}

function nearest(peer: Peer, members: readonly Member[], key?: string): readonly Member[] {
  if (key === undefined) return members;
  const zone = peer.info.metadata?.[key];
  const closest = members.filter(({ info }) => info.metadata?.[key] === zone);
  return zone === undefined || closest.length === 0 ? members : closest;
}

/** The host of a member that serves; an IPv6 address is without brackets. */
export function hostOf({ member }: Backend): string {
  return parseAddress(member.address)?.host ?? member.address;
}

/** Not a number for one that tells none: it does not serve, or not yet. */
function portOf({ info }: Member, port: number | string): number {
  return Number(typeof port === "number" ? port : info.metadata?.[port]);
}

function isPort(port: number): boolean {
  return Number.isInteger(port) && port > 0 && port <= MAX_PORT;
}
