// The clients of one agent that have CLIENT TRACKING on, and the keys that they have read. They learn of changes from
// the primary's log, which has one order with their replies and survives a failover.
//
// Invariant: a tracker is told of every change of its keys, or else that all keys have changed, or it is closed.

import type { Clock } from "../../base/time/clock.js";
import { EVENT, UNIT } from "../core/batch-format.js";
import { detached, unpack } from "../core/packing.js";
import { TRACKING_MS } from "../core/primary/changed-keys.js";
import type { EventFollower } from "./event-follower.js";
import type { PrimaryLink } from "./primary-link.js";

/** The heap that a tracked key takes for each client, in addition to its bytes. */
const KEY_BYTES = 250;

export interface Tracker {
  readonly id: number;
  /** With BCAST, it is told of all keys with these prefixes. */
  readonly prefixes: readonly string[];
  readonly skipsOwn: boolean;
  /** For each key that it has read, the position after its latest read of that key. */
  readonly reads: Map<string, number>;
  /** The number of the client's commands that have been answered. */
  readonly answeredCount: number;
  /** Null stands for all keys. Without a time at the primary, the message waits for no reply. */
  invalidate(keys: readonly string[] | null, micros?: number): void;
  close(): void;
}

export interface TrackersHost {
  readonly link: PrimaryLink;
  readonly follower: EventFollower;
  readonly environment: Clock;
  readonly limits: { readonly cacheBytes: number };
  readonly settings: { readonly hasOlderHolder: boolean };
}

export class Trackers {
  readonly all = new Set<Tracker>();
  readonly #host: TrackersHost;
  readonly #broadcasting = new Set<Tracker>();
  /** The oldest comes first. */
  readonly #byKey = new Map<string, Set<Tracker>>();
  #bytes = 0;
  #startingCount = 0;
  #isRenewing = false;
  #isInOutage = false;

  constructor(host: TrackersHost) {
    this.#host = host;
  }

  get needsLog(): boolean {
    return this.all.size + this.#startingCount > 0;
  }

  /** Resolves when the primary logs the changed keys, and this agent follows the log. */
  async start(): Promise<void> {
    const { link, follower } = this.#host;
    this.#startingCount += 1;
    try {
      await link.ask(UNIT.track, [], true);
      await follower.catchUp();
    } finally {
      this.#startingCount -= 1;
    }
  }

  /** Call it after {@link start}, and again when the tracker's prefixes have changed. */
  add(tracker: Tracker): void {
    this.all.add(tracker);
    if (tracker.prefixes.length > 0) this.#broadcasting.add(tracker);
    this.#renewSoon();
  }

  remove(tracker: Tracker): void {
    this.all.delete(tracker);
    this.#broadcasting.delete(tracker);
    for (const key of tracker.reads.keys()) this.#forget(tracker, key);
  }

  onRead(tracker: Tracker, given: string, position: number): void {
    if (tracker.reads.has(given)) return void tracker.reads.set(given, position);
    const key = detached(given);
    tracker.reads.set(key, position);
    this.#byKey.getOrInsertComputed(key, () => new Set()).add(tracker);
    this.#bytes += KEY_BYTES + key.length;
    if (this.#bytes > this.#host.limits.cacheBytes) this.#trim();
  }

  /** Takes an event of the log. `ticket` begins with the id of the client that has caused it. */
  onEvent(kind: string, ticket: string, packedKeys: string, micros: number): void {
    if (this.all.size === 0) return;
    if (kind === EVENT.untracked) return this.closeAll();
    if (kind === EVENT.flushed) return this.invalidateAll(micros);
    const [keys, writer] = [unpack(packedKeys), Number.parseInt(ticket, 10)];
    const isTold = ({ id, skipsOwn }: Tracker): boolean => !skipsOwn || id !== writer;
    for (const key of keys)
      for (const tracker of this.#byKey.get(key) ?? []) {
        if (isTold(tracker)) tracker.invalidate([key], micros);
        this.#forgetIfAnswered(tracker, key);
      }
    for (const tracker of this.#broadcasting.values().filter(isTold))
      for (const prefix of tracker.prefixes) {
        const matching = keys.filter((key) => key.startsWith(prefix));
        if (matching.length > 0) tracker.invalidate(matching, micros);
      }
  }

  invalidateAll(micros?: number): void {
    for (const tracker of this.all) {
      tracker.invalidate(null, micros);
      for (const key of tracker.reads.keys()) this.#forgetIfAnswered(tracker, key);
    }
  }

  /** Without a primary, no change is heard of. */
  onOutage(isRunning: boolean): void {
    if (isRunning && !this.#isInOutage) this.invalidateAll();
    this.#isInOutage = isRunning;
  }

  /** A client empties its cache when its connection ends. */
  closeAll(): void {
    for (const tracker of this.all) tracker.close();
  }

  /** A read that is still unanswered may run after the change, so its key stays tracked. */
  #forgetIfAnswered(tracker: Tracker, key: string): boolean {
    const isAnswered = (tracker.reads.get(key) ?? Infinity) <= tracker.answeredCount;
    if (isAnswered) this.#forget(tracker, key);
    return isAnswered;
  }

  #forget(tracker: Tracker, key: string): void {
    const trackers = this.#byKey.get(key);
    tracker.reads.delete(key);
    trackers?.delete(tracker);
    if (trackers?.size === 0) this.#byKey.delete(key);
    this.#bytes -= KEY_BYTES + key.length;
  }

  /** As Valkey does, it makes room by telling the clients that their oldest keys have changed. */
  #trim(): void {
    for (const [key, trackers] of this.#byKey) {
      if (this.#bytes <= 0.875 * this.#host.limits.cacheBytes) return;
      for (const tracker of trackers)
        if (this.#forgetIfAnswered(tracker, key)) tracker.invalidate([key]);
    }
  }

  #renewSoon(): void {
    const { link, environment } = this.#host;
    if (this.#isRenewing || this.all.size === 0 || link.store.isStopped) return;
    this.#isRenewing = true;
    environment.setTimer(() => void this.#renew(), TRACKING_MS / 10);
  }

  async #renew(): Promise<void> {
    const { link, settings } = this.#host;
    // A primary of release 0.12.0 would log no key.
    if (settings.hasOlderHolder) this.closeAll();
    else if (this.all.size > 0) await link.ask(UNIT.track, [], true).catch(() => {});
    this.#isRenewing = false;
    this.#renewSoon();
  }
}
