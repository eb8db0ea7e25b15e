// What the implementation of the legacy protocol needs to know about native members, which are the members that speak
// this library's own protocol.

import type { PeerRecord } from "../../base/core/members/record.js";

export interface Natives {
  /** Whether the address is a live native member. */
  lists(address: string): boolean;
  /** A live member's record, in the legacy format. */
  recordOf(address: string): PeerRecord | undefined;
  /** The records to advertise to legacy peers. */
  records(): Iterable<PeerRecord>;
  /** The number of live native members, this peer included. */
  count(): number;
  /**
   * Tells the legacy protocol whether a member that speaks the native protocol is dead. If the member left or was
   * declared failed, returns a version: all its records up to that version are stale. Returns -1 if the member is
   * merely unreachable from this peer, and undefined for any other address.
   */
  deadVersion(address: string): number | undefined;
}
