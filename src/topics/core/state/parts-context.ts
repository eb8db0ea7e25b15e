// The dependencies that the components of the topics core share.

import type { TopicsContext } from "../model/topics-context.js";
import type { LogTable } from "./log-table.js";
import type { RemoteSubscribers } from "./remote-subscribers.js";

export interface PartsContext extends TopicsContext {
  readonly table: LogTable;
  readonly remote: RemoteSubscribers;
  /** When this peer first had a link to a peer that supports topics. Infinity until then. */
  joinedAtMs(): number;
  /**
   * Whether this peer is still discovering its cluster. Discovery ends at most `JOIN_MS` after the peer's first link
   * opens.
   */
  isJoining(now: number): boolean;
  /** Whether a local subscriber reads the topic. */
  isRead(topic: string): boolean;
  /**
   * Returns the highest generation (a process start time) that the publisher `origin` can plausibly have at the time
   * `now`.
   */
  latestGeneration(origin: string, now: number): number;
}
