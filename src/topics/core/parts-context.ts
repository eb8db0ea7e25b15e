// What the parts of topics share.

import type { LogTable } from "./log-table.js";
import type { RemoteSubscribers } from "./remote-subscribers.js";
import type { TopicsContext } from "./topics-context.js";

export interface PartsContext extends TopicsContext {
  readonly table: LogTable;
  readonly remote: RemoteSubscribers;
  /** When this peer first had a link to a peer with topics; Infinity before. */
  joinedAtMs(): number;
  /** Whether this peer is still learning its cluster. Once it has a link, that lasts a few seconds at most. */
  isJoining(now: number): boolean;
  /** Whether a subscriber of this peer reads that topic. */
  isRead(topic: string): boolean;
  /** The highest credible generation of a publisher. */
  latestGeneration(origin: string, now: number): number;
}
