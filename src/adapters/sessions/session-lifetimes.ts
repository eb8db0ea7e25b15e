// Derives a session's lifetime from its cookie.

import { isDeepStrictEqual } from "node:util";
import type { StoreEntry } from "../../store/store-types.js";
import type { HostObject } from "./host-types.js";
import { takeStamp } from "./row-stamps.js";

/** Twenty years. Applications set `maxAge` to a timestamp for a lasting cookie, and a store refuses such a lifetime. */
const MAX_SESSION_MS = 20 * 365 * 86_400_000;

/**
 * Lifetimes that differ by at most this much are treated as equal, because the session library computes them from the
 * current time.
 */
export const TOLERANCE_MS = 250;

/** Returns the cookie's expiry time, or NaN if it has none. */
export function expiryOf(session: unknown): number {
  return timeOf(Object(session).cookie?.expires);
}

function timeOf(expires: Date | string | number | null | undefined): number {
  return new Date(expires || Number.NaN).getTime();
}

export function maxAgeOf(session: unknown): number {
  return Number(Object(session).cookie?.originalMaxAge);
}

/** Returns the milliseconds until the session's cookie expires, or undefined if it has no expiry. */
export function ttlOf(session: unknown): number | undefined {
  const ttlMs = expiryOf(session) - Date.now();
  return Number.isNaN(ttlMs) ? undefined : Math.min(ttlMs, MAX_SESSION_MS);
}

/**
 * Whether the cookie's `maxAge` differs between the stored session and `session`. If the application changes nothing
 * but the cookie, express-session calls `touch` instead of `set`.
 */
export function changesMaxAge(stored: unknown, session: unknown): boolean {
  return areMaxAgesApart(maxAgeOf(stored), maxAgeOf(session));
}

export function areMaxAgesApart(aMs: number, bMs: number): boolean {
  return Math.abs(aMs - bMs) > TOLERANCE_MS;
}

/**
 * Returns the store entry's remaining lifetime if calls of `touch` have extended it beyond the expiry of the session's
 * cookie, and otherwise undefined.
 */
export function extendedTtlOf(
  entry: StoreEntry<unknown> | undefined,
  session: unknown,
): number | undefined {
  const { value, expiresAt = 0 } = entry ?? {};
  const ttlMs = expiresAt - Date.now();
  const isExtended = ttlMs > 0 && expiresAt > expiryOf(session) + TOLERANCE_MS;
  return isExtended && !changesMaxAge(value, session) ? ttlMs : undefined;
}

/**
 * Returns the session in a store entry. If the entry expires later than the session's cookie, the cookie's expiry is
 * extended to match. This is needed because `touch` extends only the entry: a later `session.save()` would otherwise
 * use the cookie's old expiry and end the session early.
 */
export function sessionOf(entry: StoreEntry<HostObject> | undefined): HostObject {
  const { value: session = null, expiresAt = 0 } = entry ?? {};
  takeStamp(session);
  if (expiresAt > Date.parse(session?.cookie?.expires) + TOLERANCE_MS)
    session.cookie.expires = new Date(expiresAt).toISOString();
  return session;
}

/** Returns a copy of the session whose cookie expires in `ttlMs`. */
export function withTtl(session: HostObject, ttlMs: number): HostObject {
  const expires = new Date(Date.now() + ttlMs).toISOString();
  return { ...session, cookie: { ...session.cookie, expires } };
}

export function hasExpired(session: HostObject): boolean {
  return (ttlOf(session) ?? Infinity) <= 0;
}

/** Whether the two sessions differ in nothing but their expiry. */
export function onlyExtends(stored: HostObject, session: HostObject): boolean {
  return isDeepStrictEqual(withoutExpiry(stored), withoutExpiry(session));
}

export function hasSameData(a: HostObject, b: HostObject): boolean {
  return isDeepStrictEqual({ ...a, cookie: null }, { ...b, cookie: null });
}

function withoutExpiry(session: HostObject): HostObject {
  return { ...session, cookie: { ...session?.cookie, expires: null, originalExpires: null } };
}

/** Remembers each cookie's expiry, to detect whether the application has changed it. */
export class SeenExpiries {
  /**
   * The last seen `expires` of each cookie. A string is stored unparsed, because parsing is slow. A Date is stored as a
   * number, because the Date may be modified in place.
   */
  readonly #byCookie = new WeakMap<object, string | number>();

  note(session: unknown): void {
    const cookie = Object(Object(session).cookie);
    const { expires } = cookie;
    this.#byCookie.set(cookie, typeof expires === "string" ? expires : timeOf(expires));
  }

  /** Whether the cookie expires no earlier than when it was last seen. False if it has not been seen. */
  isKeptOrExtended(session: unknown): boolean {
    const seen = this.#byCookie.get(Object(session).cookie);
    return expiryOf(session) >= timeOf(seen) - TOLERANCE_MS;
  }

  isUnchanged(session: unknown): boolean {
    const { cookie } = Object(session);
    const seen = this.#byCookie.get(cookie);
    if (seen === undefined) return false;
    return seen === cookie.expires || new Date(seen).getTime() === timeOf(cookie.expires);
  }
}
