// Every limit of a peer, with its default. All state that grows with input from others has its bound here.

/**
 * The bounds on what a peer takes in, keeps and does at once. Each can be set through the option
 * `limits`; the defaults fit clusters of up to some thousands of peers.
 */
export interface Limits {
  /**
   * Live members listed at once, this peer included. Default 10,000. At least 1. Each costs about 1 KiB
   * of heap beside its metadata, and nothing at rest; what does not fit is counted as `members-full`.
   */
  readonly maxMembers: number;
  /**
   * Failed and left members remembered. Default 1,024. At least 0. A dead member that is no longer
   * remembered is not dialled again by itself; the oldest is forgotten first.
   */
  readonly maxDeadMembers: number;
  /**
   * Members of an earlier boot, read from `dataDir`, that the peer dials until they answer or expire. Default
   * 1,024. At least 1. It saves as many for the next boot; one member that answers is enough to find the
   * others.
   */
  readonly maxFormerMembers: number;
  /**
   * Addresses heard of and waiting to be dialled. Default 1,024. At least 1. When full, a newcomer
   * takes the place of one at random, so that invented addresses cannot keep a real one out. That
   * counts as `candidates-full`. The peer remembers the back-off of twice as many addresses.
   */
  readonly maxCandidates: number;
  /**
   * Records taken in from one call. Default 16,384. At least 1, and no less than `maxMembers` for
   * whole lists to fit. What comes after is dropped as `too-many-records`; the call goes on.
   */
  readonly maxRecordsPerCall: number;
  /**
   * Bytes of a name in UTF-8. Default 1,024. At least 1. Longer ones are `name-too-long`. If its own
   * name is longer, the peer throws `INVALID_INFO`.
   */
  readonly maxNameBytes: number;
  /**
   * Characters of an address. Default 262: a DNS name of 253, brackets, a colon and a port. Longer
   * ones are `address-too-long`.
   */
  readonly maxAddressLength: number;
  /**
   * The highest relayed version that this peer accepts, and the highest to which it raises its own to refute
   * a claim. Default 2^30, half the range: a forged version near the end of int32 then cannot lock a member
   * out, since a higher one always exists. A higher one counts as `version-out-of-range`, and is only a
   * reason to dial that peer.
   */
  readonly maxVersion: number;
  /**
   * How far a relayed version may exceed the held one. Default 2^20. Beyond it the record is only a reason to
   * dial the peer and ask it. That counts as `version-jump`.
   */
  readonly maxVersionJump: number;
  /**
   * How far ahead of the clock this peer raises its own version because a legacy peer does not list it.
   * Default 2^28, eight years of seconds: enough for a clock that resets at each start.
   */
  readonly maxVersionLead: number;
  /**
   * Exchanges with members that may be under way at once. Default 8. At least 1. One member that
   * answers slowly then does not hold up the others. At the limit the peer skips the turn of that ping
   * period.
   */
  readonly maxExchanges: number;
  /**
   * Dials to addresses that are not live members (heard of, dead, to be checked) under way at once. Default
   * 16. At least 1. The rest waits. Seeds have a separate budget of the same size. It also bounds how many
   * members a leaving peer notifies at once.
   */
  readonly maxDials: number;
  /**
   * Such dials begun in a second, with a burst of as many. Default 100. At least 1. It bounds what a
   * flood of invented addresses can make this peer do; a join of N peers takes N of them. The rest
   * waits in the queue.
   */
  readonly maxDialsPerSecond: number;
  /** Seeds. Default 256. At least 1. One more is refused with `TOO_MANY_SEEDS`. */
  readonly maxSeeds: number;
  /**
   * Addresses dialled of one seed's DNS name. Default 64. At least 1. Each attempt skips the rest of
   * the DNS answer.
   */
  readonly maxAddressesPerSeed: number;
  /**
   * Connections kept open to others. Default 64. At least 1. The least recently used idle one is
   * closed first; a call that finds all of them busy waits, within its deadline.
   */
  readonly maxConnections: number;
  /**
   * Connections that others may have open towards this peer. Default 4,096. At least 1. At the limit the peer
   * closes the oldest connection that has made no call yet, or else the new one.
   */
  readonly maxInboundConnections: number;
  /**
   * TLS handshakes of others with this peer under way at once. Default 256. At least 1. At the limit the peer
   * aborts the oldest and counts it as `too-many` (`tlsRefused`): a healthy one takes milliseconds.
   */
  readonly maxHandshakes: number;
  /**
   * Links of the native protocol, those that others opened included. Default 4,096. At least 32. The overlay
   * uses about ten at any cluster size; the rest is for short-lived links. At the limit the peer refuses
   * links of others, with the reason; it opens its own only to seeds and neighbours.
   */
  readonly maxLinks: number;
  /**
   * Bytes that may wait on one link for the network or for a reader. Default 4 MiB. At least 64 KiB; two of
   * the longest records that the other limits allow always fit. A link with more is closed, so that a slow
   * reader never makes this peer's memory grow. That counts as `reader-too-slow`.
   */
  readonly maxUnsentBytes: number;
  /**
   * Bytes that may wait on all links together. Default 64 MiB. At least 1. Beyond it the peer closes the
   * fullest link of the caller with the most waiting bytes.
   */
  readonly maxUnsentBytesOfAll: number;
  /**
   * Bytes of calls and messages of others that are not complete, all together; each call and link counts for
   * 4,096 more. Default 64 MiB. At least 1. Beyond it a connection of the caller with the most is cut.
   */
  readonly maxUnfinishedBytes: number;
  /**
   * Bytes that are decompressed in a second for all others together, with a burst of as many. Default 32 MiB.
   * At least 1. Once half is used up, no caller gets more than a quarter; more is dropped as `over-share`. A
   * call over its share ends with an error.
   */
  readonly maxInflatedBytesPerSecond: number;
  /**
   * Records taken in from one frame of the native protocol, and addresses of peers that may have
   * time. Default 1,024. At least 1. What comes after is dropped as `too-many-records`.
   */
  readonly maxRecordsPerFrame: number;
  /**
   * Probes, and requests that make this peer check a member, per link and second, with a burst of as many. A
   * request that needs a pass over all records counts once per hundred records. Default 500. At least 1. More
   * are dropped as `frame-too-often`; the sender gets no answer.
   */
  readonly maxRequestsPerSecond: number;
  /**
   * The same for all links together, with shares as in {@link maxInflatedBytesPerSecond}. Default
   * 20,000. At least 1. A caller over its share gets no answer, which counts as `over-share`.
   */
  readonly maxRequestsOfAllPerSecond: number;
  /**
   * Refuted declarations of one reporter within ten minutes that cost it this peer's trust. Default 4. At
   * least 1. After that, its claims about live members take effect only if they do not refute them in time.
   * It bounds how often a lying member can briefly remove others from this peer's list. Each declaration that
   * has to wait counts as `reporter-often-wrong`.
   */
  readonly maxRefutedReports: number;
  /**
   * Pending failure reports of one reporter, which wait for their subjects to refute them. Default 1,024. At
   * least 1. One more is dropped as `too-many-failure-reports`; the exchanges bring it again.
   */
  readonly maxFailureReports: number;
  /**
   * Keys of one peer's metadata, and as many again that were deleted. Default 128. At least 1. A
   * record with more is dropped as `too-many-keys`; each key costs memory in every peer.
   */
  readonly maxMetadataKeys: number;
  /**
   * Bytes of one peer's metadata, keys in UTF-8 and values together. Default 65,536. At least 1. A
   * record with more is dropped as `metadata-too-large`; every peer holds the metadata of all.
   */
  readonly maxMetadataBytes: number;
  /**
   * Bytes of the metadata of all members together; each key counts for 256 more. Default 128 MiB. At least 1.
   * Half of it is first come, first served; the other half is split equally among `maxMembers`. A record that
   * needs more is dropped as `metadata-full`, and this peer warns of it (`peer-warned`, health).
   */
  readonly maxMetadataOfAllBytes: number;
  /**
   * Bytes of one key of the metadata in UTF-8. Default 256. At least 1. A record with a longer one
   * is dropped as `key-malformed`.
   */
  readonly maxMetadataKeyBytes: number;
  /**
   * Bytes of one message, and of a compressed one's content. Default 4 MiB, as in gRPC. A longer one
   * ends its call; longer content is `inflated-too-long`. A link takes at least 32 KiB and the longest
   * record.
   */
  readonly maxMessageBytes: number;
  /**
   * Calls that one connection may have open towards us at once. Default 100. Further calls wait at the
   * caller's side.
   */
  readonly maxCallsPerConnection: number;
  /**
   * Calls that one connection may begin towards us in a second, with a burst of as many. Default 2,000. At
   * least 1. One that begins more is cut, and counted as `caller-too-fast`: each call costs far more to take
   * than to begin. A legacy peer makes up to 1,000, and permanently deletes a peer that cuts it off.
   */
  readonly maxCallsPerSecond: number;
  /**
   * Frames that may come over one link in a second, with a burst of as many. Default 4,000. At least 1.
   * A link with more is closed, and counted as `caller-too-fast`.
   */
  readonly maxFramesPerSecond: number;
  /**
   * Events that a slow reader of `events()` may be behind. Default 1,024. At least 1. The oldest are
   * dropped first, and an event of type `events-dropped` tells how many. `stats().eventsDropped`
   * counts them.
   */
  readonly maxQueuedEvents: number;
  /**
   * Bytes of the value of one request, of one answer, and of one message of a topic. Default 65,536.
   * At least 1, at most 1,048,576. A longer one is not sent: `INVALID_VALUE`. A request that comes
   * with more is refused; messages of topics are taken in up to 1,048,576, since peers with other
   * limits could not go on otherwise.
   */
  readonly maxPayloadBytes: number;
  /**
   * Incoming requests held at once: waiting, running, or recently answered (the peer keeps answers for askers
   * that lost their link). Default 16,384. At least 1. More are refused. This peer's own application may have
   * as many under way. Further ones fail as `not-sent`.
   */
  readonly maxRequests: number;
  /**
   * Incoming requests of one member held at once. Default 2,048. At least 1. This peer also relays as many
   * questions at once for one member; each counts once per hundred recipients. More are refused.
   */
  readonly maxRequestsPerMember: number;
  /**
   * Topics of which messages are held and handed on. Default 1,024. At least 1. One more takes the
   * place of one that this peer's application does not use and that was idle for a minute; where there
   * is none, it is dropped as `too-many-topics`. It also bounds the topics that this peer's
   * application uses: one more is `INVALID_OPTION`.
   */
  readonly maxTopics: number;
  /**
   * Publishers whose messages are held and handed on, counted for each topic. Default 4,096. At least 1. One
   * more takes the place of the one that published nothing for longest, and at least for a minute; where there is
   * none, it is dropped. Both count as `too-many-publishers`.
   */
  readonly maxPublishers: number;
  /**
   * Bytes of the messages of all topics that are held; each message counts for 256 more. Default 64 MiB. At
   * least 1 MiB. Beyond it the oldest messages of the largest publishers are let go, counted as `retained-full`.
   */
  readonly maxRetainedBytes: number;
  /**
   * Messages that a slow subscriber of a topic may be behind. Default 16,384. At least 1. The oldest
   * are dropped first, and a gap tells how many. The queue holds at most a quarter of
   * `maxRetainedBytes`.
   */
  readonly maxQueuedMessages: number;
  /**
   * Messages that this peer's application may publish in a second, with a burst of as many. Default 10,000.
   * At least 1. One more is refused with `TOO_MANY_MESSAGES`.
   */
  readonly maxPublishedPerSecond: number;
}

/** The most that {@link Limits.maxPayloadBytes} can be. */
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
  maxRequests: 16_384,
  maxRequestsPerMember: 2_048,
  maxTopics: 1_024,
  maxPublishers: 4_096,
  maxRetainedBytes: 64 * 1_024 * 1_024,
  maxQueuedMessages: 16_384,
  maxPublishedPerSecond: 10_000,
};
