// Selects the members that serve calls, and finds their hosts and ports.

import { parseAddress } from "../../base/core/address.js";
import { GossipError } from "../../base/core/errors.js";
import type { Member } from "../../membership/core/table/member.js";
import type { MemberFilter } from "../../membership/member-filter.js";
import type { Peer } from "../../peer/peer.js";
import { withoutDegraded } from "../../routing/core/degraded-members.js";
import { workingMembers } from "../../routing/core/working-members.js";
import { checkOption } from "../common/option-checks.js";

/** Selects the members to call, and their port. */
export interface BackendOptions {
  /** A port, or the metadata key that holds each member's port. */
  readonly port: number | string;
  /**
   * A member filter. Default: all. Members that are cordoned, not ready or not serving are always
   * skipped.
   */
  readonly where?: MemberFilter | undefined;
  /**
   * A metadata key, such as `zone`. While any member has this peer's value for it, only such
   * members are called.
   */
  readonly near?: string | undefined;
}

/** One member that serves. */
export interface Backend {
  readonly member: Member;
  readonly port: number;
  /** Whether the member is degraded, and so gets only trial calls. */
  readonly isOnTrial: boolean;
}

const MAX_PORT = 65_535;

/**
 * The members that take work and advertise a valid port.
 *
 * @throws GossipError STOPPED, because a stopped peer's list is out of date.
 */
export function backendsOf(peer: Peer, { port, where, near }: BackendOptions): readonly Backend[] {
  if (peer.isEnding)
    throw new GossipError("STOPPED", "the peer has stopped, so it has no members to route to");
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

/**
 * Returns {@link backendsOf} as a function that selects again only after the member list has changed.
 *
 * @throws GossipError INVALID_OPTION
 */
export function cachedBackends(peer: Peer, options: BackendOptions): () => readonly Backend[] {
  const { port, where, near } = options;
  const isValid = typeof port === "string" ? port !== "" : isPort(port);
  checkOption("port", isValid, "a port, or the metadata key that holds it");
  checkOption("near", near === undefined || typeof near === "string", "a metadata key");
  if (typeof where === "string") peer.members({ where });
  let among: unknown;
  let backends: readonly Backend[] = [];
  return () => {
    const members = peer.runtime.members.live();
    // A function may depend on more than the list.
    if (members !== among || typeof where === "function" || peer.isEnding)
      backends = backendsOf(peer, options);
    among = members;
    return backends;
  };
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

/** NaN for a member that advertises no port. */
function portOf({ info }: Member, port: number | string): number {
  return Number(typeof port === "number" ? port : info.metadata?.[port]);
}

function isPort(port: number): boolean {
  return Number.isInteger(port) && port > 0 && port <= MAX_PORT;
}
