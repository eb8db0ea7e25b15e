// What a client is told of messages that it will not get.

import type { GapReason } from "../../topics/core/subscriber-queue.js";

/** Messages that this member has missed, on any of its channels. */
export interface PubSubGap {
  /** The address of their publisher; with `declared-failed`, that of this member. */
  readonly from: string;
  /** False if messages only may have been missed, as after a crash of their publisher. */
  readonly isCertain: boolean;
  /** As for topics, or `declared-failed`: publishers that started while this member was away did not know of it. */
  readonly reason: GapReason | "declared-failed";
}
