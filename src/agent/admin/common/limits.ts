// The limits of the admin service and their defaults. They bound the resources that clients can use at the peer.

/**
 * The bounds on what clients of the admin service can use; see {@link AdminOptions.limits}. A call that exceeds a limit
 * fails with a status that names the limit.
 */
export interface AdminLimits {
  /**
   * Open connections. Default 256. At the limit, the oldest idle connection is closed; if none is idle, the new
   * connection is closed.
   */
  readonly maxConnections: number;
  /** Concurrent calls on one HTTP/2 connection. Default 100. */
  readonly maxCallsPerConnection: number;
  /**
   * Concurrent calls. Default 1,024. At the limit, a new call evicts a call whose response is complete but unread; if
   * there is none, it gets 503.
   */
  readonly maxCalls: number;
  /**
   * The maximum number of concurrent streams and `PollMessages`, `AskAll` and key page calls, in total.
   * `Handle` and reflection streams do not count. Default 64.
   */
  readonly maxWatchers: number;
  /** The size of one request in bytes. Default 1 MiB. A write to a store may be 7 MiB larger. */
  readonly maxRequestBytes: number;
  /**
   * The total size in bytes of the unanswered requests for actions. Default 32 MiB. Reads and subscriptions each have a
   * separate budget of a quarter of this size.
   */
  readonly maxBodyBytes: number;
  /**
   * The number of member changes that are kept, so that a watching client can catch up if it is slow or resumes from a
   * cursor. Default 4,096.
   */
  readonly maxLoggedChanges: number;
  /**
   * The number of events that are kept, so that a watching client can catch up if it is slow or resumes from a cursor.
   * Default 1,024.
   */
  readonly maxLoggedEvents: number;
  /** The maximum number of addresses in one `Join` call. Default 64. */
  readonly maxJoinAddresses: number;
  /** The maximum number of members that `WatchReach` reports. Default 1,024. */
  readonly maxReachMembers: number;
  /** How many members are queried for their links per second. Default 50. Further queries wait. */
  readonly maxReachAsksPerSecond: number;
  /** The number of request names for which clients may register handlers. Default 64. */
  readonly maxHandlers: number;
  /** The longest time that a long poll may wait. Default 25,000. */
  readonly maxPollWaitMs: number;
  /**
   * How long a client may be inactive before the request handler that it registered through `PollRequests` is removed.
   * A client is active while it is polling or working on a request. Default 30,000.
   */
  readonly handlerLeaseMs: number;
  /** The time a client has to send its first bytes. Default 10,000. */
  readonly firstBytesTimeoutMs: number;
  /** The time an HTTP/1.1 client has to send its headers. Default 10,000. */
  readonly headersTimeoutMs: number;
  /** The time a client has to send a whole request. Default 30,000. */
  readonly requestTimeoutMs: number;
  /** The time a client has to read a complete answer. Default 30,000. */
  readonly answerTimeoutMs: number;
  /** How long a connection without calls stays open. Default 60,000. */
  readonly idleTimeoutMs: number;
  /** How often watching clients are sent changes that cause no event, such as new round-trip times. Default 2,000. */
  readonly refreshPeriodMs: number;
}

/** The default of each limit. */
export const DEFAULT_ADMIN_LIMITS: AdminLimits = {
  maxConnections: 256,
  maxCallsPerConnection: 100,
  maxCalls: 1_024,
  maxWatchers: 64,
  maxRequestBytes: 1_048_576,
  maxBodyBytes: 33_554_432,
  maxLoggedChanges: 4_096,
  maxLoggedEvents: 1_024,
  maxJoinAddresses: 64,
  maxReachMembers: 1_024,
  maxReachAsksPerSecond: 50,
  maxHandlers: 64,
  maxPollWaitMs: 25_000,
  handlerLeaseMs: 30_000,
  firstBytesTimeoutMs: 10_000,
  headersTimeoutMs: 10_000,
  requestTimeoutMs: 30_000,
  answerTimeoutMs: 30_000,
  idleTimeoutMs: 60_000,
  refreshPeriodMs: 2_000,
};

/** The size limit of a list response. By default, gRPC clients accept responses of up to 4 MiB. */
export const MAX_LIST_BYTES = 3.5 * 1_048_576;

/**
 * The size budget for member info in a `GetOwners` response. Further owners are sent without their info, so that 10,000
 * owners still fit.
 */
export const MAX_OWNER_INFO_BYTES = 1_048_576;

/** A long poll for topic messages stops adding messages to its response when the response reaches this size. */
export const POLL_BATCH_BYTES = 262_144;

/** The maximum number of publishers that `GetTopic` lists. */
export const MAX_LISTED_PUBLISHERS = 100;

/** The number of bytes of each message's payload that `GetTopic` shows. */
export const PREVIEW_BYTES = 512;

/** The number of sample keys whose owners `GetKeySpread` returns. */
export const SAMPLE_KEYS = 1_024;
