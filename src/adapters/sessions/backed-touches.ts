// Passes a session's new lifetime on to the backing store.
//
// Some stores, such as connect-memcached, implement `touch` by saving the session. The response does not wait for the
// touch, so the user's next request may have changed the session. A touch therefore carries the current data instead of
// the request's, and is repeated if a save overlapped it.
//
// A touch also compares the copy with its row. So a session that the backing store has ended or changed is not kept alive
// by its user's requests.

import type { BackedParts } from "./backed-parts.js";
import type { Backing } from "./backing-store.js";
import type { HostObject } from "./host-types.js";
import { MAX_ATTEMPTS, type SessionCopies, tooManyConflicts } from "./session-copies.js";
import { changesMaxAge, hasSameData, onlyExtends, sessionOf } from "./session-lifetimes.js";
import type { SessionLogouts } from "./session-logouts.js";

/** Changes the lifetimes of rows. It creates no row for a session that has ended. */
export class BackedTouches {
  readonly #backing: Backing;
  readonly #copies: SessionCopies;
  readonly #logouts: SessionLogouts;

  constructor(parts: BackedParts) {
    this.#backing = parts.backing;
    this.#copies = parts.copies;
    this.#logouts = parts.logouts;
  }

  /** Gives the row the lifetime of the session's cookie, unless a later save has changed its `maxAge`. */
  async extend(id: string, session: HostObject): Promise<void> {
    const stored = await this.#read(id);
    if (stored && this.#backing.canTouch && !changesMaxAge(stored, session))
      await this.#write(id, stored, session?.cookie);
  }

  /** Gives the row the lifetime of the session's cookie. */
  async touch(id: string, session: HostObject): Promise<void> {
    // If only rows are read, the response waits for the touch, so no later request has changed the session.
    const isCurrent = !this.#copies.areRead && this.#backing.canTouch;
    const stored = isCurrent ? session : await this.#read(id);
    if (stored) await this.#write(id, stored, session?.cookie);
  }

  async #write(id: string, stored: HostObject, cookie: HostObject, attempt = 1): Promise<void> {
    const session = { ...stored, cookie };
    if (this.#backing.canTouch) await this.#backing.touch(id, session);
    else await this.#backing.set(id, session);
    if (await this.#logouts.endIfMarked(id)) return;
    const copy = await this.#readCopy(id);
    if (copy === null || onlyExtends(stored, copy)) return;
    if (attempt === MAX_ATTEMPTS) throw tooManyConflicts();
    await this.#write(id, copy, copy.cookie, attempt + 1);
  }

  /** Returns the session's current data, and corrects a copy that differs from its row. */
  async #read(id: string): Promise<HostObject> {
    const { areRead, areReloaded } = this.#copies;
    // A leaving peer sends its last touches when it can no longer read from the cluster.
    const entry = areRead ? await this.#copies.entry(id).catch(() => undefined) : undefined;
    if (entry !== undefined && !areReloaded) return sessionOf(entry);
    const row = await this.#backing.get(id);
    if (entry === undefined) return row;
    const copy = sessionOf(entry);
    if (row === undefined) {
      if (!(await this.#copies.hadRow(entry))) return copy;
      await this.#copies.discard(id, entry);
      return undefined;
    }
    if (entry.stamp !== undefined && hasSameData(row, copy)) return copy;
    // Deleting the copy instead would log the user out at a replica that reads only from the cluster.
    const current = { ...row, cookie: copy.cookie };
    await this.#copies.replace(id, current, entry.version);
    return current;
  }

  async #readCopy(id: string): Promise<HostObject> {
    return this.#copies.areRead ? sessionOf(await this.#copies.entry(id)) : null;
  }
}
