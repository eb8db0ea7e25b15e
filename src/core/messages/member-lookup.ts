// The queries that the messages core makes about members, on demand.

import type { Overlay } from "./routes.js";

/** Where a member stands: `legacy` for one that speaks the seed dialect, and knows no messages. */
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
  /** Who is linked to whom; made anew at each call. */
  overlay(): Overlay;
  /** The time of day, in milliseconds since 2024. */
  wallMs(now: number): number;
  /** Our neighbours in the overlay; another set once they have changed. */
  neighbours(): ReadonlySet<string>;
}
