// `gossip/express-session`: sessions of express-session and @fastify/session in a store. It imports neither.

import { EventEmitter } from "node:events";
import type { Store, StoreEntry } from "../store/store.js";
import { openStore, type StoreAdapterOptions } from "./adapter-store.js";
import { DEFAULT_STORES } from "./default-stores.js";
import { type SessionClasses, sessionClasses } from "./session-classes.js";
import { SessionSaves } from "./session-saves.js";
import type { PeerOrPromise } from "./starting-peer.js";
import { callBack, fittingKey } from "./store-keys.js";

export type { StoreAdapterOptions } from "./adapter-store.js";
export type { PeerOrPromise } from "./starting-peer.js";

/** A key outlives its cookie by the time that the write took. A larger difference comes from a touch. */
const WRITE_DELAY_MS = 250;

/** A session or a request of the host. */
// biome-ignore lint/suspicious/noExplicitAny: it must fit the types of both hosts, which applications extend
export type HostObject = any;
/** A callback of Node's style. Without one, each method's promise has the result. */
export type SessionCallback<Result = void> = (error: HostObject, result?: Result) => void;

/** What {@link sessionStore} returns. */
export class SessionStore extends EventEmitter {
  /** The store that has the sessions. */
  readonly store: Store;
  /** Set by express-session: gives a request a new session. */
  declare generate: (request: HostObject) => void;
  readonly #saves: SessionSaves;
  #classes: SessionClasses | undefined;

  /** @internal */
  constructor(store: Store) {
    super();
    this.store = store;
    this.#saves = new SessionSaves(store, (id, session, version) =>
      this.#save(id, session, version),
    );
  }

  /** A session, or null. */
  get(id: string, callback?: SessionCallback<HostObject>): Promise<HostObject> {
    return callBack(this.store.entry(fittingKey(id)).then(sessionOf), callback);
  }

  /** Saves a session until its cookie expires. */
  set(id: string, session: HostObject, callback?: SessionCallback): Promise<void> {
    const save = async (): Promise<void> => void (await this.#save(id, copyOf(session)));
    return callBack(save(), callback);
  }

  /** For @fastify/session: saves a session unless it was destroyed or regenerated. Then the code is `ENOENT`. */
  compareAndSet(
    id: string,
    generation: string,
    session: HostObject,
    callback?: SessionCallback,
  ): Promise<void> {
    const save = async (): Promise<void> => await this.#saves.add(id, generation, copyOf(session));
    return callBack(save(), callback);
  }

  /** Extends a session. It never brings back one that has ended. */
  touch(id: string, session: HostObject, callback?: SessionCallback): Promise<void> {
    const touched = this.#write(id, session, (key, ttlMs) => this.store.touch(key, ttlMs));
    return callBack(touched.then(dropResult), callback);
  }

  /** Ends a session. */
  destroy(id: string, callback?: SessionCallback): Promise<void> {
    return callBack(this.store.delete(fittingKey(id)).then(dropResult), callback);
  }

  /** Ends all sessions. */
  clear(callback?: SessionCallback): Promise<void> {
    return callBack(this.store.clear(), callback);
  }

  /** The ids of all sessions. */
  ids(callback?: SessionCallback<string[]>): Promise<string[]> {
    const list = async (): Promise<string[]> => {
      const ids: string[] = [];
      for await (const id of this.store.keys()) ids.push(id);
      return ids;
    };
    return callBack(list(), callback);
  }

  /** The number of sessions. */
  length(callback?: SessionCallback<number>): Promise<number> {
    return callBack(
      this.ids().then(({ length }) => length),
      callback,
    );
  }

  /** All sessions, each with its `id`. */
  all(callback?: SessionCallback<HostObject[]>): Promise<HostObject[]> {
    const read = async (id: string): Promise<HostObject[]> => {
      const session = await this.get(id);
      return session === null ? [] : [{ ...session, id }];
    };
    const all = this.ids().then(async (ids) => (await Promise.all(ids.map(read))).flat());
    return callBack(all, callback);
  }

  /** Replaces the session of a request with a new one. */
  regenerate(request: HostObject, callback: SessionCallback): void {
    void this.destroy(request.sessionID, (error) => {
      this.generate(request);
      callback(error);
    });
  }

  /** A session as an object of express-session. */
  load(id: string, callback: SessionCallback<HostObject>): void {
    const request = { sessionID: id, sessionStore: this, headers: {} };
    const revive = (data: HostObject) =>
      data === null ? undefined : this.createSession(request, data);
    void callBack(this.get(id).then(revive), callback);
  }

  /** Gives a request the session with this data. */
  createSession(request: HostObject, data: HostObject): HostObject {
    this.#classes ??= sessionClasses((sample) => this.generate(sample), request);
    const { Session, cookiePrototype } = this.#classes;
    const { expires, originalMaxAge } = data.cookie;
    const defaults = { path: "/", expires: null, httpOnly: true };
    const cookie = Object.assign(Object.create(cookiePrototype), defaults, data.cookie);
    if (typeof expires === "string") cookie.expires = new Date(expires);
    // Setting the expiry has changed it.
    cookie.originalMaxAge = originalMaxAge;
    request.session = new Session(request, { ...data, cookie });
    return request.session;
  }

  #save(id: string, session: HostObject, ifVersion?: number): Promise<boolean> {
    return this.#write(id, session, (key, ttlMs) =>
      this.store.set(key, session, { ttlMs, ifVersion }),
    );
  }

  /** Deletes the session instead if its cookie has expired. */
  async #write(
    id: string,
    session: HostObject,
    write: (key: string, ttlMs: number | undefined) => Promise<boolean>,
  ): Promise<boolean> {
    const expires = session?.cookie?.expires;
    const ttlMs = expires ? new Date(expires).getTime() - Date.now() : undefined;
    if (ttlMs !== undefined && ttlMs <= 0) return await this.store.delete(fittingKey(id));
    return await write(fittingKey(id), Number.isNaN(ttlMs) ? undefined : ttlMs);
  }
}

/**
 * A session store: `session({ store: sessionStore(peer), … })`. A session whose cookie has no expiry lives for
 * `ttlMs` after its last use, by default one day.
 *
 * @throws GossipError INVALID_OPTION or STOPPED
 */
export function sessionStore(peer: PeerOrPromise, options: StoreAdapterOptions = {}): SessionStore {
  return new SessionStore(openStore(peer, DEFAULT_STORES.sessions, options));
}

/** A touch extends only the key. With the cookie's old expiry, a later `session.save()` would end the session. */
function sessionOf(entry: StoreEntry<HostObject> | undefined): HostObject {
  const { value: session = null, expiresAt = 0 } = entry ?? {};
  if (expiresAt > Date.parse(session?.cookie?.expires) + WRITE_DELAY_MS)
    session.cookie.expires = new Date(expiresAt).toISOString();
  return session;
}

function copyOf(session: HostObject): HostObject {
  return JSON.parse(JSON.stringify(session));
}

function dropResult(): void {}
