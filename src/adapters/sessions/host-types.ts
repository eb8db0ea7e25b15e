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
  /** Lists all sessions. Needed only if the application calls `all` on the session store. */
  all?(callback: SessionCallback<HostObject>): unknown;
  /** Lists the IDs of all sessions. Needed only if the application calls `ids` on the session store. */
  ids?(callback: SessionCallback<HostObject>): unknown;
  /** Counts the sessions. Needed only if the application calls `length` on the session store. */
  length?(callback: SessionCallback<HostObject>): unknown;
  /** Deletes all sessions. Needed only if the application calls `clear` on the session store. */
  clear?(callback: (error?: HostObject) => void): unknown;
}

/** Where an adapter with a backing store reads its sessions. */
export type ReadFrom = "backing" | "both" | "cluster";
