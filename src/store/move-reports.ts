// Reports each completed failover, hand-over and recovery of a store to the log and to the admin service.

import { CANDIDATES_TABLE, readClaimKey } from "../shards/core/shard-entries.js";
import { groupText } from "../shards/shard-faults.js";
import type { Move } from "./core/directory/move-tracker.js";
import { MoveTracker } from "./core/directory/move-tracker.js";
import {
  COPIES_TABLE,
  HOLDERS_TABLE,
  JOURNALS_TABLE,
  type StoreDirectory,
  storeNameIn,
} from "./core/directory/store-directory.js";
import type { StoresContext } from "./stores-context.js";
import { MAX_UNOPENED_STORES } from "./stores-context.js";

/**
 * A failover, hand-over or recovery counts as complete only when no copy has changed for this long, because shards move
 * a few at a time.
 */
const QUIET_MS = 1_000;
const MAX_NAMED_MEMBERS = 5;

/** A completed failover, hand-over or recovery, with a message for operators. */
export interface MoveReport extends Move {
  readonly message: string;
}

export interface MoveSources
  extends Pick<StoresContext, "mesh" | "registry" | "environment" | "logger"> {
  hasOpened(name: string): boolean;
  directoryOf(name: string): StoreDirectory;
  shardCountOf(directory: StoreDirectory): number;
}

interface WatchedStore {
  readonly tracker: MoveTracker;
  changedAtMs: number;
  cancelTimer: (() => void) | undefined;
}

/**
 * Reports the completed failovers, hand-overs and recoveries of the stores that this peer has opened. While there is a
 * listener, it watches other stores too, up to `MAX_UNOPENED_STORES` stores in total.
 */
export class MoveReports {
  readonly #sources: MoveSources;
  readonly #stores = new Map<string, WatchedStore>();
  readonly #listeners = new Set<(report: MoveReport) => void>();

  constructor(sources: MoveSources) {
    this.#sources = sources;
    const { core: registry } = sources.registry;
    registry.observe(JOURNALS_TABLE, (name, _owner, _value, now) =>
      this.#onChanged(name, now)?.onJournalsChanged(now),
    );
    registry.observe(HOLDERS_TABLE, (name, owner, value, now) => {
      const tracker = this.#onChanged(name, now);
      if (tracker && value === undefined && !this.#isLeaving(name, owner))
        tracker.onFailed(owner, now);
    });
    registry.observe(COPIES_TABLE, (key, owner, _value, now) =>
      this.#onCopyChanged(key, owner, now),
    );
  }

  /**
   * Adds a listener for completed failovers, hand-overs and recoveries. Returns a function that removes the listener.
   */
  listen(listener: (report: MoveReport) => void): () => void {
    this.#listeners.add(listener);
    for (const name of this.#sources.registry.core.keys(HOLDERS_TABLE)) this.watch(name);
    return () => this.#listeners.delete(listener);
  }

  /** Starts to watch a store, and records where its shards are so that the next move can be measured. */
  watch(name: string): void {
    if (!this.#stores.has(name)) this.#add(name, this.#sources.environment.now());
  }

  stop(): void {
    this.#listeners.clear();
    for (const { cancelTimer } of this.#stores.values()) cancelTimer?.();
    this.#stores.clear();
  }

  /**
   * Whether the member stopped being a holder because it is leaving, and not because it failed. A leaving member stays
   * registered as eligible to hold shards, whereas a member that fails or restarts loses all its registry entries at
   * once.
   */
  #isLeaving(name: string, address: string): boolean {
    const { mesh, registry, directoryOf } = this.#sources;
    const candidates = registry.core.ownersOf(CANDIDATES_TABLE, directoryOf(name).group);
    return mesh.context.membership.statusOf(address) === "left" || candidates.has(address);
  }

  #onCopyChanged(key: string, owner: string, now: number): void {
    const { mesh, directoryOf, shardCountOf } = this.#sources;
    const { group, shard = 0 } = readClaimKey(key) ?? {};
    const name = storeNameIn(group);
    const tracker = this.#onChanged(name, now);
    if (tracker === undefined) return;
    const directory = directoryOf(name);
    if (shard < shardCountOf(directory)) tracker.onCopyChanged(directory, shard, owner, now);
    if (mesh.context.membership.statusOf(owner) === "failed") tracker.onFailed(owner, now);
  }

  /**
   * Records the time of a change to a store, and schedules a check of whether its shards have finished moving. Returns
   * the store's tracker if the store is watched.
   */
  #onChanged(name: string, now: number): MoveTracker | undefined {
    const store = this.#stores.get(name) ?? this.#add(name, now);
    if (store === undefined) return undefined;
    store.changedAtMs = now;
    if (store.cancelTimer === undefined) this.#checkAfter(QUIET_MS, name, store);
    return store.tracker;
  }

  #add(name: string, now: number): WatchedStore | undefined {
    const { hasOpened, directoryOf, shardCountOf } = this.#sources;
    const hasAudience = this.#listeners.size > 0 && this.#stores.size < MAX_UNOPENED_STORES;
    if (!hasAudience && !hasOpened(name)) return undefined;
    const directory = directoryOf(name);
    const tracker = new MoveTracker(directory, shardCountOf(directory));
    const store = { tracker, changedAtMs: now, cancelTimer: undefined };
    this.#stores.set(name, store);
    return store;
  }

  #checkAfter(delayMs: number, name: string, store: WatchedStore): void {
    store.cancelTimer = this.#sources.environment.setTimer(() => this.#check(name, store), delayMs);
  }

  #check(name: string, store: WatchedStore): void {
    const { environment, hasOpened, directoryOf, shardCountOf } = this.#sources;
    const leftMs = store.changedAtMs + QUIET_MS - environment.now();
    if (leftMs >= 1) return this.#checkAfter(leftMs, name, store);
    const directory = directoryOf(name);
    store.cancelTimer = undefined;
    if (directory.candidates.size + directory.journals.size === 0) {
      // The store has no holder. Keep watching it if a holder may return, because the failover or hand-over completes
      // only then.
      const mayReturn = store.tracker.hasFailure || directory.copiesOf(0).size > 0;
      if (!hasOpened(name) && !mayReturn) this.#stores.delete(name);
      return;
    }
    if (!directory.isAtRest(shardCountOf(directory)))
      return this.#checkAfter(QUIET_MS, name, store);
    const move = store.tracker.end(directory, shardCountOf(directory));
    if (move !== undefined) this.#report(directory, move);
  }

  #report({ name, group }: StoreDirectory, move: Move): void {
    const message = `${groupText(group)}: ${textOf(move)}`;
    this.#sources.logger.info({ store: name, ...move }, message);
    for (const listener of this.#listeners) listener({ ...move, message });
  }
}

function textOf({ kind, durationMs, shards, failed, recovered }: Move): string {
  const parts = [`a ${kind} took ${durationMs} ms`];
  if (failed.length > 0) parts.push(`${namesOf(failed)} stopped answering`);
  if (recovered.length > 0) parts.push(`${namesOf(recovered)} read copies from disk`);
  if (shards > 0) parts.push(`${shards} of its shards moved`);
  return parts.join("; ");
}

function namesOf(addresses: readonly string[]): string {
  return addresses.length > MAX_NAMED_MEMBERS
    ? `${addresses.length} members`
    : addresses.join(", ");
}
