// Every limit of a peer, with its default. All state that grows with input from others has its bound here.

/**
 * The bounds on what a peer accepts, stores and does at once. Set them with the option `limits`.
 * Each is a whole number of at least 1, unless its comment gives another range. The defaults fit
 * clusters of a few thousand peers.
 */
export interface Limits {
  /** Live members, including this peer. Default 10,000. More are rejected as `members-full`. */
  readonly maxMembers: number;
  /**
   * Failed and left members that are remembered. Default 1,024. May be 0. The oldest are evicted
   * first.
   */
  readonly maxDeadMembers: number;
  /** Members that are saved in `dataDir` and dialled after a restart. Default 1,024. */
  readonly maxFormerMembers: number;
  /**
   * Addresses that wait to be dialled. Default 1,024. A new one then replaces a random one, so that
   * invented addresses cannot keep a real one out.
   */
  readonly maxCandidates: number;
  /**
   * Legacy protocol: records accepted from one call. Default 16,384. Keep it at or above
   * `maxMembers`, so that whole lists fit.
   */
  readonly maxRecordsPerCall: number;
  /** Bytes of a member's name in UTF-8. Default 1,024. */
  readonly maxNameBytes: number;
  /** Characters of an address. Default 262. */
  readonly maxAddressLength: number;
  /**
   * The highest version that is accepted from a third party. Default 2^30. At most 2,147,483,646.
   * The room above it lets a member outbid a forged version.
   */
  readonly maxVersion: number;
  /**
   * Legacy protocol: how far a relayed version may exceed the known one. Default 2^20. Beyond that,
   * the peer asks the member itself.
   */
  readonly maxVersionJump: number;
  /**
   * Legacy protocol: how far ahead of the clock this peer raises its version to be listed again.
   * Default 2^28. That is eight years of seconds, enough for a clock that resets at each start.
   */
  readonly maxVersionLead: number;
  /** Legacy protocol: concurrent exchanges. Default 8. At the limit the peer skips its turn. */
  readonly maxExchanges: number;
  /**
   * Concurrent dials to addresses that are not live members. Default 16. Seeds have a separate
   * budget of the same size.
   */
  readonly maxDials: number;
  /** Dials a second to addresses that are not live members. Default 100. The rest wait. */
  readonly maxDialsPerSecond: number;
  /** Seeds. Default 256. More are refused with `TOO_MANY_SEEDS`. */
  readonly maxSeeds: number;
  /** Addresses that are dialled for one seed's DNS name. Default 64. */
  readonly maxAddressesPerSeed: number;
  /**
   * Legacy protocol: pooled outbound connections. Default 64. At least `maxExchanges` + 2 ×
   * `maxDials`. The least recently used idle one is closed first.
   */
  readonly maxConnections: number;
  /**
   * Inbound connections. Default 4,096. At the limit, connections that have made no call are closed
   * first.
   */
  readonly maxInboundConnections: number;
  /** Concurrent inbound TLS handshakes. Default 256. At the limit the oldest is aborted. */
  readonly maxHandshakes: number;
  /**
   * Links in both directions. Default 4,096. At least 32. At the limit the peer refuses inbound
   * links, and dials only seeds and neighbours.
   */
  readonly maxLinks: number;
  /**
   * Bytes queued on one link. Default 4 MiB. At least 64 KiB. A link with more is closed
   * (`reader-too-slow`).
   */
  readonly maxUnsentBytes: number;
  /**
   * Bytes queued on all links. Default 64 MiB. The caller with the most loses its fullest link. Answers to requests
   * count for an eighth of their size.
   */
  readonly maxUnsentBytesOfAll: number;
  /**
   * Bytes of all partly received messages, plus 4 KiB for each call and link. Default 64 MiB. The
   * caller with the most loses a connection.
   */
  readonly maxUnfinishedBytes: number;
  /**
   * Bytes decompressed a second, for all callers. Default 32 MiB. Once half is used, no caller gets
   * more than a quarter (`over-share`).
   */
  readonly maxInflatedBytesPerSecond: number;
  /** Records accepted from one frame. Default 1,024. */
  readonly maxRecordsPerFrame: number;
  /**
   * Probes and other membership requests a second on one link; application requests do not count.
   * Default 500. A request that scans the table counts once per hundred records.
   */
  readonly maxRequestsPerSecond: number;
  /**
   * Probes and other membership requests a second on all links. Default 20,000. Callers share it as
   * they share `maxInflatedBytesPerSecond`.
   */
  readonly maxRequestsOfAllPerSecond: number;
  /**
   * Promptly refuted failure claims within ten minutes that cost a reporter this peer's trust. Default 4.
   * Its later claims wait for the member to refute them.
   */
  readonly maxRefutedReports: number;
  /** Pending failure reports from one reporter. Default 1,024. */
  readonly maxFailureReports: number;
  /** Keys in one member's metadata, and as many deleted keys. Default 128. */
  readonly maxMetadataKeys: number;
  /** Bytes of one member's metadata, keys and values together. Default 65,536. */
  readonly maxMetadataBytes: number;
  /**
   * Bytes of all members' metadata, plus 256 for each key. Default 128 MiB. Half is first come,
   * first served; half is split equally among `maxMembers`.
   */
  readonly maxMetadataOfAllBytes: number;
  /** Bytes of one metadata key in UTF-8. Default 256. */
  readonly maxMetadataKeyBytes: number;
  /**
   * Bytes of one gRPC message, also after decompression. Default 4 MiB. A link always accepts 64
   * KiB, and the longest record.
   */
  readonly maxMessageBytes: number;
  /** Concurrent inbound calls on one connection. Default 100. Further calls wait at the caller. */
  readonly maxCallsPerConnection: number;
  /**
   * Inbound calls a second on one connection. Default 2,000. A faster connection is closed. A
   * legacy peer makes up to 1,000, and permanently deletes a peer that closes its connection.
   */
  readonly maxCallsPerSecond: number;
  /**
   * Inbound frames a second on one link. Default 4,000. Frames with applications' messages may come 25 times
   * as often. A faster link is closed.
   */
  readonly maxFramesPerSecond: number;
  /**
   * Events queued for one reader of `events()`. Default 1,024. The oldest are dropped, and
   * `events-dropped` reports their count.
   */
  readonly maxQueuedEvents: number;
  /**
   * Bytes of one request, answer or topic message. Default 65,536. At most 1,048,576. Sending more
   * fails with `INVALID_VALUE`.
   */
  readonly maxPayloadBytes: number;
  /**
   * Incoming requests that are waiting, running or recently answered; also outgoing requests.
   * Default 131,072. More fail as `refused` or `not-sent`.
   */
  readonly maxRequests: number;
  /**
   * Unanswered requests from one member; also questions relayed for it, each counted once per hundred
   * targets. Default 16,384. An asker queues its further requests; a receiver refuses them.
   */
  readonly maxRequestsPerMember: number;
  /**
   * Topics that this peer holds or uses. Default 16,777,216. `maxRetainedBytes` is usually reached
   * first. A new topic evicts an idle one, or is rejected.
   */
  readonly maxTopics: number;
  /**
   * Publishers that this peer holds, counted once for each topic. Default 16,777,216. A new
   * one evicts an idle one, or is rejected.
   */
  readonly maxPublishers: number;
  /**
   * Memory of all retained messages and of their logs; the publish queue may come on top. Default
   * 128 MiB. At least 1 MiB. The largest logs lose their oldest messages first.
   */
  readonly maxRetainedBytes: number;
  /**
   * Messages queued for one subscriber, within a quarter of `maxRetainedBytes`. Default 1,048,576.
   * The oldest are dropped, and a gap reports their count.
   */
  readonly maxQueuedMessages: number;
  /**
   * Messages that this peer publishes a second. Default 1,000,000,000. Beyond it
   * `send` waits, and `publish` throws `TOO_MANY_MESSAGES`.
   */
  readonly maxPublishedPerSecond: number;
  /**
   * Memory of published messages that one receiver has not confirmed yet. Default 32 MiB. `send` waits from
   * half of it on, and `publish` throws `TOO_MANY_MESSAGES` beyond it.
   */
  readonly maxPublishQueueBytes: number;
  /**
   * Bytes of one map: keys and values, plus 128 for each key, deleted keys included. Default 32 MiB.
   * A new key beyond it throws `MAP_FULL`. All maps together may take eight times as much, and at least 256 MiB.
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
  /** Its current size. */
  readonly length: number;
  /** Its maximum size. */
  readonly limit: number;
}
