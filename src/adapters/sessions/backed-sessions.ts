// Keeps each session in two places: as a row in a backing store such as a database, and as a copy in the cluster's
// store. This file connects the parts, and orders the writes to each session.

import { kept } from "../../base/callbacks.js";
import { thrownCode } from "../../base/core/thrown.js";
import { AdapterHost } from "../../peer/adapter-host.js";
import type { Store } from "../../store/store.js";
import { started } from "../common/starting-peer.js";
import type { Report } from "../stores/adapter-store.js";
import type { BackedParts } from "./backed-parts.js";
import { BackedReads } from "./backed-reads.js";
import { BackedSaves, type SaveOptions } from "./backed-saves.js";
import { BackedTouches } from "./backed-touches.js";
import { Backing, type BackingOptions } from "./backing-store.js";
import type { HostObject, ReadFrom } from "./host-types.js";
import { SessionCopies } from "./session-copies.js";
import { type Deadline, SessionDeadlines } from "./session-deadlines.js";
import { hasExpired, onlyExtends } from "./session-lifetimes.js";
import { SessionLogouts } from "./session-logouts.js";
import { SessionQueues } from "./session-queues.js";
import { SessionReconciler } from "./session-reconciler.js";
import { SessionRepairs } from "./session-repairs.js";
import { generationOf, type SessionStorage, type StoredSession } from "./session-saves.js";

export interface BackedSessionsOptions extends BackingOptions {
  readonly store: Store;
  readonly readFrom: ReadFrom;
  readonly report: Report;
}

/** Reads and writes sessions for an adapter that has the option `backing`. */
export class BackedSessions implements SessionStorage {
  readonly backing: Backing;
  readonly deadlines: SessionDeadlines;
  readonly #store: Store;
  readonly #report: Report;
  readonly #copies: SessionCopies;
  readonly #logouts: SessionLogouts;
  readonly #reads: BackedReads;
  readonly #saves: BackedSaves;
  readonly #touches: BackedTouches;
  readonly #reconciler: SessionReconciler;
  readonly #queues = new SessionQueues();

  constructor(options: BackedSessionsOptions) {
    const { peer, store, readFrom, timeoutMs } = options;
    // With `readFrom: "cluster"`, lost sessions are never reloaded from the backing store, so it does not count as a
    // backup.
    if (readFrom !== "cluster") {
      void kept(
        started(peer).then((running) => new AdapterHost(running).noteBackingStore(store.name)),
      );
    }
    const report: Report = (what, cause) => options.report(what, cause, "REQUEST_FAILED");
    const repairs = new SessionRepairs((id) =>
      this.#queues.add(id, "repair", () => this.#reconciler.repair(id)),
    );
    const backing = new Backing(options, {
      onAnswered: (id) => {
        if (id !== undefined) this.deadlines.extend(id);
        repairs.start();
      },
      onUncertainWrite: (id) => repairs.add(id),
    });
    const copies = new SessionCopies(store, readFrom, timeoutMs);
    if (readFrom === "cluster") void kept(copies.endStamps());
    const logouts = new SessionLogouts(store, backing, report);
    const parts: BackedParts = { backing, copies, logouts, repairs, report };
    this.backing = backing;
    this.deadlines = new SessionDeadlines(peer, timeoutMs);
    this.#store = store;
    this.#report = report;
    this.#copies = copies;
    this.#logouts = logouts;
    this.#reads = new BackedReads(parts, (id, session) => this.extendRow(id, session));
    this.#saves = new BackedSaves(parts);
    this.#touches = new BackedTouches(parts);
    this.#reconciler = new SessionReconciler(parts, this.#reads, this.#saves);
  }

  get readsCopies(): boolean {
    return this.#copies.areRead;
  }

  load(id: string): Promise<HostObject> {
    return this.deadlines.run(id, (deadline) => this.#reads.load(id, deadline));
  }

  save(id: string, session: HostObject, options: SaveOptions): Promise<void> {
    // A save that a logout may drop must not replace the queued save of a new session.
    const kind = options.wasLoaded ? "update" : "save";
    return this.#enqueue(id, kind, () => this.#saves.save(id, session, options));
  }

  /** Logs a session out. After a timeout the logout stays queued, and already takes effect in the cluster. */
  async end(id: string): Promise<void> {
    let deadline: Deadline | undefined;
    try {
      await this.deadlines.run(id, (given) => {
        deadline = given;
        return this.#queues.add(id, "end", () => this.#logouts.end(id));
      });
    } finally {
      if (deadline?.hasPassed) await this.#logouts.endInCluster(id);
    }
  }

  /** Extends a row in the background. It is queued with the writes, because a store's `touch` may rewrite the row. */
  extendRow(id: string, session: HostObject): void {
    if (this.backing.isTouchDisabled) return;
    this.#enqueue(id, "touch", () => this.#touches.extend(id, session)).catch(this.#onNotExtended);
  }

  /** Sets a row's lifetime. Resolves when the response may be sent, which is usually at once. */
  async touchRow(id: string, session: HostObject): Promise<void> {
    const touch = (): Promise<void> => this.#touches.touch(id, session);
    // With `disableTouch`, only a touch that shortens the session gets here. It is a save, and fails like one.
    if (this.backing.isTouchDisabled) return await this.#enqueue(id, "touch", touch);
    if (!this.backing.canTouch) return this.extendRow(id, session);
    const touched = this.#enqueue(id, "touch", touch).catch(this.#onNotExtended);
    // The user's next request may reach a process that uses only the backing store.
    if (!this.#copies.areRead) await touched;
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

  async write(
    id: string,
    session: HostObject,
    stored: StoredSession,
    merged: HostObject[],
  ): Promise<boolean> {
    // Fastify saves on every request just to extend the session. Treat such a save as a touch, which does not wait for
    // the database and cannot recreate a deleted row. All merged saves must qualify, because a save that is being
    // retried has already written its data to the row.
    const isUnchanged = merged.every((each) => onlyExtends(stored.value, each));
    const isTouch = this.backing.canTouch && isUnchanged && !hasExpired(session);
    if (isTouch && this.#copies.areRead) {
      this.extendRow(id, session);
      const { version, stamp } = stored;
      return version === undefined || (await this.#copies.extend(id, session, { version, stamp }));
    }
    if (await this.#saves.endIfRowIsGone(id)) return false;
    if (await this.#saves.replaceUnlessEnded(id, session, stored.version)) {
      await this.#saves.restoreRow(id, stored.value, session);
      return true;
    }
    // The save conflicted with a concurrent change, but has already written its stale session to the backing store.
    // Normally the save is retried. It is not retried if the concurrent change regenerated the session, so in that case
    // bring the backing store back in sync with the cluster here.
    const copy = (await this.#copies.entry(id))?.value;
    if (copy && generationOf(copy, id) !== generationOf(stored.value, id))
      await this.#reconciler.repair(id);
    return false;
  }

  /** Queues a write. It is skipped if its caller has timed out, because it could overwrite a later save by then. */
  #enqueue(id: string, kind: string, write: () => Promise<void>): Promise<void> {
    return this.deadlines.run(id, (deadline) =>
      this.#queues.add(id, kind, async () => {
        if (!deadline.hasPassed) await write();
      }),
    );
  }

  readonly #onNotExtended = (error: unknown): void => {
    // A peer that stops still touches the row. Only the check in the cluster afterwards fails.
    if (thrownCode(error) === "STOPPED") return;
    this.#report("a session was not extended in the backing store", error);
  };
}
