// Every limit of the admin service, with its default: what clients can cost the peer is bounded here.

/** The bounds on what clients of the admin service can use; see {@link AdminOptions.limits}. */
export interface AdminLimits {
  /** Connections. Default 256. At the limit the oldest idle one is closed, or else the new one. */
  readonly maxConnections: number;
  /** Concurrent calls on one HTTP/2 connection. Default 100. */
  readonly maxCallsPerConnection: number;
  /**
   * Concurrent calls. Default 1,024. A new call replaces one whose answer is unread, or gets 503.
   */
  readonly maxCalls: number;
  /** Concurrent streams (except `Handle`), `PollMessages` and `AskAll` calls. Default 64. */
  readonly maxWatchers: number;
  /** Bytes of one request. Default 1 MiB. A write to a store may have 7 MiB more. */
  readonly maxRequestBytes: number;
  /** Bytes of all partly received requests. Default 32 MiB. */
  readonly maxBodyBytes: number;
  /** Member changes kept for slow or resuming watchers. Default 4,096. */
  readonly maxLoggedChanges: number;
  /** Events kept for slow or resuming watchers. Default 1,024. */
  readonly maxLoggedEvents: number;
  /** Addresses in one `Join`. Default 64. */
  readonly maxJoinAddresses: number;
  /** Members that `WatchReach` reports. Default 1,024. */
  readonly maxReachMembers: number;
  /** Members asked for their links a second. Default 50. The rest wait. */
  readonly maxReachAsksPerSecond: number;
  /** Request names that clients handle. Default 64. */
  readonly maxHandlers: number;
  /** The longest wait of a poll. Default 25,000. */
  readonly maxPollWaitMs: number;
  /** How long a polled handler stays without a poll or an open request. Default 30,000. */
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
  /** How often watchers get changes that have no event, such as round trips. Default 2,000. */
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

/** By default, gRPC clients accept responses of up to 4 MiB. */
export const MAX_LIST_BYTES = 3.5 * 1_048_576;

/** Owners beyond this size come without their info, which leaves room for 10,000 of them. */
export const MAX_OWNER_INFO_BYTES = 1_048_576;

/** A poll stops adding messages once it has this much. */
export const POLL_BATCH_BYTES = 262_144;

/** Publishers that `GetTopic` lists. */
export const MAX_LISTED_PUBLISHERS = 100;

/** How much of a payload `GetTopic` shows. */
export const PREVIEW_BYTES = 512;

/** Keys whose owners `GetKeySpread` returns. */
export const SAMPLE_KEYS = 1_024;
