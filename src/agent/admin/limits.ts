// Every limit of the admin service, with its default: what clients can cost the peer is bounded here.

/** Bounds on what the clients of the admin service can cost; see {@link AdminOptions.limits}. */
export interface AdminLimits {
  /** Connections at once. Default 256. For one more, the oldest without a call is closed, or else that one. */
  readonly maxConnections: number;
  /** Calls at once on one HTTP/2 connection. Default 100. Further ones wait at the client's side. */
  readonly maxCallsPerConnection: number;
  /**
   * Calls at once, over all connections. Default 1,024. For one more, one whose answer is not read is ended; where there
   * is none, it is answered with 503.
   */
  readonly maxCalls: number;
  /** Streams (except `Handle`), `PollMessages` and `AskAll` at once, over all connections. Default 64. One more is RESOURCE_EXHAUSTED. */
  readonly maxWatchers: number;
  /** Bytes of one request. Default 1,048,576. A larger one is RESOURCE_EXHAUSTED. */
  readonly maxRequestBytes: number;
  /** Bytes of all requests that are on their way, together. Default 33,554,432. More is RESOURCE_EXHAUSTED. */
  readonly maxBodyBytes: number;
  /**
   * Changes of members that are kept for watchers that are slow or come back. Default 4,096. Who is
   * further behind is given the whole list anew.
   */
  readonly maxLoggedChanges: number;
  /**
   * Events that are kept for watchers that are slow or come back. Default 1,024. Who is further
   * behind is told how many are missing.
   */
  readonly maxLoggedEvents: number;
  /** Addresses in one request to join. Default 64. More are INVALID_ARGUMENT. */
  readonly maxJoinAddresses: number;
  /** Members that one watcher of who reaches whom is told of. Default 1,024. The rest is left out. */
  readonly maxReachMembers: number;
  /**
   * Members that are asked for their links in a second, for all watchers together. Default 50. Asking
   * may take a new connection, which costs both sides a few milliseconds of CPU. The others wait for
   * their turn.
   */
  readonly maxReachAsksPerSecond: number;
  /** Names that clients handle, by stream or by polls. Default 64. One more is RESOURCE_EXHAUSTED. */
  readonly maxHandlers: number;
  /** How long a poll waits, in milliseconds. Default 25,000. Then it returns empty. */
  readonly maxPollWaitMs: number;
  /**
   * How long a handler stays when its client neither polls nor owes an answer, in milliseconds. Default 30,000. Then the
   * agent removes it.
   */
  readonly handlerLeaseMs: number;
  /**
   * How long a client may take to send its first bytes, in milliseconds. Default 10,000. Then the
   * connection closes.
   */
  readonly firstBytesTimeoutMs: number;
  /**
   * How long an HTTP/1.1 client may take to send the headers, in milliseconds. Default 10,000. A
   * shorter `requestTimeoutMs` holds for them too. A late client gets 408, and the connection closes.
   */
  readonly headersTimeoutMs: number;
  /**
   * How long it may take to send the whole request, in milliseconds. Default 30,000. A late client
   * gets 408, and the connection closes.
   */
  readonly requestTimeoutMs: number;
  /**
   * How long it may take to read an answer that is whole, in milliseconds. Default 30,000. Then the
   * call ends.
   */
  readonly answerTimeoutMs: number;
  /** How long a connection without a call is kept, of either version. In milliseconds. Default 60,000. */
  readonly idleTimeoutMs: number;
  /**
   * How often a watched list is compared with what watchers were told, in milliseconds. Default
   * 2,000. Events are told at once; this finds what has none, such as round trips.
   */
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

/** Clients of gRPC take 4 MiB in one answer, unless they are told otherwise. */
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
