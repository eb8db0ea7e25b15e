// What a session's cookie says about its lifetime.

/** Lifetimes that differ by less are the same: the host computes them from the clock. */
export const TOLERANCE_MS = 250;

/** When the cookie expires; NaN if it does not. */
export function expiryOf(session: unknown): number {
  return new Date(Object(session).cookie?.expires || Number.NaN).getTime();
}

/** The time until the cookie expires, if it does. */
export function ttlOf(session: unknown): number | undefined {
  const ttlMs = expiryOf(session) - Date.now();
  return Number.isNaN(ttlMs) ? undefined : ttlMs;
}

/** express-session saves no session whose only change is to its cookie: it touches it. */
export function changesMaxAge(stored: unknown, session: unknown): boolean {
  const changeMs = Object(session).cookie?.originalMaxAge - Object(stored).cookie?.originalMaxAge;
  return Math.abs(changeMs) > TOLERANCE_MS;
}

/** Tells an expiry that a session merely carries along from one that the application has set. */
export class SeenExpiries {
  readonly #byCookie = new WeakMap<object, number>();

  note(session: unknown): void {
    this.#byCookie.set(Object(Object(session).cookie), expiryOf(session));
  }

  isUnchanged(session: unknown): boolean {
    return this.#byCookie.get(Object(session).cookie) === expiryOf(session);
  }
}
