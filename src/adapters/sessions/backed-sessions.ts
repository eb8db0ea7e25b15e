// Keeps each session in two places: as a row in a backing store such as a database, and as a copy in the cluster's
// store. This file connects the parts, and orders the writes to each session.

import type { Store } from "../../store/store.js";
import type { PeerOrPromise } from "../common/starting-peer.js";
import type { Report } from "../stores/adapter-store.js";
import type { BackedParts } from "./backed-parts.js";
import { BackedReads } from "./backed-reads.js";
import { BackedSaves } from "./backed-saves.js";
import { Backing } from "./backing-store.js";
import type { BackingStore, HostObject, ReadFrom } from "./host-types.js";
import { SessionCopies, type SessionCopy } from "./session-copies.js";
import { extendedTtlOf, hasExpired, onlyExtends, withTtl } from "./session-lifetimes.js";
import { SessionLogouts } from "./session-logouts.js";
import { SessionQueues } from "./session-queues.js";
import { SessionReconciler } from "./session-reconciler.js";
import { SessionRepairs } from "./session-repairs.js";
import { generationOf, type SessionStorage, type StoredSession } from "./session-saves.js";

export interface BackedSessionsOptions {
  readonly peer: PeerOrPromise;
  readonly store: Store;
  readonly backing: BackingStore;
  readonly readFrom: ReadFrom;
  readonly timeoutMs: number;
  readonly report: Report;
}

/** Reads and writes sessions for an adapter that has the option `backing`. */
export class BackedSessions implements SessionStorage {
  readonly backing: Backing;
  readonly #store: Store;
  readonly #report: Report;
  readonly #copies: SessionCopies;
  readonly #logouts: SessionLogouts;
  readonly #reads: BackedReads;
  readonly #saves: BackedSaves;
  readonly #reconciler: SessionReconciler;
  readonly #queues = new SessionQueues();

  constructor(options: BackedSessionsOptions) {
    const { peer, store, readFrom, timeoutMs } = options;
    const report: Report = (what, cause) => options.report(what, cause, "REQUEST_FAILED");
    const repairs = new SessionRepairs((id) =>
      this.#queues.add(id, "repair", () => this.#reconciler.repair(id)),
    );
    const backing = new Backing(peer, options.backing, timeoutMs, {
      onAnswered: () => repairs.start(),
      onUncertainWrite: (id) => repairs.add(id),
    });
    const copies = new SessionCopies(store, readFrom, timeoutMs);
    const logouts = new SessionLogouts(store, backing, report);
    const parts: BackedParts = { backing, copies, logouts, repairs, report };
    this.backing = backing;
    this.#store = store;
    this.#report = report;
    this.#copies = copies;
    this.#logouts = logouts;
    this.#reads = new BackedReads(parts, (id, session) => void this.forwardTouch(id, session));
    this.#saves = new BackedSaves(parts);
    this.#reconciler = new SessionReconciler(parts, this.#reads, this.#saves);
  }

  get readsCopies(): boolean {
    return this.#copies.areRead;
  }

  load(id: string): Promise<HostObject> {
    return this.#reads.load(id);
  }

  /**
   * Saves a session to the backing store and the cluster. If `keepsTouches` is true, the session keeps any extra
   * lifetime that earlier calls of `touch` added in the cluster.
   */
  save(id: string, session: HostObject, keepsTouches: boolean): Promise<void> {
    const sessionFor = (entry: SessionCopy | undefined): HostObject => {
      const ttlMs = keepsTouches ? extendedTtlOf(entry, session) : undefined;
      return ttlMs === undefined ? session : withTtl(session, ttlMs);
    };
    return this.#queues.add(id, "save", () => this.#saves.save(id, sessionFor));
  }

  end(id: string): Promise<void> {
    return this.#queues.add(id, "end", () => this.#logouts.end(id));
  }

  /**
   * Extends the session's lifetime in the backing store. A failure is reported, not thrown. The touch is queued with
   * the session's writes, because some backing stores implement a touch by rewriting the row.
   */
  forwardTouch(id: string, session: HostObject): Promise<void> {
    const touch = async (): Promise<void> => {
      await this.backing.touch(id, session);
      if (await this.#logouts.hasMarker(id)) await this.#logouts.end(id);
    };
    if (!this.backing.canTouch) return Promise.resolve();
    return this.#queues.add(id, "touch", touch).catch((error: unknown) => {
      this.#report("a session was not extended in the backing store", error);
    });
  }

  async clear(): Promise<void> {
    this.backing.checkMethod("clear");
    try {
      await this.backing.call("clear");
    } finally {
      await this.#store.clear();
    }
  }

  read(id: string): Promise<StoredSession | undefined> {
    return this.#reads.read(id);
  }

  async write(id: string, session: HostObject, stored: StoredSession): Promise<boolean> {
    // Fastify saves on every request just to extend the session. Treat such a save as a touch, which does not wait for
    // the database and cannot recreate a deleted row.
    const isTouch =
      this.backing.canTouch && onlyExtends(stored.value, session) && !hasExpired(session);
    if (isTouch && this.#copies.areRead) {
      void this.forwardTouch(id, session);
      return stored.version === undefined || (await this.#copies.replace(id, session, stored.version));
    }
    if (await this.#saves.replaceUnlessEnded(id, session, stored.version)) return true;
    // The save conflicted with a concurrent change, but has already written its stale session to the backing store.
    // Normally the save is retried. It is not retried if the concurrent change regenerated the session, so in that case
    // bring the backing store back in sync with the cluster here.
    const copy = (await this.#copies.entry(id))?.value;
    if (copy && generationOf(copy, id) !== generationOf(stored.value, id)) await this.#reconciler.repair(id);
    return false;
  }
}
