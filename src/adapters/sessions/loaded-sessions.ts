// Tells the save of an existing session, which must not undo a logout, from the save of a new session. express-session
// calls `set` for both.

import { setLatest } from "../../base/core/collections/latest-entries.js";
import type { HostObject } from "./host-types.js";

const MAX_DIRECT_DESTROYS = 4_096;

/** The `Session` objects of express-session that were loaded or saved, unless their own request may have destroyed them. */
export class LoadedSessions {
  /** For each session object, the value of `#destroyCount` when it was last loaded or saved. */
  readonly #sessions = new WeakMap<object, number>();
  /** For each ID that was last destroyed by an unknown request, the value of `#destroyCount` after that call. */
  readonly #directDestroys = new Map<string, number>();
  #destroyCount = 0;
  #isCallerKnown = false;

  has(id: string, session: HostObject): boolean {
    const count = this.#sessions.get(session);
    return count !== undefined && session.id === id && count >= (this.#directDestroys.get(id) ?? 0);
  }

  /** Ignores plain data, because no later `destroy` could be attributed to its owner. */
  add(id: string, session: HostObject): void {
    if (session?.id !== id || typeof session.destroy !== "function") return;
    const isWrapped = this.#sessions.has(session);
    this.#sessions.set(session, this.#destroyCount);
    if (isWrapped) return;
    // The store's `destroy` receives only an ID, so wrap the session's method to learn which request calls it.
    const { destroy } = session;
    const value = (...given: unknown[]): unknown =>
      this.destroyAs(session, () => destroy.apply(session, given));
    Reflect.defineProperty(session, "destroy", { value, configurable: true, writable: true });
  }

  /** Runs `destroy`, which calls the store's `destroy` on behalf of the session's request. */
  destroyAs<Result>(session: HostObject, destroy: () => Result): Result {
    this.#sessions.delete(session);
    this.#isCallerKnown = true;
    try {
      return destroy();
    } finally {
      this.#isCallerKnown = false;
    }
  }

  /** A direct call of the store's `destroy` may come from any request that has the session, so each may still save. */
  onDestroy(id: string): void {
    this.#destroyCount += 1;
    if (this.#isCallerKnown) this.#directDestroys.delete(id);
    else setLatest(this.#directDestroys, id, this.#destroyCount, MAX_DIRECT_DESTROYS);
  }
}
