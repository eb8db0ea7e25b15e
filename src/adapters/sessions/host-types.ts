// The objects that the session adapter exchanges with express-session, @fastify/session and their stores.

/** A session or request object of express-session or @fastify/session. */
// biome-ignore lint/suspicious/noExplicitAny: it must fit the types of both hosts, which applications extend
export type HostObject = any;

/** A Node-style callback. If it is omitted, use the promise that the method returns. */
export type SessionCallback<Result = void> = (error: HostObject, result?: Result) => void;

/** Any session store of express-session, such as connect-pg-simple or connect-redis. */
export interface BackingStore {
  /** Reads a session. */
  get(id: string, callback: SessionCallback<HostObject>): unknown;
  /** Saves a session. */
  set(id: string, session: HostObject, callback: (error?: HostObject) => void): unknown;
  /** Deletes a session. */
  destroy(id: string, callback: (error?: HostObject) => void): unknown;
  /** Extends a session's lifetime. Without this method, only a save extends the session in the backing store. */
  touch?(id: string, session: HostObject, callback: (error?: HostObject) => void): unknown;
  /** Needed only for the adapter's `all`. */
  all?(callback: SessionCallback<HostObject>): unknown;
  /** Needed only for the adapter's `ids`. */
  ids?(callback: SessionCallback<HostObject>): unknown;
  /** Needed only for the adapter's `length`. */
  length?(callback: SessionCallback<HostObject>): unknown;
  /** Needed only for the adapter's `clear`. */
  clear?(callback: (error?: HostObject) => void): unknown;
}

/** Where an adapter with a backing store reads its sessions. */
export type ReadFrom = "backing" | "both" | "cluster";
