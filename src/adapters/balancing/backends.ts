// Selects the members that serve calls, and finds their hosts and ports.

import { GossipError } from "../../base/core/errors.js";
import { parseAddress } from "../../base/core/members/address.js";
import type { Member } from "../../membership/core/table/member.js";
import type { MemberFilter } from "../../membership/member-filter.js";
import type { Peer } from "../../peer/peer.js";
import { withoutDegraded } from "../../routing/core/degraded-members.js";
import { workingMembers } from "../../routing/core/working-members.js";
import { checkOption } from "../common/option-checks.js";

/** Selects the members that receive calls, and the port to call them on. */
export interface BackendOptions {
  /** A port, or the metadata key that holds each member's port. */
  readonly port: number | string;
  /**
   * A member filter. Default: all. Members that are cordoned, not ready or not serving are skipped, but members with a
   * blocked event loop are still called if they outnumber the working members.
   */
  readonly where?: MemberFilter | undefined;
  /**
   * A metadata key, such as `zone`. As long as some healthy member has the same value for this key as this peer, only
   * members with that value are called. Default none.
   */
  readonly near?: string | undefined;
}

/** A member that can receive calls, with the port to call. */
export interface Backend {
  readonly member: Member;
  readonly port: number;
  /**
   * Whether the member is avoided because it is degraded. Such a member receives only occasional trial calls, which
   * test whether it has recovered.
   */
  readonly isOnTrial: boolean;
}

const MAX_PORT = 65_535;

/**
 * Returns the members that may receive calls and have a valid port.
 *
 * @throws GossipError STOPPED, because a stopped peer's member list is out of date.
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
 * Returns a function that caches the result of {@link backendsOf} until the member list changes.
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
    const members = peer.members();
    // A `where` function may depend on state outside the member list, so its result is never cached.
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

/** Returns the host part of the backend's address. An IPv6 address is returned without brackets. */
export function hostOf({ member }: Backend): string {
  return parseAddress(member.address)?.host ?? member.address;
}

/** Returns the backend port of a member, or NaN if the member's metadata has no port under the given key. */
function portOf({ info }: Member, port: number | string): number {
  return Number(typeof port === "number" ? port : info.metadata?.[port]);
}

function isPort(port: number): boolean {
  return Number.isInteger(port) && port > 0 && port <= MAX_PORT;
}
