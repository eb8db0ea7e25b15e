// The configurable limits of a peer, with their defaults. They bound state that grows with input from other peers.

/**
 * Limits on the input that a peer accepts, the state that it keeps, and the work that it does concurrently. Override
 * them with `Peer.start({ limits })`. Each is a whole number of at least 1, unless stated otherwise. A limit on a rate
 * allows a burst of one second's worth.
 */
export interface Limits {
  /**
   * The maximum number of live members, including this peer. Default 10,000. Further members are rejected as
   * `members-full`.
   */
  readonly maxMembers: number;
  /**
   * The maximum number of failed and left members that are remembered. Default 1,024. May be 0. The oldest are evicted
   * first.
   */
  readonly maxDeadMembers: number;
  /** The maximum number of members that are saved in `dataDir` and dialled after a restart. Default 1,024. */
  readonly maxFormerMembers: number;
  /**
   * The maximum number of addresses waiting to be dialled. Default 1,024. At the limit a new address replaces a random
   * one, so that forged addresses cannot keep a real one out.
   */
  readonly maxCandidates: number;
  /**
   * Legacy protocol: the maximum number of records accepted from one call. Default 16,384. Keep it at or above
   * `maxMembers`, so that a complete member list fits.
   */
  readonly maxRecordsPerCall: number;
  /** The maximum size of a member's name, in bytes of UTF-8. Default 1,024. */
  readonly maxNameBytes: number;
  /** The maximum length of an address, in characters. Default 262. */
  readonly maxAddressLength: number;
  /**
   * The highest version of a member's record that is accepted from a third party. Default 2^30. At most 2,147,483,646.
   * The range above it is reserved, so that a member can refute a forged version with a higher one.
   */
  readonly maxVersion: number;
  /**
   * Legacy protocol: how far the version of a relayed member record may exceed the version that this peer knows.
   * Default 2^20. Beyond that, the peer fetches the record from the member itself.
   */
  readonly maxVersionJump: number;
  /**
   * Legacy protocol: how far this peer may raise its version above the value derived from the clock (seconds since
   * 2024). Default 2^28. A peer raises its version so that a legacy peer that has deleted it lists it again. The
   * default is eight years in seconds, enough for a clock that resets at each start.
   */
  readonly maxVersionLead: number;
  /**
   * Legacy protocol: the maximum number of concurrent exchanges. Default 8. At the limit the peer skips its next
   * scheduled exchange.
   */
  readonly maxExchanges: number;
  /**
   * The maximum number of concurrent dials to addresses that are not live members. Default 16. Seeds have a separate
   * budget of the same size.
   */
  readonly maxDials: number;
  /** The maximum number of dials per second to addresses that are not live members. Default 100. Further dials wait. */
  readonly maxDialsPerSecond: number;
  /** The maximum number of seeds. Default 256. More are refused with `TOO_MANY_SEEDS`. */
  readonly maxSeeds: number;
  /** The maximum number of addresses that are dialled for one seed's DNS name. Default 64. */
  readonly maxAddressesPerSeed: number;
  /**
   * Legacy protocol: the maximum number of pooled outbound connections. Default 64. At least `maxExchanges` + 2 ×
   * `maxDials`. The least recently used idle connection is closed first.
   */
  readonly maxConnections: number;
  /**
   * The maximum number of inbound connections. Default 4,096. At the limit, connections that have made no call are
   * closed first.
   */
  readonly maxInboundConnections: number;
  /** The maximum number of concurrent inbound TLS handshakes. Default 256. At the limit the oldest is aborted. */
  readonly maxHandshakes: number;
  /**
   * The maximum number of links, inbound and outbound together. Default 4,096. At least 32. At the limit the peer
   * refuses inbound links, but still dials seeds and neighbours.
   */
  readonly maxLinks: number;
  /**
   * The maximum number of bytes queued for sending on one link. Default 4 MiB. At least 64 KiB. A link that exceeds it
   * is closed (`reader-too-slow`).
   */
  readonly maxUnsentBytes: number;
  /**
   * The maximum number of bytes queued for sending on all links. Default 64 MiB. Beyond it, the peer finds the caller
   * (a remote IP address or certificate identity) with the most queued bytes, and closes that caller's fullest link.
   * Answers to requests count for an eighth of their size.
   */
  readonly maxUnsentBytesOfAll: number;
  /**
   * The maximum memory for partly received messages, in bytes. Each open call and link counts as an extra 4 KiB.
   * Default 64 MiB. Beyond it, the peer finds the caller (a remote IP address or certificate identity) that uses the
   * most, and closes one of that caller's connections.
   */
  readonly maxUnfinishedBytes: number;
  /**
   * The maximum number of bytes decompressed per second, for all remote callers together. Default 32 MiB. When half of
   * this budget is used up, each caller is limited to a quarter of it, and its excess is rejected as `over-share`.
   */
  readonly maxInflatedBytesPerSecond: number;
  /** The maximum number of member records accepted from one frame. Default 1,024. */
  readonly maxRecordsPerFrame: number;
  /**
   * The maximum number of probes and other membership requests per second on one link; application requests do not
   * count. Default 500. A request that scans the member list counts once per hundred records.
   */
  readonly maxRequestsPerSecond: number;
  /**
   * The maximum number of probes and other membership requests per second on all links. Default 20,000. When half of
   * this budget is used up, each remote caller is limited to a quarter of it.
   */
  readonly maxRequestsOfAllPerSecond: number;
  /**
   * How many of one member's failure reports may be promptly refuted within ten minutes before this peer stops trusting
   * that member. Default 4. That member's later reports take effect only after the accused member has had time to
   * refute them.
   */
  readonly maxRefutedReports: number;
  /**
   * The maximum number of failure reports from one member that may be waiting for a refutation at a time. Default
   * 1,024.
   */
  readonly maxFailureReports: number;
  /**
   * The maximum number of keys in one member's metadata. The same limit applies separately to its deleted keys. Default
   * 128.
   */
  readonly maxMetadataKeys: number;
  /** The maximum size of one member's metadata in bytes, keys and values together. Default 65,536. */
  readonly maxMetadataBytes: number;
  /**
   * The maximum total size of all members' metadata in bytes, where each key counts as 256 extra bytes. Default 128
   * MiB. Half is allocated first come, first served; the other half is divided equally among `maxMembers` members.
   */
  readonly maxMetadataOfAllBytes: number;
  /** The maximum size of one metadata key, in bytes of UTF-8. Default 256. */
  readonly maxMetadataKeyBytes: number;
  /**
   * The maximum size of one gRPC message in bytes, before and after decompression. Default 4 MiB. Even with a lower
   * value, a link still accepts messages of up to 64 KiB, and a message with the largest valid member record.
   */
  readonly maxMessageBytes: number;
  /**
   * The maximum number of concurrent inbound calls on one connection. Default 100. Further calls wait at the caller.
   */
  readonly maxCallsPerConnection: number;
  /**
   * The maximum number of inbound calls per second on one connection. Default 2,000. A connection that exceeds it is
   * closed. A legacy peer makes up to 1,000 calls per second, and permanently deletes from its list any peer that
   * closes its connection.
   */
  readonly maxCallsPerSecond: number;
  /**
   * The maximum number of inbound frames per second on one link. Default 4,000. Frames that carry application messages
   * may arrive at 25 times this rate. A link that exceeds the limit is closed.
   */
  readonly maxFramesPerSecond: number;
  /**
   * The maximum number of events queued for one reader of `events()`. Default 1,024. Beyond it the oldest are dropped,
   * and `events-dropped` reports their count.
   */
  readonly maxQueuedEvents: number;
  /**
   * The maximum size of one request, answer or topic message, in bytes. Default 65,536. At most 1,048,576. Sending a
   * larger one fails with `INVALID_VALUE`.
   */
  readonly maxPayloadBytes: number;
  /**
   * The maximum number of incoming requests that are waiting, running or recently answered. The same limit applies to
   * outgoing requests. Default 131,072. Further requests fail as `refused` or `not-sent`.
   */
  readonly maxRequests: number;
  /**
   * The maximum number of unanswered requests from one member. It also limits the multi-recipient requests that this
   * peer relays for that member; such a request counts once per hundred members on its route. Default 16,384. At the
   * limit the sender queues further requests, and the receiver refuses them.
   */
  readonly maxRequestsPerMember: number;
  /**
   * The maximum number of topics that this peer stores or uses. Default 16,777,216. `maxRetainedBytes` is usually
   * reached first. At the limit a new topic evicts an idle one, or is rejected.
   */
  readonly maxTopics: number;
  /**
   * The maximum number of publishers that this peer tracks, where a member counts once for each topic that it publishes
   * on. Default 16,777,216. At the limit a new publisher evicts an idle one, or is rejected.
   */
  readonly maxPublishers: number;
  /**
   * The maximum memory for retained topic messages and the logs that hold them, in bytes; the publish queue may need
   * additional memory. Default 128 MiB. At least 1 MiB. Beyond it, the oldest messages of the largest logs are evicted
   * first.
   */
  readonly maxRetainedBytes: number;
  /**
   * The maximum number of messages queued for one subscriber. The queue is also limited to a quarter of
   * `maxRetainedBytes`. Default 1,048,576. Beyond it the oldest are dropped, and a gap reports their count.
   */
  readonly maxQueuedMessages: number;
  /**
   * The maximum number of messages that this peer publishes per second. Default 1,000,000,000. Beyond it `send` waits,
   * and `publish` throws `TOO_MANY_MESSAGES`.
   */
  readonly maxPublishedPerSecond: number;
  /**
   * The maximum memory for published messages that one receiver has not yet acknowledged, in bytes. Default 32 MiB.
   * `send` waits when half of it is used, and `publish` throws `TOO_MANY_MESSAGES` when it is exceeded.
   */
  readonly maxPublishQueueBytes: number;
  /**
   * The maximum size of one map in bytes: its keys and values, plus 128 for each key, deleted keys included. Default 32
   * MiB. Adding a key beyond it throws `MAP_FULL`. The limit for all maps together is eight times this value, but at
   * least 256 MiB.
   */
  readonly maxMapBytes: number;
}

/** The highest value of {@link Limits.maxPayloadBytes}. */
export const MAX_PAYLOAD_BYTES = 1_048_576;

/** The defaults of {@link Limits}. */
export const DEFAULT_LIMITS: Limits = {
  maxMembers: 10_000,
  maxDeadMembers: 1_024,
  maxFormerMembers: 1_024,
  maxCandidates: 1_024,
  maxRecordsPerCall: 16_384,
  maxNameBytes: 1_024,
  maxAddressLength: 262,
  maxVersion: 2 ** 30,
  maxVersionJump: 2 ** 20,
  maxVersionLead: 2 ** 28,
  maxExchanges: 8,
  maxDials: 16,
  maxDialsPerSecond: 100,
  maxSeeds: 256,
  maxAddressesPerSeed: 64,
  maxConnections: 64,
  maxInboundConnections: 4_096,
  maxHandshakes: 256,
  maxLinks: 4_096,
  maxUnsentBytes: 4 * 1_024 * 1_024,
  maxUnsentBytesOfAll: 64 * 1_024 * 1_024,
  maxUnfinishedBytes: 64 * 1_024 * 1_024,
  maxInflatedBytesPerSecond: 32 * 1_024 * 1_024,
  maxRecordsPerFrame: 1_024,
  maxRequestsPerSecond: 500,
  maxRequestsOfAllPerSecond: 20_000,
  maxRefutedReports: 4,
  maxFailureReports: 1_024,
  maxMetadataKeys: 128,
  maxMetadataBytes: 65_536,
  maxMetadataOfAllBytes: 128 * 1_024 * 1_024,
  maxMetadataKeyBytes: 256,
  maxMessageBytes: 4 * 1_024 * 1_024,
  maxCallsPerConnection: 100,
  maxCallsPerSecond: 2_000,
  maxFramesPerSecond: 4_000,
  maxQueuedEvents: 1_024,
  maxPayloadBytes: 65_536,
  maxRequests: 131_072,
  maxRequestsPerMember: 16_384,
  maxTopics: 16_777_216,
  maxPublishers: 16_777_216,
  maxRetainedBytes: 128 * 1_024 * 1_024,
  maxQueuedMessages: 1_048_576,
  maxPublishedPerSecond: 1_000_000_000,
  maxPublishQueueBytes: 32 * 1_024 * 1_024,
  maxMapBytes: 32 * 1_024 * 1_024,
};

/** How full a queue is. */
export interface QueueFill {
  /** The queue's current size, in the same unit as `limit`. */
  readonly length: number;
  /** The queue's maximum size. */
  readonly limit: number;
}

/** Fills in the default of each limit that is not given. */
export function resolveLimits(given: Partial<Limits> = {}): Limits {
  const entries = Object.entries(given).filter(([, value]) => value !== undefined);
  return { ...DEFAULT_LIMITS, ...Object.fromEntries(entries) };
}
