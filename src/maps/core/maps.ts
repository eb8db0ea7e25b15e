// Replicates maps, of which every member holds a complete copy. A writer pushes its writes to its neighbours.
// Neighbours announce their heads (version vectors) on each new link and after each change, and a member that is behind
// fetches exactly what it lacks. Idle maps send nothing.

import type { ReadyLink } from "../../membership/core/links/link-details.js";
import { LiveMembers } from "../../mesh/core/live-members.js";
import { ReplicationLinks } from "../../mesh/core/replication-links.js";
import type {
  Service,
  ServiceContext,
  ServiceFacts,
  ServiceFrames,
} from "../../mesh/core/service.js";
import { StartupClockCorrection } from "./boot-clock.js";
import {
  type MapDelta,
  type MapEntry,
  type MapFrame,
  type MapId,
  mapIdKey,
  PAGE_BYTES,
  sizeOf,
} from "./map-frames.js";
import { type Fetch, MapLink } from "./map-link.js";
import type { StoreListener } from "./map-store.js";
import { MAX_SKEW_MS, MapStore } from "./map-store.js";
import type { MapTable } from "./map-table.js";
import { CLOCK_SLACK_MS, SleepWatch } from "./sleep-watch.js";

/**
 * After a neighbour has pushed writes to us, we wait this long before announcing our updated version vector. The other
 * neighbours have probably received the same writes already, so the announcement is not urgent.
 */
const LAZY_ANNOUNCE_MS = 100;
const PRUNE_PERIOD_MS = 60_000;
const NEVER = Number.POSITIVE_INFINITY;

/** The callbacks of `Maps`. They must not call methods of the `Maps` instance that invokes them. */
export interface MapsListener extends StoreListener {
  /**
   * Called when a map frame has arrived or the neighbours have changed, so that pending waits can re-evaluate their
   * conditions.
   */
  onProgress(): void;
  onStampBehind(id: MapId, behindMs: number): void;
}

/** Replicates one peer's maps with its neighbours. */
export class Maps implements Service<MapFrame> {
  readonly store: MapStore;
  readonly #context: ServiceContext;
  readonly #listener: MapsListener;
  readonly #wallMs: (now: number) => number;
  readonly #sleep: SleepWatch;
  readonly #members: LiveMembers;
  readonly #links: ReplicationLinks<MapLink>;
  /**
   * The local writes since the last `update`, which normally pushes them to the neighbours. If the writes exceed
   * `PAGE_BYTES`, `update` announces only the new version vector, and each neighbour fetches the writes at its own
   * pace.
   */
  readonly #unsent = new Map<MapTable, { readonly from: number; readonly entries: MapEntry[] }>();
  #unsentBytes = 0;
  #announceAtMs = NEVER;
  #nextAtMs = NEVER;
  #pruneAtMs = 0;
  #pagesTaken = 0;
  #isAwaited = false;
  #startupClock: StartupClockCorrection | undefined;

  readonly frames: ServiceFrames<MapFrame> = {
    "map-heads": this.#handler((link, { id, heads }) => link.onOffer(id, heads)),
    "map-push": this.#handler((link, frame, now, lateMs) => {
      // If this frame seems to have been delayed, the ages of its entries may be wrong. In that case, fetch the entries
      // from the sender instead of applying them. The fetch's round trip reveals whether the frame was really delayed,
      // or whether the sender's clock was paused.
      const isLate = this.#convertWriteTimes(frame, lateMs, now) > CLOCK_SLACK_MS;
      if (isLate) link.onOffer(frame.id, frame.heads);
      else this.#onPush(link, frame, now);
    }),
    "map-fetch": this.#handler((link, frame) => link.onFetch(frame)),
    "map-next": this.#handler((link, _, now) => {
      this.#pagesTaken += 1;
      link.onPageTaken(now);
    }),
    "map-page": this.#handler((link, frame, now, lateMs) => {
      const askedAtMs = link.fetches.get(mapIdKey(frame.id))?.askedAtMs ?? now;
      this.#convertWriteTimes(frame, Math.min(lateMs, now - askedAtMs), now);
      const delta = link.onPage(frame, now);
      if (delta !== undefined) this.#onFetched(link, delta, now);
    }),
  };

  readonly facts: ServiceFacts;

  /** `wallMs` returns the wall-clock time with which writes are timestamped, in milliseconds since 2024. */
  constructor(context: ServiceContext, listener: MapsListener, wallMs: (now: number) => number) {
    const { limits, process } = context;
    this.#wallMs = wallMs;
    this.#context = context;
    this.#listener = listener;
    this.#members = new LiveMembers(context.membership);
    const onChange = (): void => listener.onProgress();
    this.#links = new ReplicationLinks(context, {
      open: (link, now) => this.#open(link, now),
      onChange,
    });
    this.facts = {
      ...this.#links.facts,
      "member-blocked": onChange,
      "member-dead": onChange,
      "clock-stepped": ({ byMs }, now) => this.#onClockStep(byMs, now),
    };
    const { maxMapBytes } = limits;
    this.store = new MapStore({ maxMapBytes, process, wallMs }, listener);
    const onDoubt = (beforeMs: number): void => {
      for (const table of this.store.expiring()) {
        table.unsureBeforeMs = beforeMs;
        this.#recheck(table);
      }
    };
    this.#sleep = new SleepWatch(
      { onDoubt, onSlept: (forMs, beforeMs) => this.store.onSlept(forMs, beforeMs) },
      limits.maxMembers,
    );
  }

  /** Merges the maps that were saved before the restart. Returns false if some of them exceed the size limit. */
  load(saved: readonly MapDelta[], now: number): boolean {
    const expiring = saved.filter(({ id }) => id.lifetimeMs > 0);
    if (expiring.length > 0) {
      this.#startupClock = new StartupClockCorrection(expiring, this.#wallMs(now), now);
      // Postpone pruning while the wall clock may still be corrected. A wrong clock can expire all keys of a map, and
      // pruning would then drop that map.
      this.#pruneAtMs = this.#startupClock.untilMs;
    }
    return this.#merge(saved, now);
  }

  /** Returns the other live members, each with its generation. */
  members(): ReadonlyMap<string, number> {
    this.#members.update();
    return this.#members.generations;
  }

  /**
   * Whether this peer has received all maps of its neighbours, or those with this `name`. It ignores neighbours whose
   * application thread is blocked. This may queue fetches, so the caller must call {@link update} afterwards.
   */
  isSupplied(now: number, name?: string): boolean {
    this.#isAwaited = true;
    this.#followMembers(now);
    const { neighbours } = this.#members;
    const links = [...this.#links.used.values()].filter(({ address }) => neighbours.has(address));
    if (links.length === 0) return this.#members.generations.size === 0;
    const lacking = links.filter((link) => !link.hasSupplied(now, name));
    return lacking.every(({ address }) => this.#context.blocked.has(address));
  }

  /**
   * Starts tracking whether the neighbours have received this peer's current map contents. It is called when this peer
   * begins to leave. The returned function reports `lacking`, the neighbours that still miss some of the contents, and
   * `progress`, a counter that grows whenever a neighbour receives a complete map or a transfer frame.
   */
  handOver(now: number): () => { lacking: string[]; progress: number } {
    const held = Array.from(
      this.store.tables.values(),
      (table) => [table, table.heads(now)] as const,
    );
    /** For each member, the index in `held` of the first map that the member has not yet confirmed receiving. */
    const reached = new Map<string, number>();
    // Limit how many map pages sent to neighbours count as progress of the hand-over. Otherwise pages with other
    // members' later writes could delay this peer's leave for ever.
    const maxPages =
      this.#pagesTaken + (this.#links.used.size + 1) * (this.store.byteLength / PAGE_BYTES);
    let count = 0;
    return () => {
      const members = this.members();
      // If no neighbours are known yet, wait for all members. When membership runs in a worker thread, the member list
      // arrives before the first list of neighbours.
      const { neighbours } = this.#members;
      const lacking = new Set(neighbours.size > 0 ? neighbours : members.keys());
      for (const link of this.#links.used.values()) {
        let index = reached.get(link.address) ?? 0;
        for (let map = held[index]; map && link.hasReached(...map); map = held[++index]) count += 1;
        reached.set(link.address, index);
        if (index === held.length) lacking.delete(link.address);
      }
      return { lacking: [...lacking], progress: count + Math.min(this.#pagesTaken, maxPages) };
    };
  }

  /**
   * Sets a key, or deletes it if `value` is undefined. The next call of {@link update} sends the change to the
   * neighbours. Throws `MAP_FULL` if the write exceeds a limit of the maps.
   */
  write(id: MapId, key: string, value: string | undefined, now: number): void {
    const entry = this.store.write(id, key, value, now);
    const table = this.store.get(id);
    if (entry === undefined || table === undefined) return;
    const unsent = this.#unsent.get(table) ?? { from: entry.seq - 1, entries: [] };
    this.#unsent.set(table, unsent);
    this.#unsentBytes += sizeOf(entry);
    if (this.#unsentBytes <= PAGE_BYTES) unsent.entries.push(entry);
  }

  nextAtMs(): number {
    return Math.min(this.#nextAtMs, this.#links.nextAtMs(), this.#sleep.nextAtMs);
  }

  onTimeout(): void {
    this.#links.onTimeout();
  }

  /**
   * Pushes local writes, announces version vectors, expires entries and starts fetches. It returns early, without even
   * reading the member list, if this peer has no maps, waits for none, and uses no link for maps.
   */
  update(now: number): void {
    this.#nextAtMs = NEVER;
    this.#sleep.update(now);
    if (this.store.tables.size === 0 && this.#links.used.size === 0 && !this.#isAwaited) return;
    this.#followMembers(now);
    this.#pushWrites(now);
    if (now >= this.#pruneAtMs) {
      this.#pruneAtMs = now + PRUNE_PERIOD_MS;
      this.#startupClock = undefined;
      this.store.prune(now);
      for (const link of this.#links.used.values()) link.prune();
    }
    if (now >= this.#announceAtMs) {
      this.#announceAtMs = NEVER;
      for (const link of this.#links.used.values()) link.announce();
    }
    this.#nextAtMs = Math.min(
      this.#announceAtMs,
      this.store.expire(now),
      this.#startupClock?.untilMs ?? NEVER,
    );
    const isBusy = (text: string): boolean => this.#links.isFetching(text, now);
    for (const link of this.#links.used.values()) {
      link.fetchMore(isBusy, now);
      if (link.pausedUntilMs > now) this.#nextAtMs = Math.min(this.#nextAtMs, link.pausedUntilMs);
    }
    this.#links.sendPages(now);
  }

  /**
   * Wraps the handler of a map frame. Before the handler runs, the wrapper activates map replication on the frame's
   * link, and uses the sender's clock reading in the frame to detect whether this machine has slept.
   */
  #handler(handle: (link: MapLink, frame: MapFrame, now: number, lateMs: number) => void) {
    return ({ linkId }: ReadyLink, frame: MapFrame, now: number): void => {
      const link = this.#links.use(linkId, now);
      if (link === undefined) return;
      this.#members.update();
      const { clockMs } = frame;
      const lateMs =
        clockMs === undefined ? 0 : this.#sleep.onClock(link.process, clockMs, !link.hasClock, now);
      link.hasClock ||= clockMs !== undefined;
      handle(link, frame, now, lateMs);
      this.#listener.onProgress();
    };
  }

  /**
   * Converts the write times of a frame's entries to our monotonic clock. `lateMs` is how long the frame seems to have
   * been delayed. Each entry's age is increased by up to that much, but not beyond the age that its wall-clock
   * timestamp implies. Returns the largest increase.
   */
  #convertWriteTimes({ entries }: MapFrame, lateMs: number, now: number): number {
    const wallMs = this.#wallMs(now);
    let mostMs = 0;
    for (const entry of entries) {
      if (entry.writtenAtMs === undefined) continue;
      const addedMs = Math.max(0, Math.min(lateMs, wallMs - entry.ms + entry.writtenAtMs));
      entry.writtenAtMs += now - addedMs;
      mostMs = Math.max(mostMs, addedMs);
    }
    return mostMs;
  }

  #send(linkId: number, frame: MapFrame, now: number): void {
    if (frame.id.lifetimeMs === 0) return this.#context.send(linkId, frame);
    const unsureBeforeMs = Math.max(
      this.store.get(frame.id)?.unsureBeforeMs ?? Number.NEGATIVE_INFINITY,
      this.#startupClock?.tooYoungBeforeMs ?? Number.NEGATIVE_INFINITY,
    );
    this.#context.send(linkId, { ...frame, clockMs: now, unsureBeforeMs });
  }

  #onClockStep(byMs: number, now: number): void {
    const tables = this.store.expiring();
    if (tables.length === 0) return;
    const redated = this.#startupClock?.onStep(byMs, tables, this.#wallMs(now), now) ?? [];
    // Treat the clock jump as a sign that the machine may have been suspended. The exception is a forward jump that
    // corrects a wrong clock after startup.
    if (redated.length === 0 || byMs < 0) this.#sleep.onJump(byMs, now);
    // The wall clock has jumped, so fetch the maps with expiring keys again. An entry that arrived without its age was
    // dated by the old clock, and may have been wrongly dropped as expired.
    for (const table of tables) {
      table.unsureBeforeMs ??= Number.NEGATIVE_INFINITY;
      this.#recheck(table);
    }
    if (redated.length > 0) this.#merge(redated, now);
  }

  #merge(saved: readonly MapDelta[], now: number): boolean {
    const refused = saved.filter((delta) => this.store.apply(delta, now) === undefined);
    // Fetch the maps with expiring keys again in full. The ages of the entries loaded from disk were computed from the
    // wall clock, which may be wrong.
    for (const table of this.store.expiring()) table.unsureBeforeMs = now;
    for (const link of this.#links.used.values()) this.#announceAll(link, now);
    this.#nextAtMs = now;
    return refused.length === 0;
  }

  #recheck(table: MapTable): void {
    if (table.unsureBeforeMs === undefined) return;
    for (const link of this.#links.used.values()) link.recheck(table);
  }

  #followMembers(now: number): void {
    this.#members.update();
    this.#links.follow(this.#members.neighbours, now);
  }

  #open(ready: ReadyLink, now: number): MapLink {
    const link = new MapLink(ready, {
      store: this.store,
      send: (frame, at) => this.#send(ready.linkId, frame, at),
      onRefused: ({ name }) => this.#context.reject("maps-full", name),
      onProgress: () => this.#listener.onProgress(),
    });
    this.#announceAll(link, now);
    return link;
  }

  #announceAll(link: MapLink, now: number): void {
    // The neighbour fetches the maps in this order, and a small map should not wait behind a large one.
    const tables = [...this.store.tables.values()].sort((a, b) => a.byteLength - b.byteLength);
    for (const table of tables) link.announceLater(table, table.heads(now));
    this.#announceAtMs = now;
  }

  #pushWrites(now: number): void {
    if (this.#unsent.size === 0) return;
    for (const [table, { from, entries }] of this.#unsent) {
      const heads = table.heads(now, [table.ownWriter]);
      const push: MapFrame = { type: "map-push", id: table.id, heads, entries, from };
      const isWhole = this.#unsentBytes <= PAGE_BYTES;
      this.#spread(table, push, () => isWhole, 0, now);
    }
    this.#unsent.clear();
    this.#unsentBytes = 0;
  }

  #onPush(source: MapLink, push: MapFrame, now: number): void {
    const [head] = push.heads;
    if (head === undefined) return;
    const seq = this.store.get(push.id)?.seqOf(head.writer) ?? 0;
    const follows = (push.from ?? 0) <= seq && head.seq > seq;
    const table = follows ? this.store.apply(push, now) : undefined;
    // Record the sender's version vector. If the push was not applied because we missed earlier writes, that vector is
    // ahead of ours, which triggers a fetch.
    source.onOffer(push.id, push.heads);
    if (table === undefined) return;
    this.#reportSlowWriter(push, now);
    const { generations, neighbours } = this.#members;
    const isMesh = generations.size <= neighbours.size;
    this.#spread(table, push, (link) => !isMesh && link !== source, LAZY_ANNOUNCE_MS, now);
  }

  /**
   * Reports a writer whose clock is behind. It checks only writes that were just pushed, because the age of an older
   * write omits the time for which its holders' machines slept.
   */
  #reportSlowWriter({ id, entries }: MapFrame, now: number): void {
    for (const { value, ms, writtenAtMs } of entries) {
      if (value === undefined || writtenAtMs === undefined) continue;
      const behindMs = this.#wallMs(now) - (now - writtenAtMs) - ms;
      if (behindMs > MAX_SKEW_MS) return this.#listener.onStampBehind(id, behindMs);
    }
  }

  #onFetched(source: MapLink, delta: Fetch, now: number): void {
    if (delta.heads.length === 0) return;
    const table = this.store.apply(delta, now);
    if (table === undefined) return source.refuse(delta.id, now);
    this.#startupClock?.onFetched(delta, table);
    if (delta.isWhole) table.unsureBeforeMs = undefined;
    // A fetched entry arrived without its age, so it was dated by our wall clock, and then dropped as expired. Fetch
    // the whole map again, because another neighbour may know the entry's true age.
    else if (
      delta.entries.some(
        ({ key, writtenAtMs }) => writtenAtMs === undefined && !table.entries.has(key),
      )
    ) {
      table.unsureBeforeMs ??= Number.NEGATIVE_INFINITY;
    }
    this.#recheck(table);
    this.#spread(table, { ...delta, type: "map-heads" }, () => false, 0, now);
  }

  /**
   * Sends `frame` on each link for which `isChosen` is true, unless its send buffer is full. On all other links, only
   * the frame's version vector is announced, within `delayMs`.
   */
  #spread(
    table: MapTable,
    frame: MapFrame,
    isChosen: (link: MapLink) => boolean,
    delayMs: number,
    now: number,
  ): void {
    for (const [linkId, link] of this.#links.used) {
      if (isChosen(link) && this.#context.hasRoom(linkId)) this.#send(linkId, frame, now);
      else {
        link.announceLater(table, frame.heads);
        this.#announceAtMs = Math.min(this.#announceAtMs, now + delayMs);
      }
    }
  }
}
