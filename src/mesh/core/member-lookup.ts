// The read-only queries about members that the mesh's services, such as requests and topics, make to the membership
// layer.

import type { LiveMember } from "../../membership/core/table/member-capabilities.js";

/** A member's status. `legacy` means that it speaks the legacy protocol, which cannot carry application messages. */
export type PeerStatus = "live" | "legacy" | "failed" | "left" | "unknown";

/** The overlay graph as far as this peer knows it: each member's neighbours. */
export type Overlay = ReadonlyMap<string, Iterable<string>>;

/** The member list, as the message layer (the mesh) and its services see it. */
export interface Membership {
  /** Our advertised address. */
  readonly address: string;
  statusOf(address: string): PeerStatus;
  /** When this process instance started, in milliseconds since 2024. It changes if our clock is corrected. */
  generation(): number;
  /** A member's generation, or 0 if it is unknown. */
  generationOf(address: string): number;
  /**
   * The highest generation at this address that is known to have ended, or 0. A generation has ended if it has left,
   * was forgotten, or was replaced by a later one.
   */
  endedGenerationOf(address: string): number;
  /**
   * The optional protocol features that a member supports, as a sum of `CAPABILITIES` flags. Returns 0 for an address
   * that is not a live member of the native protocol.
   */
  capabilitiesOf(address: string): number;
  /**
   * The other live native members. A new map is returned after a member joins, dies, restarts or changes its
   * capabilities.
   */
  liveMembers(): ReadonlyMap<string, LiveMember>;
  /** Returns the overlay graph. A call may rebuild the whole graph. */
  overlay(): Overlay;
  /** The wall-clock time, in milliseconds since the start of 2024. */
  wallMs(now: number): number;
  /** The wall-clock time, taken as the median of our clock and the clocks of linked members. */
  commonMs(now: number): number;
  /** Our neighbours. The set is replaced when they change. */
  neighbours(): ReadonlySet<string>;
}
