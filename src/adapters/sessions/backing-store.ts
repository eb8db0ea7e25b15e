// Wraps an express-session store, such as connect-pg-simple or connect-redis, with promises and a timeout.

import { isDate } from "node:util/types";
import { GossipError } from "../../base/core/errors.js";
import { logAs, loggedText, thrownCode } from "../../base/core/thrown.js";
import { withTimeout } from "../../base/time/timeouts.js";
import { checkOption } from "../common/option-checks.js";
import { type PeerOrPromise, started } from "../common/starting-peer.js";
import type { BackingStore, HostObject } from "./host-types.js";
import { expiryOf } from "./session-lifetimes.js";

const REQUIRED_METHODS = ["get", "set", "destroy"] as const;
const CLEAR_ADVICE = `delete the rows in your database, and then call sessions.store.clear(), because the cluster's copies stay valid until then. That also ends the sessions that have no row yet, and all sessions with readFrom: "cluster"`;

/** Callbacks through which a {@link Backing} reports the state of the database. */
export interface BackingEvents {
  /** A call has succeeded, so the database is up. `id` is the call's session, if it has one. */
  onAnswered(id: string | undefined): void;
  /** A write failed, or completed after its timeout. It may or may not have changed the session's row. */
  onUncertainWrite(id: string): void;
}

export interface BackingOptions {
  readonly peer: PeerOrPromise;
  readonly backing: BackingStore;
  readonly timeoutMs: number;
  readonly isTouchDisabled: boolean;
}

type CallArguments = readonly [id?: string, session?: HostObject];

/**
 * Checks that the `backing` option is a session store with the methods get, set and destroy.
 *
 * @throws GossipError INVALID_OPTION if it is not.
 */
export function checkBacking(backing: BackingStore | undefined): void {
  checkOption(
    "backing",
    REQUIRED_METHODS.every((method) => typeof backing?.[method] === "function"),
    "a session store with the methods get, set and destroy, such as new PgSessionStore({ pool })",
  );
}

/**
 * A promise-based client for the backing store. Calls reject with the database's own error, or with REQUEST_FAILED
 * after the timeout.
 */
export class Backing {
  readonly isTouchDisabled: boolean;
  readonly #timeoutMs: number;
  readonly #peer: PeerOrPromise;
  readonly #store: BackingStore;
  readonly #events: BackingEvents;

  constructor(options: BackingOptions, events: BackingEvents) {
    this.isTouchDisabled = options.isTouchDisabled;
    this.#timeoutMs = options.timeoutMs;
    this.#peer = options.peer;
    this.#store = options.backing;
    this.#events = events;
  }

  /** Resolves with a deep copy of the stored session, or undefined if there is none. */
  async get(id: string): Promise<HostObject> {
    const session = await this.call("get", [id]).catch((error: unknown) => {
      // By the convention of express-session, `ENOENT` means that the session does not exist.
      if (thrownCode(error) !== "ENOENT") throw error;
    });
    if (!session) return undefined;
    // Remove `lastModified`. connect-mongo adds this Date for its own use, and its `touch` fails if JSON has turned it
    // into a string.
    const data = isDate(session.lastModified) ? { ...session, lastModified: undefined } : session;
    return JSON.parse(JSON.stringify(data));
  }

  set(id: string, session: HostObject): Promise<void> {
    return this.#write(id, "set", [id, withLiveCookie(session)]);
  }

  destroy(id: string): Promise<void> {
    return this.#write(id, "destroy", [id]);
  }

  get canTouch(): boolean {
    return !this.isTouchDisabled && typeof this.#store.touch === "function";
  }

  touch(id: string, session: HostObject): Promise<void> {
    return this.call("touch", [id, withLiveCookie(JSON.parse(JSON.stringify(session)))]);
  }

  /**
   * Checks that the backing session store has the given method.
   *
   * @throws GossipError INVALID_OPTION if it does not.
   */
  checkMethod(method: keyof BackingStore): void {
    if (typeof this.#store[method] === "function") return;
    const advice = method === "clear" ? CLEAR_ADVICE : "query your database instead";
    const message = `the backing store has no method ${method}, and the cluster may have only some of its sessions: ${advice}`;
    throw new GossipError("INVALID_OPTION", message);
  }

  async call(
    method: keyof BackingStore,
    given: CallArguments = [],
    onLateEnd?: () => void,
  ): Promise<HostObject> {
    this.checkMethod(method);
    const { environment } = await started(this.#peer);
    let timeout: AbortSignal | undefined;
    const invoke = async (signal: AbortSignal): Promise<HostObject> => {
      timeout = signal;
      const result = await this.#invoke(method, given).finally(() => {
        if (signal.aborted) onLateEnd?.();
      });
      this.#events.onAnswered(given[0]);
      return result;
    };
    return await withTimeout(environment, this.#timeoutMs, undefined, invoke).catch((error) => {
      if (timeout?.aborted)
        throw timedOut(`the backing store did not answer ${method}`, this.#timeoutMs);
      // The database's error may quote the session ID. That ID is a credential, so hide it from the log.
      const [id] = given;
      if (id) logAs(Object(error), loggedText(error).replaceAll(id, "[hidden]"));
      throw error;
    });
  }

  async #write(id: string, method: "set" | "destroy", given: CallArguments): Promise<void> {
    const onUncertain = (): void => this.#events.onUncertainWrite(id);
    try {
      await this.call(method, given, onUncertain);
    } catch (error) {
      onUncertain();
      throw error;
    }
  }

  #invoke(method: keyof BackingStore, given: CallArguments): Promise<HostObject> {
    return new Promise((resolve, reject) => {
      const callback = (error: unknown, result: unknown): void =>
        error ? reject(error) : resolve(result);
      const returned = Reflect.apply(this.#store[method] as () => unknown, this.#store, [
        ...given,
        callback,
      ]);
      // An async method may reject without calling its callback.
      Promise.resolve(returned).catch(reject);
    });
  }
}

export function timedOut(what: string, timeoutMs: number): GossipError {
  const message = `${what} within ${timeoutMs} ms: check your database, or raise timeoutMs`;
  return new GossipError("REQUEST_FAILED", message, { reason: "timed-out" });
}

/**
 * Restores the cookie shape that express-session stores expect: `expires` is a Date, and `maxAge` is a property that is
 * not serialized.
 */
function withLiveCookie(session: HostObject): HostObject {
  const expiresAt = expiryOf(session);
  if (Number.isNaN(expiresAt)) return session;
  const cookie = { ...session.cookie, expires: new Date(expiresAt) };
  Object.defineProperty(cookie, "maxAge", { value: expiresAt - Date.now() });
  return { ...session, cookie };
}
