// `gossip/express-session`: sessions of express-session and @fastify/session in a store. It imports neither.

import { EventEmitter } from "node:events";
import type { Peer } from "../peer/peer.js";
import type { Store } from "../store/store.js";
import type { StoreAdapterOptions } from "./store-keys.js";
import { callBack, fittingKey, openStore } from "./store-keys.js";

export type { StoreAdapterOptions } from "./store-keys.js";

const DEFAULT_TTL_MS = 86_400_000;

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
  #classes: { readonly Session: HostObject; readonly cookiePrototype: object } | undefined;

  /** @internal */
  constructor(store: Store) {
    super();
    this.store = store;
  }

  /** A session, or null. */
  get(id: string, callback?: SessionCallback<HostObject>): Promise<HostObject> {
    return callBack(
      this.store.get(fittingKey(id)).then((session) => session ?? null),
      callback,
    );
  }

  /** Saves a session until its cookie expires. */
  set(id: string, session: HostObject, callback?: SessionCallback): Promise<void> {
    return callBack(this.#save(id, session).then(dropResult), callback);
  }

  /** For @fastify/session: saves a session unless it was destroyed or regenerated. Then the code is `ENOENT`. */
  compareAndSet(
    id: string,
    generation: string,
    session: HostObject,
    callback?: SessionCallback,
  ): Promise<void> {
    const replace = async (): Promise<void> => {
      const entry: HostObject = await this.store.entry(fittingKey(id));
      const stored = entry && (entry.value.__fastifySessionMetadata?.generation ?? id);
      if (entry === undefined || stored !== generation) {
        const message = "the session was destroyed or regenerated, so this change is not saved";
        throw Object.assign(new Error(message), { code: "ENOENT" });
      }
      if (!(await this.#save(id, session, entry.version))) await replace();
    };
    return callBack(replace(), callback);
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
    const { Session, cookiePrototype } = this.#classes ?? this.#learnClasses(request);
    const { expires, originalMaxAge } = data.cookie;
    const defaults = { path: "/", expires: null, httpOnly: true };
    const cookie = Object.assign(Object.create(cookiePrototype), defaults, data.cookie);
    if (typeof expires === "string") cookie.expires = new Date(expires);
    // Setting the expiry has changed it.
    cookie.originalMaxAge = originalMaxAge;
    request.session = new Session(request, { ...data, cookie });
    return request.session;
  }

  /** A session that is thrown away shows the classes of the application's own copy of express-session. */
  #learnClasses(request: HostObject): { Session: HostObject; cookiePrototype: object } {
    const sample = Object.create(request);
    this.generate(sample);
    this.#classes = {
      Session: sample.session.constructor,
      cookiePrototype: Object.getPrototypeOf(sample.session.cookie),
    };
    return this.#classes;
  }

  #save(id: string, session: HostObject, ifVersion?: number): Promise<boolean> {
    return this.#write(id, session, (key, ttlMs) =>
      this.store.set(key, JSON.parse(JSON.stringify(session)), { ttlMs, ifVersion }),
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
    return await write(fittingKey(id), ttlMs);
  }
}

/**
 * A session store: `session({ store: sessionStore(peer), … })`. A session whose cookie has no expiry lives for
 * `ttlMs` after its last use, by default one day.
 *
 * @throws GossipError INVALID_OPTION or STOPPED
 */
export function sessionStore(peer: Peer, options: StoreAdapterOptions = {}): SessionStore {
  return new SessionStore(openStore(peer, { name: "sessions", ttlMs: DEFAULT_TTL_MS }, options));
}

function dropResult(): void {}
