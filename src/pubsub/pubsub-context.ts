// The interface between the pub/sub protocol and its peer.

import type { LinkDetail } from "../membership/core/links/link-details.js";
import type { MemberEvent } from "../membership/core/table/member.js";
import type { FeatureContext } from "../mesh/feature.js";
import type { PeerRegistry } from "../registry/peer-registry.js";
import type { Requests } from "../requests/requests.js";
import type { PeerTopics } from "../topics/peer-topics.js";

/** What the pub/sub protocol needs from its peer. */
export interface PubSubContext
  extends Pick<FeatureContext, "mesh" | "join" | "address" | "environment" | "limits" | "logger"> {
  readonly registry: PeerRegistry;
  readonly requests: Requests;
  readonly topics: PeerTopics;
  /** Aborted when the peer begins to leave the cluster or to shut down gracefully. */
  readonly shutdown: AbortSignal;
  /** Whether the peer is stopping, or is leaving and has already handed over its shards and singletons. */
  isEnding(): boolean;
  /** Whether the peer is stopping, or has stopped. */
  isStopping(): boolean;
  links(): readonly LinkDetail[];
  /** Yields member events from the time of the call until the peer stops. */
  events(): AsyncIterable<MemberEvent | { readonly type: "events-dropped" }>;
  /** Runs `call`. If it throws or rejects, logs the error, with `what` as the description of the failed action. */
  callOut(what: string, call: () => Promise<unknown>): Promise<unknown>;
}
