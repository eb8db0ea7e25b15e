// The figures that a peer reports about itself.

import type { SharedResource } from "../../base/core/caller-accounts.js";
import type { HistogramFigures } from "../../base/core/histogram.js";
import type { Limits, QueueFill } from "../../base/core/limits.js";
import type { NodeCounters } from "../../base/core/node-counters.js";
import type { RejectionReason } from "../../base/core/rejection.js";
import type { LegacyCounters } from "../../legacy/core/legacy-counters.js";
import type { MapFigures } from "../../maps/peer-maps.js";
import type { ExchangeOutcomes } from "../../membership/core/detection/pending-probes.js";
import type { CallOutcome } from "../../membership/core/table/availability.js";
import type { FrameCounts } from "../../membership/driver/frame-counters.js";
import type { PresenceFigures } from "../../presence/peer-presence.js";
import type { RequestFigures, RequestQueue } from "../../requests/requests.js";
import type { OwnershipFigures } from "../../routing/ownership.js";
import type { ShardFigures } from "../../shards/shard-groups.js";
import type { TopicQueue } from "../../topics/peer-topics.js";
import type { TlsFigures } from "../security/handshake-log.js";
import type { SnapshotFigures } from "../storage/snapshot-saving.js";

/** The name of a bounded queue or store. */
export type QueueName =
  | SharedResource
  | EngineQueue
  | RequestQueue
  | TopicQueue
  /** Events that wait for the slowest reader of `events()`. */
  | "events";

type EngineQueue =
  | "members"
  | "deadMembers"
  | "candidates"
  | "seeds"
  | "links"
  | "rumors"
  | "connections"
  /** Bytes that wait on the link with the longest queue. */
  | "unsentBytes";

/** The figures of the membership protocols. */
export interface EngineStats extends Readonly<LegacyCounters & NodeCounters> {
  /** Live members, this peer included. */
  readonly liveMembers: number;
  /** Members that failed or left and are remembered. */
  readonly deadMembers: number;
  /** Addresses that wait to be dialled. */
  readonly candidates: number;
  /** Seeds. */
  readonly seeds: number;
  /** Calls of this peer that have not ended. */
  readonly callsUnderWay: number;
  /** Links to and from others, of the native protocol. */
  readonly links: number;
  /** Connections to others, open or being made. */
  readonly connections: number;
  /** Frames received and sent over links, by kind. Unreadable ones count as `rejected`. */
  readonly framesIn: Readonly<FrameCounts>;
  /** See {@link framesIn}. */
  readonly framesOut: Readonly<FrameCounts>;
  /** Their bytes, without those that gRPC, TLS and TCP add. */
  readonly bytesIn: Readonly<FrameCounts>;
  /** See {@link bytesIn}. */
  readonly bytesOut: Readonly<FrameCounts>;
  /** Exchanges over links that this peer began, by outcome. */
  readonly exchanges: Readonly<ExchangeOutcomes>;
  readonly queues: Readonly<Record<EngineQueue, QueueFill>>;
  /** How far this peer distrusts its own timers: 0 is good, 8 is worst. */
  readonly healthScore: number;
  /** How long answers took: of probes on links, and of calls in the protocol of the original program. */
  readonly roundTrips: HistogramFigures;
  /**
   * How long rumors took to arrive: the time that each peer on the way held them, plus half a round trip for
   * each link. It compares no clocks. It leaves out updates that came by an exchange, or over a link whose
   * round trip is not known yet.
   */
  readonly arrivals: HistogramFigures;
  /** How often the peer rejected input from others, by reason. */
  readonly rejected: Readonly<Record<RejectionReason, number>>;
}

/** The figures of presence and maps in {@link Peer.stats}. */
export interface StateFigures extends MapFigures, PresenceFigures {
  /** Reads of presence or maps that met a value which does not match the schema. */
  readonly invalidStateReads: number;
}

/** The result of {@link Peer.stats}: counts since the start, and current sizes. */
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
  /** How often a caller was throttled for exceeding its share, by resource. */
  readonly heldBack: Readonly<Record<SharedResource, number>>;
  /** Calls that {@link Peer.report} has counted, by outcome. */
  readonly callsReported: Readonly<Record<CallOutcome, number>>;
  /** Events dropped because a reader of `events()` was too slow. */
  readonly eventsDropped: number;
  /** How often a function of the application failed: its logger, or the option `allow`. */
  readonly callbacksFailed: number;
  /**
   * Connections of others that were not accepted, as when `limits.maxInboundConnections` were open. Where no file
   * descriptor is left, the platform closes them unseen.
   */
  readonly connectionsNotAccepted: number;
  /** How often a bug in this package kept the peer from processing input. */
  readonly faults: number;
}

/** The fill of an engine's queues. `held` gives each one's size, which defaults to 0. */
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
