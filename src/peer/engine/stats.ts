// The statistics that a peer reports about itself.

import type { HistogramFigures } from "../../base/core/histogram.js";
import type { Limits, QueueFill } from "../../base/core/limits.js";
import type { NodeCounters } from "../../base/core/node-counters.js";
import type { RejectionReason } from "../../base/core/rejection.js";
import type { SharedResource } from "../../base/core/throttling/caller-accounts.js";
import type { LegacyCounters } from "../../legacy/core/legacy-counters.js";
import type { MapFigures } from "../../maps/peer-maps.js";
import type { ExchangeOutcomes } from "../../membership/core/detection/pending-probes.js";
import type { CallOutcome } from "../../membership/core/table/availability.js";
import type { FrameCounts } from "../../membership/driver/frame-counters.js";
import type { Feature } from "../../mesh/feature.js";
import type { PresenceFigures } from "../../presence/peer-presence.js";
import type { RequestFigures, RequestQueue } from "../../requests/requests.js";
import type { OwnershipFigures } from "../../routing/ownership.js";
import type { ShardFigures } from "../../shards/shard-groups.js";
import type { TopicQueue } from "../../topics/peer-topics.js";
import type { TlsFigures } from "../security/handshake-log.js";
import type { SnapshotFigures } from "../storage/snapshot-saving.js";

/**
 * The name of a bounded queue or table whose fill level `peer.stats()` reports. The keys of `stats().queues` are the
 * complete list.
 */
export type QueueName =
  | SharedResource
  | EngineQueue
  | RequestQueue
  | TopicQueue
  /** The events that are queued for the slowest reader of `events()`. */
  | "events";

type EngineQueue =
  | "members"
  | "deadMembers"
  | "candidates"
  | "seeds"
  | "links"
  | "rumors"
  | "connections"
  /** The bytes that are queued on the link with the longest send queue. */
  | "unsentBytes";

/** The statistics of the membership protocols. */
export interface EngineStats extends Readonly<LegacyCounters & NodeCounters> {
  /** The number of live members, including this peer. */
  readonly liveMembers: number;
  /** The number of members that failed or left and are still remembered. */
  readonly deadMembers: number;
  /** The number of addresses that are waiting to be dialled. */
  readonly candidates: number;
  /** The number of seeds that this peer dials. */
  readonly seeds: number;
  /** The number of this peer's legacy protocol calls that are in flight. */
  readonly callsUnderWay: number;
  /** The number of inbound and outbound links of the native protocol. */
  readonly links: number;
  /** The number of connections to other peers that are open or being established. */
  readonly connections: number;
  /** The frames received over links, by kind. Frames that cannot be decoded are counted in `rejected` instead. */
  readonly framesIn: Readonly<FrameCounts>;
  /** The frames sent over links, by kind. See also {@link framesIn}. */
  readonly framesOut: Readonly<FrameCounts>;
  /** The bytes of the frames received, by kind, excluding the overhead of gRPC, TLS and TCP. */
  readonly bytesIn: Readonly<FrameCounts>;
  /** The bytes of the frames sent, by kind. They are counted like {@link bytesIn}. */
  readonly bytesOut: Readonly<FrameCounts>;
  /**
   * The number of anti-entropy exchanges (comparisons of member lists) that this peer started over links, by outcome.
   */
  readonly exchanges: Readonly<ExchangeOutcomes>;
  readonly queues: Readonly<Record<EngineQueue, QueueFill>>;
  /**
   * The local health score, from 0 (good) to 8 (worst). A higher score means that this peer has been slow, and
   * lengthens its timeouts.
   */
  readonly healthScore: number;
  /** A histogram of round-trip times, for probes on links and for calls in the legacy protocol. */
  readonly roundTrips: HistogramFigures;
  /**
   * A histogram of how long rumors took to arrive: the time that each peer on the path held them, plus half a round
   * trip for each link. It does not depend on synchronized clocks. It excludes updates that arrived in an exchange, or
   * over a link whose round-trip time is not known yet.
   */
  readonly arrivals: HistogramFigures;
  /** How many times this peer rejected input from other peers, by reason. */
  readonly rejected: Readonly<Record<RejectionReason, number>>;
}

/** The statistics of presence and maps in {@link Peer.stats}. */
export interface StateFigures extends MapFigures, PresenceFigures {
  /** The number of reads of presence or maps that found a value that does not match the schema. */
  readonly invalidStateReads: number;
}

/** The result of {@link Peer.stats}: counters since the peer started, and current sizes. */
export interface PeerStats
  extends EngineStats,
    Readonly<OwnershipFigures>,
    RequestFigures,
    StateFigures,
    ShardFigures,
    SnapshotFigures,
    TlsFigures {
  /** How full each bounded queue is. */
  readonly queues: Readonly<Record<QueueName, QueueFill>>;
  /** How often a remote caller was throttled for exceeding its share of one of this peer's resources, by resource. */
  readonly heldBack: Readonly<Record<SharedResource, number>>;
  /**
   * The number of calls to other members whose outcome the application has passed to {@link Peer.report}, by outcome.
   */
  readonly callsReported: Readonly<Record<CallOutcome, number>>;
  /** Events dropped because a reader of `events()` was too slow. */
  readonly eventsDropped: number;
  /**
   * How many times one of the application's callbacks failed, such as its logger, the `allow` option or an `onError`.
   */
  readonly callbacksFailed: number;
  /**
   * The number of inbound connections that were not accepted, for example because `limits.maxInboundConnections` was
   * reached. It excludes connections that the platform closes when no file descriptor is left, because the peer never
   * sees those.
   */
  readonly connectionsNotAccepted: number;
  /** How often a bug in this package kept the peer from processing input. */
  readonly faults: number;
}

/**
 * Returns the current length and the limit of each of the membership engine's queues. The lengths are taken from
 * `held`, and default to 0.
 */
export function queuesOf(
  limits: Limits,
  held: Partial<Record<keyof EngineStats["queues"], number>>,
): EngineStats["queues"] {
  const fill = (name: keyof typeof held, limit: number) => ({ length: held[name] ?? 0, limit });
  return {
    members: fill("members", limits.maxMembers),
    deadMembers: fill("deadMembers", limits.maxDeadMembers),
    candidates: fill("candidates", limits.maxCandidates),
    seeds: fill("seeds", limits.maxSeeds),
    connections: fill("connections", limits.maxConnections),
    links: fill("links", limits.maxLinks),
    rumors: fill("rumors", limits.maxMembers),
    unsentBytes: fill("unsentBytes", limits.maxUnsentBytes),
  };
}

/** The statistics of the features that a peer has not built. */
export function unbuiltStats(limits: Limits): Feature {
  const figures: MapFigures & ShardFigures = {
    mapKeys: 0,
    mapBytes: 0,
    mapFill: 0,
    mapFileFaults: 0,
    shardsOpen: 0,
    shardMoves: 0,
    shardFaults: 0,
    stateLosses: 0,
  };
  const queues: Record<TopicQueue, QueueFill> = {
    topics: { length: 0, limit: limits.maxTopics },
    retainedBytes: { length: 0, limit: limits.maxRetainedBytes },
  };
  return { figures, queues };
}
