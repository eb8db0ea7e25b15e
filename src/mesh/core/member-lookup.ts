// The queries that services make about members, on demand.

import type { LiveMember } from "../../membership/core/table/member-capabilities.js";

/** A member's status. `legacy` means that it speaks the legacy protocol, which has no messages. */
export type PeerStatus = "live" | "legacy" | "failed" | "left" | "unknown";

/** The overlay graph as far as this peer knows it: each member's neighbours. */
export type Overlay = ReadonlyMap<string, Iterable<string>>;

/** The mesh's view of the member list. */
export interface Membership {
  /** Our advertised address. */
  readonly address: string;
  statusOf(address: string): PeerStatus;
  /** When this process instance started, in milliseconds since 2024. It changes if our clock is corrected. */
  generation(): number;
  /** A member's generation, or 0 if it is unknown. */
  generationOf(address: string): number;
  /**
   * A sum of `CAPABILITIES`; 0 for an address that is not a live native member. A member of an older release
   * counts as having requests and topics until its hello arrives.
   */
  capabilitiesOf(address: string): number;
  /**
   * The other live native members. A new map is returned after a member joins, dies, restarts or changes its
   * capabilities.
   */
  liveMembers(): ReadonlyMap<string, LiveMember>;
  /** The links among the members that support requests. Each call builds a new map. */
  overlay(): Overlay;
  /** The time of day, in milliseconds since 2024. */
  wallMs(now: number): number;
  /** The time of day according to the median of our clock and the clocks of linked members. */
  commonMs(now: number): number;
  /** Our neighbours, whatever their capabilities. The set is replaced when they change. */
  neighbours(): ReadonlySet<string>;
}
