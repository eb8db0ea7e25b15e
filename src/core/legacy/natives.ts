// What the legacy core needs to know about native members.

import type { PeerRecord } from "../base/record.js";

/** The members that are reached by the native protocol. */
export interface Natives {
  /** True for a live one. */
  lists(address: string): boolean;
  /** The record of a live one, as the legacy protocol has it. */
  recordOf(address: string): PeerRecord | undefined;
  /** Their records, as the legacy protocol has them. */
  records(): Iterable<PeerRecord>;
  /** How many are live, this peer included. */
  count(): number;
  /**
   * Up to which version what is said of one is out of date, since it left or was declared failed; -1 for
   * one that only we cannot reach; undefined for all others.
   */
  deadVersion(address: string): number | undefined;
}
