// The public types for members and their events.

import type { PeerInfo } from "../../../base/core/members/record.js";
import type { Availability } from "./availability.js";

/**
 * A member's status, as one peer sees it:
 * - `live`: it is running as far as this peer knows, or it is this peer itself;
 * - `failed`: most of its watchers found that it does not answer, it did not refute a failure report in time, or this
 *   peer is isolated and cannot reach it. In the legacy protocol, this peer alone decides that a member has failed;
 * - `left`: it announced that it was leaving.
 */
export type MemberStatus = "live" | "failed" | "left";

/** An entry in a peer's member list: an immutable snapshot of what the peer knows about one member. */
export interface Member extends Availability {
  /** The member's advertised address, as `host:port`. It identifies the member. */
  readonly address: string;
  /** The name and metadata that the member publishes. */
  readonly info: PeerInfo;
  /** Whether the member is live, has failed or has left, as far as this peer knows. */
  readonly status: MemberStatus;
  /** The version of the member's record. A higher version is newer. */
  readonly version: number;
  /**
   * When the member's process started, in milliseconds since 1970 by its own clock. It changes with each restart.
   * Undefined for a member that speaks the legacy protocol.
   */
  readonly startedAtMs?: number | undefined;
}

/**
 * Everything that a peer knows about a member. Times are in milliseconds since 1970. They follow this peer's wall
 * clock, except for `startedAtMs`.
 */
export interface MemberDetail extends Member {
  /** Whether the member is this peer. */
  readonly isSelf: boolean;
  /**
   * The protocol that this peer speaks with the member: `native` for this library's protocol, or `seed` for the legacy
   * protocol.
   */
  readonly dialect: "native" | "seed";
  /** Whether the member is still listed as live, but is suspected of having failed. */
  readonly isSuspected: boolean;
  /**
   * A counter that only the member itself raises, to refute a report that it has failed or left. Always 0 in the legacy
   * protocol.
   */
  readonly incarnation: number;
  /** When this peer first discovered the member. */
  readonly knownSinceMs: number;
  /** When this peer last received a change to the member's record. */
  readonly changedAtMs: number;
  /**
   * The latest round-trip time to the member. It measures a probe on an open link, or a complete call in the legacy
   * protocol. Undefined before the first answer.
   */
  readonly roundTripMs: number | undefined;
}

/** Sorts the peer itself first, and the other members by address. */
export function compareDetails(a: MemberDetail, b: MemberDetail): number {
  if (a.isSelf !== b.isSelf) return a.isSelf ? -1 : 1;
  if (a.address === b.address) return 0;
  return a.address < b.address ? -1 : 1;
}

/** Emitted when a member is listed for the first time, or returns after it failed or left. */
export interface MemberJoined {
  /** Identifies this event as the join of a member. */
  readonly type: "member-joined";
  /** The member that joined. */
  readonly member: Member;
}

/**
 * Emitted when a member's name, metadata, phase, health or `reports` change, or when it restarts before its failure is
 * noticed. Changes of this peer itself are included.
 */
export interface MemberUpdated {
  /** Identifies this event as the update of a member. */
  readonly type: "member-updated";
  /** The member after the change. */
  readonly member: Member;
  /** The member before the change. */
  readonly previous: Member;
  /**
   * Whether a new process has the address, so that connections to the previous one are dead. The legacy protocol does
   * not reveal a quick restart.
   */
  readonly hasRestarted: boolean;
}

export function memberUpdated(previous: Member, member: Member): MemberUpdated {
  const hasRestarted = previous.startedAtMs !== member.startedAtMs;
  return { type: "member-updated", member, previous, hasRestarted };
}

/** Emitted when a member is removed from the live members because it is considered failed. */
export interface MemberFailed {
  /** Identifies this event as the failure of a member. */
  readonly type: "member-failed";
  /** The member's last known state. */
  readonly member: Member;
  /** Why the member is considered failed, as human-readable text. */
  readonly reason: string;
}

/**
 * Emitted when a member leaves the cluster. If its announcement arrived late, this peer may already have reported the
 * member as failed.
 */
export interface MemberLeft {
  /** Identifies this event as the leave of a member. */
  readonly type: "member-left";
  /** The member's last known state. */
  readonly member: Member;
}

/**
 * Emitted when a member stops answering this peer. The member stays listed until other peers confirm the failure or the
 * suspicion times out. It is followed by `suspicion-cleared`, `member-failed` or `member-left`.
 */
export interface MemberSuspected {
  /** Identifies this event as the start of a suspicion. */
  readonly type: "member-suspected";
  /** The suspected member. */
  readonly member: Member;
  /** Why the member is suspected, as human-readable text. */
  readonly reason: string;
}

/** Emitted when this peer stops suspecting a member, without the member having been declared failed. */
export interface SuspicionEnded {
  /** Identifies this event as the end of a suspicion. */
  readonly type: "suspicion-cleared";
  /** The member that was suspected. */
  readonly member: Member;
  /** Why the suspicion was cleared, as human-readable text. */
  readonly reason: string;
}

/** Emitted when other peers have declared this peer dead, and it has refuted the declaration. */
export interface SelfRefuted {
  /** Identifies this event as a refutation by this peer. */
  readonly type: "self-refuted";
  /** This peer's own member entry. */
  readonly member: Member;
  /** This peer's new incarnation. */
  readonly incarnation: number;
}

/**
 * A problem that needs an operator:
 * - `clock-wrong`: this machine's clock, or another member's clock, is far from the clocks of most members;
 * - `address-taken`: another process uses this peer's address;
 * - `other-cluster`: a peer of another cluster answers at an address that this peer knows;
 * - `metadata-full`: a member's metadata was rejected because of `limits.maxMetadataOfAllBytes`;
 * - `member-unreachable`: this peer cannot reach a member that other peers can reach;
 * - `links-stall`: links to a member keep stalling while new ones open, as on a path that drops large packets;
 * - `generation-ahead`: another peer reports a start time for this peer that is more than an hour in the future.
 */
export type PeerWarning =
  | "clock-wrong"
  | "address-taken"
  | "other-cluster"
  | "metadata-full"
  | "member-unreachable"
  | "links-stall"
  | "generation-ahead";

/**
 * Emitted once when a problem that needs an operator appears. {@link Peer.health} shows the problem for as long as it
 * lasts.
 */
export interface PeerWarned {
  /** Identifies this event as a warning. */
  readonly type: "peer-warned";
  /** This peer's own member entry. */
  readonly member: Member;
  /** The kind of problem. */
  readonly warning: PeerWarning;
  /** A human-readable description of the problem, with what to do about it. */
  readonly message: string;
}

/** A membership event, as {@link Peer.events} yields it. `type` identifies the kind of event. */
export type MemberEvent =
  | MemberJoined
  | MemberUpdated
  | MemberFailed
  | MemberLeft
  | MemberSuspected
  | SuspicionEnded
  | SelfRefuted
  | PeerWarned;
