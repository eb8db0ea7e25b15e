// Loads sessions from the backing store, and copies them to the cluster.

import { thrownCode } from "../../base/core/thrown.js";
import type { Report } from "../stores/adapter-store.js";
import type { BackedParts } from "./backed-parts.js";
import type { Backing } from "./backing-store.js";
import type { HostObject } from "./host-types.js";
import type { SessionCopies } from "./session-copies.js";
import type { Deadline } from "./session-deadlines.js";
import { hasExpired, maxAgeOf, ttlOf, withTtl } from "./session-lifetimes.js";
import type { SessionLogouts } from "./session-logouts.js";
import type { SessionRepairs } from "./session-repairs.js";
import type { StoredSession } from "./session-saves.js";

/** The lifetime given to a loaded session whose cookie has expired and has no `maxAge`. */
const UNKNOWN_TTL_MS = 10_000;
/** Thrown to end a load without a copy. Returning nothing would tell the waiting reads that there is no session. */
const NOT_COPIED = Symbol("not copied");

type ExtendRow = (id: string, session: HostObject) => void;

/** The reads that may need the backing store. */
export class BackedReads {
  readonly #backing: Backing;
  readonly #copies: SessionCopies;
  readonly #logouts: SessionLogouts;
  readonly #repairs: SessionRepairs;
  readonly #report: Report;
  readonly #extendRow: ExtendRow;

  constructor(parts: BackedParts, extendRow: ExtendRow) {
    this.#backing = parts.backing;
    this.#copies = parts.copies;
    this.#logouts = parts.logouts;
    this.#repairs = parts.repairs;
    this.#report = parts.report;
    this.#extendRow = extendRow;
  }

  /** Loads a session from the backing store after a miss in the cluster. Resolves with undefined if there is none. */
  async load(id: string, deadline?: Deadline): Promise<HostObject> {
    if (!this.#copies.areReloaded) return undefined;
    if (!this.#copies.areRead) return await this.readRow(id);
    let row: HostObject;
    const readRow = async (): Promise<HostObject> => {
      if (deadline?.hasPassed) throw NOT_COPIED;
      row = await this.readRow(id);
      if (row === undefined || this.#mayCopy(row)) return row;
      throw NOT_COPIED;
    };
    try {
      return (await this.#copies.fill(id, readRow)).value;
    } catch (error) {
      if (error === NOT_COPIED) return row;
      if (!isRefusal(error)) throw error;
      this.#report("a session was not copied to the cluster", error);
      return row ?? (await this.readRow(id));
    }
  }

  async read(id: string): Promise<StoredSession | undefined> {
    if (this.#copies.areRead) {
      const entry = await this.#copies.entry(id);
      if (entry !== undefined) return entry;
    }
    const value = await this.load(id);
    if (value === undefined) return undefined;
    if (!this.#copies.areRead) return { value, version: undefined };
    return (await this.#copies.entry(id)) ?? { value, version: undefined };
  }

  async readRow(id: string): Promise<HostObject> {
    const row = await this.#backing.get(id);
    if (row === undefined) return undefined;
    if (await this.#logouts.hasMarker(id)) {
      // The backing store still has a session that was logged out. Schedule its deletion here, because the process that
      // handled the logout may have failed to delete it and then exited.
      this.#repairs.add(id);
      this.#repairs.start();
      return undefined;
    }
    if (!hasExpired(row) || this.#backing.isTouchDisabled) return row;
    // The cookie has expired, but calls of `touch` have extended the session in the backing store, to a time that only
    // that store knows. Touch the session again to set a known expiry.
    const extended = withTtl(row, maxAgeOf(row) > 0 ? maxAgeOf(row) : UNKNOWN_TTL_MS);
    this.#extendRow(id, extended);
    return extended;
  }

  /** If lifetimes are fixed, a copy must not outlive its row. So the cookie has to say when the row expires. */
  #mayCopy(row: HostObject): boolean {
    return !this.#backing.isTouchDisabled || (ttlOf(row) ?? 0) > 0;
  }
}

/** Whether the error means that the cluster's store is full, or that the session is too large for it. */
function isRefusal(error: unknown): boolean {
  return thrownCode(error) === "STORE_FULL" || thrownCode(error) === "INVALID_VALUE";
}
