// The public types for members and their events.

import type { PeerInfo } from "../../../base/core/record.js";
import type { Availability } from "./availability.js";

/**
 * - `live`: it is running, as far as this peer knows (or is this peer itself);
 * - `failed`: most of its watchers found that it does not answer, or in the legacy protocol this peer did;
 * - `left`: it announced that it was leaving.
 */
export type MemberStatus = "live" | "failed" | "left";

/** An entry of a peer's member list: what it knows of one peer. An immutable snapshot. */
export interface Member extends Availability {
  /** The advertised address, `host:port`: the member's identity. */
  readonly address: string;
  /** The info that the member publishes. */
  readonly info: PeerInfo;
  /** Its status, as far as this peer knows. */
  readonly status: MemberStatus;
  /** The version of its record: a higher one is newer. */
  readonly version: number;
}

/**
 * All that a peer knows of a member. Times are in milliseconds since 1970 by this peer's wall clock, except
 * `startedAtMs`.
 */
export interface MemberDetail extends Member {
  /** Whether the member is this peer. */
  readonly isSelf: boolean;
  /** The protocol that this peer speaks with the member. */
  readonly dialect: "native" | "seed";
  /** Whether it is listed, but under suspicion. */
  readonly isSuspected: boolean;
  /** When its process began, by its own clock; undefined where it speaks the legacy protocol. */
  readonly startedAtMs: number | undefined;
  /** A counter that only the member raises, to refute claims about it; 0 in the legacy protocol. */
  readonly incarnation: number;
  /** When this peer first learnt of the member. */
  readonly knownSinceMs: number;
  /** When this peer last learnt something new about the member. */
  readonly changedAtMs: number;
  /**
   * The latest round-trip time: of a probe on an open link, or of a whole call in the legacy protocol. Undefined
   * before the first answer.
   */
  readonly roundTripMs: number | undefined;
}

/** The peer itself first, then by address. */
export function compareDetails(a: MemberDetail, b: MemberDetail): number {
  if (a.isSelf !== b.isSelf) return a.isSelf ? -1 : 1;
  if (a.address === b.address) return 0;
  return a.address < b.address ? -1 : 1;
}

/** A member is listed for the first time, or is back after it failed or left. */
export interface MemberJoined {
  /** The tag of the union. */
  readonly type: "member-joined";
  /** The member as it is now. */
  readonly member: Member;
}

/** A member's info, phase, health or reports changed; our own too. */
export interface MemberUpdated {
  /** The tag of the union. */
  readonly type: "member-updated";
  /** The member as it is now. */
  readonly member: Member;
}

/** A member did not answer. */
export interface MemberFailed {
  /** The tag of the union. */
  readonly type: "member-failed";
  /** The member as it was last known. */
  readonly member: Member;
  /** A readable description of how it failed. */
  readonly reason: string;
}

/** A member left. If its leave arrived late, this peer may already have reported it as failed. */
export interface MemberLeft {
  /** The tag of the union. */
  readonly type: "member-left";
  /** The member as it was last known. */
  readonly member: Member;
}

/**
 * A member does not answer this peer: it stays listed until others confirm that or the suspicion times out.
 * Ends with `suspicion-cleared`, `member-failed` or `member-left`.
 */
export interface MemberSuspected {
  /** The tag of the union. */
  readonly type: "member-suspected";
  /** The member as it is known. */
  readonly member: Member;
  /** A readable reason. */
  readonly reason: string;
}

/** A suspicion of this peer ended without a declaration. */
export interface SuspicionEnded {
  /** The tag of the union. */
  readonly type: "suspicion-cleared";
  /** The member as it is known. */
  readonly member: Member;
  /** A readable reason. */
  readonly reason: string;
}

/** Others declared this peer dead, and it refuted that. */
export interface SelfRefuted {
  /** The tag of the union. */
  readonly type: "self-refuted";
  /** This peer. */
  readonly member: Member;
  /** Its incarnation from now on. */
  readonly incarnation: number;
}

/**
 * A problem that needs an operator:
 * - `clock-wrong`: this machine's clock is far from that of most others, or that of another member is;
 * - `address-taken`: another process uses this peer's address;
 * - `other-cluster`: at an address that this peer knows there is now a peer of another cluster.
 * - `metadata-full`: the metadata of all members takes as much as `limits.maxMetadataOfAllBytes` allows;
 * - `member-unreachable`: this peer cannot reach a member that others reach;
 * - `links-stall`: links to a member keep stalling while new ones open, as on a path that drops large packets;
 * - `generation-ahead`: another peer reports a boot of this peer more than an hour in the future.
 */
export type PeerWarning =
  | "clock-wrong"
  | "address-taken"
  | "other-cluster"
  | "metadata-full"
  | "member-unreachable"
  | "links-stall"
  | "generation-ahead";

/** A problem needs an operator. The event comes once; {@link Peer.health} shows the problem while it lasts. */
export interface PeerWarned {
  /** The tag of the union. */
  readonly type: "peer-warned";
  /** This peer. */
  readonly member: Member;
  /** The kind of problem. */
  readonly warning: PeerWarning;
  /** A readable description, with what to do. */
  readonly message: string;
}

/** What happened to a member, as {@link Peer.events} gives it. */
export type MemberEvent =
  | MemberJoined
  | MemberUpdated
  | MemberFailed
  | MemberLeft
  | MemberSuspected
  | SuspicionEnded
  | SelfRefuted
  | PeerWarned;
