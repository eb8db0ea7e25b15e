// The queries that the messages core makes about members, on demand.

import type { LiveMember } from "../membership/capabilities.js";
import type { Overlay } from "./routes.js";

/** Where a member stands: `legacy` for one that speaks the legacy protocol, and knows no messages. */
export type PeerStatus = "live" | "legacy" | "failed" | "left" | "unknown";

/** The member list, as messages see it. */
export interface Membership {
  /** Our advertised address. */
  readonly address: string;
  statusOf(address: string): PeerStatus;
  /** When this boot of ours began, in milliseconds since 2024: another time once our clock was corrected. */
  generation(): number;
  /** The same of a member, as far as we know; 0 where we do not. */
  generationOf(address: string): number;
  /**
   * A sum of `CAPABILITIES`; 0 for an address that is not a live native member. A member of an older release
   * counts as having requests and topics until its hello arrives.
   */
  capabilitiesOf(address: string): number;
  /** The other live native members; another map once one has joined, gone, restarted or been classed anew. */
  liveMembers(): ReadonlyMap<string, LiveMember>;
  /** The links among the members that support requests. Each call builds a new map. */
  overlay(): Overlay;
  /** The time of day, in milliseconds since 2024. */
  wallMs(now: number): number;
  /** Our neighbours among the members with topics; another set once they have changed. */
  neighbours(): ReadonlySet<string>;
}
