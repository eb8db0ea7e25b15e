// What the legacy core needs to know about native members.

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
   * For a native member that left or was declared failed, returns the highest version at which its records are known to
   * be stale. Returns -1 for a member that is merely unreachable from this peer, and undefined for any other address.
   */
  deadVersion(address: string): number | undefined;
}
