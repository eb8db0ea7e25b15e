// Recognises one-off members: scripts and commands that join a cluster briefly, and take no work.

import type { PeerInfo } from "../../../base/core/members/record.js";
import type { MemberEvent } from "./member.js";

/**
 * The name of every one-off member. The name is the marker because, unlike metadata, it stays in the member's
 * tombstone.
 */
export const ONE_OFF_NAME = "gossip/one-off";

/** The prefix of the warning that a one-off peer's seeds lead to two clusters. */
export const TWO_CLUSTERS = "this one-off process met two clusters";

/** Whether a member's info or record belongs to a one-off member, live or dead. */
export function isOneOff(member: Pick<PeerInfo, "name"> | undefined): boolean {
  return member?.name === ONE_OFF_NAME;
}

/**
 * Whether a member counts as evidence: of a cluster, of a working network, or of another member's failure. A one-off
 * member does not. It usually runs in a replica's container, so it copies that replica's list, and still answers that
 * replica when both have lost their network.
 */
export function isWitness(member: Pick<PeerInfo, "name"> | undefined): boolean {
  return !isOneOff(member);
}

/**
 * Returns an event as applications and logs see it. Scripts often exit without a leave, so the failure of a one-off
 * member is shown as a leave. The protocols still see the failure, because the member may only be cut off.
 */
export function shownEvent(event: MemberEvent): MemberEvent {
  if (event.type !== "member-failed" || !isOneOff(event.member.info)) return event;
  return { type: "member-left", member: { ...event.member, status: "left" } };
}
