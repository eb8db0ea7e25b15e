// The figures that a peer reports about itself.

import type { SharedResource } from "../../base/core/caller-accounts.js";
import type { FailureReason } from "../../base/core/errors.js";
import type { HistogramFigures } from "../../base/core/histogram.js";
import type { Limits } from "../../base/core/limits.js";
import type { NodeCounters } from "../../base/core/node-counters.js";
import { REJECTION_REASONS, type RejectionReason } from "../../base/core/rejection.js";
import type { StateFigures } from "../../base/values/state-stats.js";
import type { LegacyCounters } from "../../legacy/core/legacy-counters.js";
import type { ExchangeOutcomes } from "../../membership/core/detection/pending-probes.js";
import type { CallOutcome } from "../../membership/core/table/availability.js";
import type { FrameCounts } from "../../membership/driver/frame-counters.js";
import type { TlsFigures } from "../security/handshake-log.js";
import type { SnapshotFigures } from "../storage/snapshot-saving.js";

/** The name of a bounded queue or store. */
export type QueueName =
  | SharedResource
  | "members"
  | "deadMembers"
  | "candidates"
  | "seeds"
  | "links"
  | "rumors"
  | "connections"
  /** Bytes that wait on the link with the longest queue. */
  | "unsentBytes"
  /** Topics with held messages. Topics that the application opened may take this above the limit. */
  | "topics"
  /** The size of all held messages, in bytes. */
  | "retainedBytes"
  /** Requests of this peer's own application that are under way. */
  | "ownRequests"
  /** Incoming requests that this peer holds. */
  | "heldRequests"
  /** Requests that this peer has relayed. */
  | "relayedRequests"
  /** Events that wait for the slowest reader of `events()`. */
  | "events";

/** How full a queue is. */
export interface QueueFill {
  /** Its current size. */
  readonly length: number;
  /** Its maximum size. */
  readonly limit: number;
}

/** The ownership counters of {@link Peer.stats}. */
export interface OwnershipFigures {
  /** How often a look-up of an owner found another {@link Peer.epoch} than the look-up before it. */
  epochChanges: number;
  /** Keys that {@link Peer.moves} reported as having left their owner. */
  keysMoved: number;
  /** Requests that this peer refused with NOT_OWNER. */
  ownerRefusals: number;
}

/** The figures that an engine has: all but those of the readers of events. */
export type EngineStats = Omit<
  PeerStats,
  | "eventsDropped"
  | "callbacksFailed"
  | "connectionsNotAccepted"
  | "faults"
  | "queues"
  | "heldBack"
  | "callsReported"
  | "shardsOpen"
  | "shardMoves"
  | "shardFaults"
  | keyof OwnershipFigures
  | "requestsSent"
  | "requestsHandled"
  | keyof SnapshotFigures
  | keyof StateFigures
  | keyof TlsFigures
> & {
  readonly queues: Readonly<Record<Exclude<QueueName, "events" | SharedResource>, QueueFill>>;
};

/** The result of {@link Peer.stats}: counts since the start, and current sizes. */
export interface PeerStats
  extends Readonly<LegacyCounters & NodeCounters & OwnershipFigures>,
    SnapshotFigures,
    StateFigures,
    TlsFigures {
  /** This peer's own requests that ended, by outcome. A question counts once for each member that it asks. */
  readonly requestsSent: Readonly<Record<"answered" | "cancelled" | FailureReason, number>>;
  /** Requests that got their turn at a handler of this peer, by outcome. */
  readonly requestsHandled: Readonly<Record<"answered" | "failed", number>>;
  /** Shards and singletons that are open at this peer. */
  readonly shardsOpen: number;
  /** Moves of shards and singletons that this peer has seen, anywhere in the cluster. */
  readonly shardMoves: number;
  /** Errors that this peer's shards and singletons have reported. */
  readonly shardFaults: number;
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
  /** How full each bounded queue is. */
  readonly queues: Readonly<Record<QueueName, QueueFill>>;
  /** How often a caller was throttled for exceeding its share, by resource. */
  readonly heldBack: Readonly<Record<SharedResource, number>>;
  /** Calls that {@link Peer.report} has counted, by outcome. */
  readonly callsReported: Readonly<Record<CallOutcome, number>>;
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
  /** How often the peer rejected input from others, by reason. */
  readonly rejected: Readonly<Record<RejectionReason, number>>;
}

/** A count of zero for every reason. */
export function newRejectedCounts(): Record<RejectionReason, number> {
  return { ...NO_REJECTED };
}

const NO_REJECTED = Object.fromEntries(
  REJECTION_REASONS.map((reason) => [reason, 0] as const),
) as Record<RejectionReason, number>;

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
    topics: fill("topics", limits.maxTopics),
    retainedBytes: fill("retainedBytes", limits.maxRetainedBytes),
    ownRequests: fill("ownRequests", limits.maxRequests),
    heldRequests: fill("heldRequests", limits.maxRequests),
    relayedRequests: fill("relayedRequests", limits.maxRequests),
  };
}
