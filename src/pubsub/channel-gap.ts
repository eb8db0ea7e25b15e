// The event that notifies a pub/sub client of missed messages.

import type { GapReason } from "../topics/core/subscribing/subscriber-queue.js";

/**
 * Reports that this member has missed, or may have missed, pub/sub messages. It does not identify the affected
 * channels.
 */
export interface PubSubGap {
  /**
   * The address of the publisher of the missed messages. If `reason` is `declared-failed`, it is this member's own
   * address.
   */
  readonly from: string;
  /** False if it is unknown whether messages were missed, for example after their publisher crashed. */
  readonly isCertain: boolean;
  /**
   * Why messages were missed: a `GapReason`, as for topics, or `declared-failed`. The latter means that this member was
   * considered failed for a while, so publishers that started during that time did not know of its subscriptions.
   */
  readonly reason: GapReason | "declared-failed";
}
