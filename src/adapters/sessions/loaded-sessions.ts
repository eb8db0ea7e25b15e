// Tells the save of an existing session, which must not undo a logout, from the save of a new session. express-session
// calls `set` for both.

import type { HostObject } from "./host-types.js";

/** The `Session` objects of express-session that were loaded or saved, unless their own request has destroyed them. */
export class LoadedSessions {
  readonly #sessions = new WeakSet<object>();

  has(id: string, session: HostObject): boolean {
    return this.#sessions.has(session) && session.id === id;
  }

  /** Ignores plain data, because no later `destroy` could be attributed to its owner. */
  add(id: string, session: HostObject): void {
    if (session?.id !== id || typeof session.destroy !== "function") return;
    if (this.#sessions.has(session)) return;
    this.#sessions.add(session);
    // The store's `destroy` receives only an ID, so wrap the session's method to learn which request calls it.
    const { destroy } = session;
    const value = (...given: unknown[]): unknown => {
      this.delete(session);
      return destroy.apply(session, given);
    };
    Reflect.defineProperty(session, "destroy", { value, configurable: true, writable: true });
  }

  /** Forgets a session that its own request has destroyed. That request may then save the object as a new session. */
  delete(session: HostObject): void {
    this.#sessions.delete(session);
  }
}
