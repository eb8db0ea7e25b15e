// Replicates maps over one link. Each side announces the version vectors of its maps (called heads), and fetches the
// entries that it lacks. Fetch requests are answered in order. A peer sends its pending announcements before it answers
// a request.

import type { ReadyLink } from "../../membership/core/links/link-details.js";
import { ReplicationLink } from "../../mesh/core/replication-links.js";
import {
  MAX_HEADS,
  type MapDelta,
  type MapEntry,
  type MapFrame,
  type MapHead,
  type MapId,
  mapIdKey,
  pagesOf,
  sizeOf,
} from "./map-frames.js";
import type { MapStore } from "./map-store.js";
import { HEAD_BYTES, type MapTable, TABLE_BYTES } from "./map-table.js";

/**
 * How long this peer stops fetching maps over a link after refusing a transfer that exceeded the total size limit for
 * maps.
 */
const REFUSED_MS = 60_000;
/** The memory limit for the version vectors that the remote peer has announced on one link. */
const MAX_OFFERED_BYTES = 64 * 1_024 * 1_024;
/**
 * The limits on the total size of unanswered fetch requests on one link, measured by {@link bytesOf}. `MAX_ASKED_BYTES`
 * limits the requests that we send, and `MAX_UNANSWERED_BYTES` the requests that we accept.
 */
const MAX_ASKED_BYTES = 1_024 * 1_024;
const MAX_UNANSWERED_BYTES = 4 * MAX_ASKED_BYTES;
/**
 * The id of a dummy map that is fetched as a barrier. The remote peer answers a fetch only after it has sent its
 * pending announcements. The answer for this map therefore proves that the remote peer has announced all its maps.
 */
const MARKER: MapId = { name: "gossip/marker", lifetimeMs: 0 };

/**
 * The peer's map storage, and the callbacks through which map replication on one link sends frames and reports events.
 */
export interface MapLinkContext {
  readonly store: MapStore;
  send(frame: MapFrame, now: number): void;
  onRefused(id: MapId): void;
  onProgress(): void;
}

interface Offer {
  readonly id: MapId;
  /** The version vector that the remote peer announced for this map: the latest sequence number of each writer. */
  readonly seqs: Map<number, number>;
}

/** A pending fetch, with the part of its answer that has arrived so far. */
export interface Fetch extends MapDelta {
  /**
   * Whether the fetch requests the complete map, and not only newer writes. This is needed when the local copy may lack
   * entries, or may have the wrong age for some entries.
   */
  readonly isWhole: boolean;
  readonly askedAtMs: number;
  readonly offer: Offer;
  readonly askedBytes: number;
  readonly heads: MapHead[];
  readonly entries: MapEntry[];
  byteLength: number;
}

/** The state of map replication on one link. */
export class MapLink extends ReplicationLink<Fetch> {
  pausedUntilMs = Number.NEGATIVE_INFINITY;
  /**
   * `process` is the id of the remote peer's process. `hasClock`, below, is true once that process has sent its clock
   * reading on this link.
   */
  readonly process: number;
  hasClock = false;
  readonly #context: MapLinkContext;
  /** The version vector that the remote peer has announced for each map (an offer), keyed by `mapIdKey`. */
  readonly #offers = new Map<string, Offer>();
  #offeredBytes = 0;
  /**
   * The remote peer's announced version vectors that may include writes that we lack. Each still has to be compared
   * with the local map, and fetched if it is ahead.
   */
  readonly #unchecked = new Set<Offer>();
  readonly #marker: Offer = { id: MARKER, seqs: new Map() };
  /**
   * The remote peer's maps that must still be fetched before {@link hasSupplied} returns true.
   *
   * At first the set holds only a dummy map, `MARKER`. The answer to its fetch proves that the remote peer has
   * announced all its maps. The set then becomes the announced maps that are not yet compared or are still being
   * fetched.
   */
  #awaitedOffers: Set<Offer> | undefined;
  /** Whether any answer to a fetch has begun to arrive. The remote peer has then announced all its maps. */
  #hasAnswered = false;
  #lastFetch: Fetch | undefined;
  #askedBytes = 0;
  #unansweredBytes = 0;
  /**
   * For each map, the writers whose latest sequence numbers have yet to be announced to the remote peer. `#unqueued`
   * lists the maps whose announcement has not been queued for sending yet.
   */
  readonly #unannounced = new Map<MapTable, Set<number>>();
  #unqueued: MapTable[] = [];

  constructor(link: ReadyLink, context: MapLinkContext) {
    super(link);
    this.process = link.process;
    this.#context = context;
  }

  /**
   * Whether this peer has received all maps that the remote peer had when this method was first called. Also returns
   * true while fetching is paused because the size limit for maps was exceeded. With a `name`, only the maps of
   * that name must have been fetched.
   */
  hasSupplied(now: number, name?: string): boolean {
    if (this.#awaitedOffers === undefined) {
      this.#awaitedOffers = new Set([this.#marker]);
      this.#unchecked.add(this.#marker);
    }
    if (this.#awaitedOffers.size === 0 || now < this.pausedUntilMs) return true;
    if (name === undefined || !this.#hasAnswered) return false;
    return ![...this.#unchecked, ...this.fetches.values()].some(({ id }) => id.name === name);
  }

  /**
   * Whether the remote peer has announced that it has all the writes to this map that the version vector `heads`
   * describes. Writers that have no entries left in the map are ignored.
   */
  hasReached(table: MapTable, heads: readonly MapHead[]): boolean {
    const seqs = this.#offers.get(table.text)?.seqs;
    return heads.every(
      ({ writer, seq }) => (seqs?.get(writer) ?? 0) >= seq || !table.hasEntriesOf(writer),
    );
  }

  onOffer(id: MapId, heads: readonly MapHead[]): void {
    const known = this.#offers.get(mapIdKey(id));
    const offer = known ?? { id, seqs: new Map<number, number>() };
    if (this.#offeredBytes > MAX_OFFERED_BYTES) return this.#context.onRefused(id);
    const countBefore = offer.seqs.size;
    for (const { writer, seq } of heads) offer.seqs.set(writer, seq);
    this.#offeredBytes += HEAD_BYTES * (offer.seqs.size - countBefore) + (known ? 0 : TABLE_BYTES);
    this.#offers.set(mapIdKey(id), offer);
    const table = this.#context.store.get(id);
    const isAhead = heads.some(({ writer, seq }) => seq > (table?.seqOf(writer) ?? 0));
    if (isAhead || table?.unsureBeforeMs !== undefined) this.#unchecked.add(offer);
  }

  /**
   * Marks a map to be compared again with the remote peer's announced version, on the next call of `fetchMore`. Call it
   * when the local copy may lack entries, or may have the wrong age for some entries.
   */
  recheck({ text }: MapTable): void {
    const offer = this.#offers.get(text);
    if (offer !== undefined) this.#unchecked.add(offer);
  }

  /**
   * Fetches each map for which the remote peer has announced writes that we lack. A map is skipped if `isBusy` reports
   * that another link is already fetching it.
   */
  fetchMore(isBusy: (text: string) => boolean, now: number): void {
    for (const offer of now < this.pausedUntilMs ? [] : this.#unchecked) {
      if (this.#askedBytes >= MAX_ASKED_BYTES) return;
      const { id, seqs } = offer;
      const text = mapIdKey(id);
      if (this.fetches.has(text) || (offer !== this.#marker && isBusy(text))) continue;
      this.#unchecked.delete(offer);
      const table = this.#context.store.get(id);
      const isAhead = [...seqs].some(([writer, seq]) => seq > (table?.seqOf(writer) ?? 0));
      const isWhole = table?.unsureBeforeMs !== undefined;
      if (!isAhead && !isWhole && offer !== this.#marker) {
        if (this.#awaitedOffers?.delete(offer)) this.#context.onProgress();
        continue;
      }
      // Send at most `MAX_HEADS` elements of our version vector. Omitting a writer is safe: the remote peer then
      // resends all of that writer's entries.
      const heads = table?.heads(now).slice(0, isWhole ? 0 : MAX_HEADS) ?? [];
      const askedBytes = bytesOf({ heads, entries: [] });
      this.#askedBytes += askedBytes;
      this.#lastFetch = {
        id,
        offer,
        isWhole,
        askedAtMs: now,
        askedBytes,
        heads: [],
        entries: [],
        byteLength: 0,
      };
      this.addFetch(text, this.#lastFetch, now);
      this.#context.send({ type: "map-fetch", id, heads, entries: [] }, now);
    }
  }

  /**
   * Adds one frame of a multi-frame answer to its pending fetch. Returns the fetch with all its entries when the last
   * frame has arrived, and otherwise undefined.
   */
  onPage(page: MapFrame, now: number): Fetch | undefined {
    const { id, heads, entries } = page;
    const fetch = this.fetches.get(mapIdKey(id));
    if (fetch === undefined) return undefined;
    this.onAnswered(now);
    this.#hasAnswered = true;
    for (const earlier of this.fetches.values()) {
      if (earlier === fetch) break;
      this.#unchecked.add(earlier.offer);
      this.#endFetch(earlier);
    }
    for (const head of heads) fetch.heads.push(head);
    for (const entry of entries) fetch.entries.push(entry);
    fetch.byteLength += bytesOf(page);
    const isTooLarge = fetch.byteLength > this.#context.store.maxBytes;
    if (page.hasMore === true && !isTooLarge)
      return void this.#context.send({ type: "map-next", id, heads: [], entries: [] }, now);
    this.#endFetch(fetch);
    if (isTooLarge) return void this.refuse(id, now);
    if (fetch.offer === this.#marker) {
      const fetched = Array.from(this.fetches.values(), ({ offer }) => offer);
      this.#awaitedOffers = new Set([...this.#unchecked, ...fetched]);
    } else this.#awaitedOffers?.delete(fetch.offer);
    return fetch;
  }

  /**
   * Abandons the transfer of a map that would exceed the size limit for all maps, and pauses fetching on this link for
   * `REFUSED_MS` before it retries.
   */
  refuse(id: MapId, now: number): void {
    const offer = this.#offers.get(mapIdKey(id));
    if (offer !== undefined) this.#unchecked.add(offer);
    this.pausedUntilMs = now + REFUSED_MS;
    this.#context.onRefused(id);
  }

  /**
   * Queues the answer to the remote peer's fetch request. The answer contains the map's state at the time that its
   * first frame is sent.
   */
  onFetch(fetch: MapFrame): void {
    const { id, heads } = fetch;
    const { store, onRefused } = this.#context;
    if (this.#unansweredBytes > MAX_UNANSWERED_BYTES) return onRefused(id);
    this.#unansweredBytes += bytesOf(fetch);
    this.announce();
    this.window.begin((now) => {
      this.#unansweredBytes -= bytesOf(fetch);
      const delta = store.get(id)?.since(heads, now) ?? { id, heads: [], entries: [] };
      return this.#sendPage(pagesOf(delta), now);
    });
  }

  announceLater(table: MapTable, heads: readonly MapHead[]): void {
    const writers = this.#unannounced.get(table) ?? new Set();
    if (!this.#unannounced.has(table)) this.#unqueued.push(table);
    for (const { writer } of heads) writers.add(writer);
    this.#unannounced.set(table, writers);
  }

  announce(): void {
    for (const table of this.#unqueued) this.window.begin((now) => this.#sendHeads(table, now));
    this.#unqueued = [];
  }

  /** Forgets what the remote peer has announced about writers and maps that this peer has already pruned. */
  prune(): void {
    for (const [text, offer] of this.#offers) {
      if (this.#unchecked.has(offer) || this.fetches.has(text)) continue;
      const table = this.#context.store.tables.get(text);
      for (const writer of offer.seqs.keys()) {
        if (!table?.seqOf(writer) && offer.seqs.delete(writer)) this.#offeredBytes -= HEAD_BYTES;
      }
      if (offer.seqs.size === 0 && this.#offers.delete(text)) this.#offeredBytes -= TABLE_BYTES;
    }
  }

  #endFetch({ id, askedBytes }: Fetch): void {
    this.fetches.delete(mapIdKey(id));
    this.#askedBytes -= askedBytes;
    if (this.fetches.size === 0) this.#lastFetch = undefined;
  }

  #sendPage(pages: Iterator<MapFrame, undefined>, now: number): number {
    const page = pages.next().value;
    if (page === undefined) return 0;
    if (page.hasMore === true) this.window.proceed((at) => this.#sendPage(pages, at));
    this.#context.send(page, now);
    return bytesOf(page);
  }

  #sendHeads(table: MapTable, now: number): number {
    const heads = table.heads(now, this.#unannounced.get(table));
    const delta = { id: table.id, heads, entries: [] };
    this.#unannounced.delete(table);
    for (const page of heads.length === 0 ? [] : pagesOf(delta)) {
      this.#context.send({ ...page, type: "map-heads", hasMore: false }, now);
    }
    return bytesOf(delta);
  }
}

/** Returns a frame's approximate size in bytes, as counted for flow control and size limits. */
function bytesOf({ heads, entries }: Omit<MapDelta, "id">): number {
  return entries.reduce(
    (sum, entry) => sum + sizeOf(entry),
    TABLE_BYTES + HEAD_BYTES * heads.length,
  );
}
