// Replication of maps over one link: what the other end holds, what it has not been told, and the transfers in
// both directions. Fetches are answered in their order, and after the announcements that were due.

import type { ReadyLink } from "../../membership/core/links/link-details.js";
import { ReplicaLink } from "../../mesh/core/replica-links.js";
import {
  MAX_HEADS,
  type MapDelta,
  type MapEntry,
  type MapFrame,
  type MapHead,
  type MapId,
  pagesOf,
  sizeOf,
  textOf,
} from "./map-frames.js";
import type { MapStore } from "./map-store.js";
import { HEAD_BYTES, type MapTable, TABLE_BYTES } from "./map-table.js";

/** The pause after a transfer that did not fit. */
const REFUSED_MS = 60_000;
/** The announced heads that are remembered for one link. */
const MAX_OFFERED_BYTES = 64 * 1_024 * 1_024;
/** Unanswered fetches on one link, by {@link bytesOf}: as we send them, and as we accept them. */
const MAX_ASKED_BYTES = 1_024 * 1_024;
const MAX_UNANSWERED_BYTES = 4 * MAX_ASKED_BYTES;
/** Any map would do: the answer to its fetch shows that the other end has announced all that it holds. */
const MARKER: MapId = { name: "gossip/marker", lifetimeMs: 0 };

/** What a link needs from its peer. */
export interface MapLinkContext {
  readonly store: MapStore;
  send(frame: MapFrame, now: number): void;
  onRefused(id: MapId): void;
  onProgress(): void;
}

interface Offer {
  readonly id: MapId;
  /** By writer. */
  readonly seqs: Map<number, number>;
  /** Release 0.2.0 drops a transfer of many pages for the next fetch. None follows this map's until it has ended. */
  wasDropped?: boolean;
}

/** A fetch, and as much of its answer as has arrived. */
export interface Fetch extends MapDelta {
  /** Whether an unsure table has asked for everything. */
  readonly isWhole: boolean;
  readonly askedAtMs: number;
  readonly offer: Offer;
  readonly askedBytes: number;
  readonly heads: MapHead[];
  readonly entries: MapEntry[];
  byteLength: number;
}

/** One link in use. */
export class MapLink extends ReplicaLink<Fetch> {
  pausedUntilMs = Number.NEGATIVE_INFINITY;
  /** The process at the other end, and whether it has told its clock on this link. */
  readonly process: number;
  hasClock = false;
  readonly #context: MapLinkContext;
  /** The heads that the other end has announced, by map. */
  readonly #offers = new Map<string, Offer>();
  #offeredBytes = 0;
  /** The offers that may be ahead of our tables. */
  readonly #unchecked = new Set<Offer>();
  readonly #marker: Offer = { id: MARKER, seqs: new Map() };
  /** What {@link hasSupplied} waits for: first the marker, and then the offers that came before its answer. */
  #owed: Set<Offer> | undefined;
  #lastFetch: Fetch | undefined;
  #askedBytes = 0;
  #unansweredBytes = 0;
  /** The writers whose heads the other end has not been told, and those of these tables that are not queued yet. */
  readonly #unannounced = new Map<MapTable, Set<number>>();
  #unqueued: MapTable[] = [];

  constructor(link: ReadyLink, context: MapLinkContext) {
    super(link);
    this.process = link.process;
    this.#context = context;
  }

  /** Whether this peer has all maps that the other end held at the first call, as far as they fit. */
  hasSupplied(now: number): boolean {
    if (this.#owed === undefined) {
      this.#owed = new Set([this.#marker]);
      this.#unchecked.add(this.#marker);
    }
    return this.#owed.size === 0 || now < this.pausedUntilMs;
  }

  /** Whether the other end has announced these heads, as far as they still have entries. */
  hasReached(table: MapTable, heads: readonly MapHead[]): boolean {
    const seqs = this.#offers.get(table.text)?.seqs;
    return heads.every(
      ({ writer, seq }) => (seqs?.get(writer) ?? 0) >= seq || !table.hasEntriesOf(writer),
    );
  }

  onOffer(id: MapId, heads: readonly MapHead[]): void {
    const known = this.#offers.get(textOf(id));
    const offer = known ?? { id, seqs: new Map<number, number>() };
    if (this.#offeredBytes > MAX_OFFERED_BYTES) return this.#context.onRefused(id);
    const countBefore = offer.seqs.size;
    for (const { writer, seq } of heads) offer.seqs.set(writer, seq);
    this.#offeredBytes += HEAD_BYTES * (offer.seqs.size - countBefore) + (known ? 0 : TABLE_BYTES);
    this.#offers.set(textOf(id), offer);
    const table = this.#context.store.get(id);
    const isAhead = heads.some(({ writer, seq }) => seq > (table?.seqOf(writer) ?? 0));
    if (isAhead || table?.unsureBeforeMs !== undefined) this.#unchecked.add(offer);
  }

  /** The table has become unsure. */
  recheck({ text }: MapTable): void {
    const offer = this.#offers.get(text);
    if (offer !== undefined) this.#unchecked.add(offer);
  }

  /** Fetches the maps of which the other end has more, unless `isBusy` says that a link does already. */
  fetchMore(isBusy: (text: string) => boolean, now: number): void {
    for (const offer of now < this.pausedUntilMs ? [] : this.#unchecked) {
      const isHeldBack = this.#lastFetch?.offer.wasDropped === true;
      if (isHeldBack || this.#askedBytes >= MAX_ASKED_BYTES) return;
      const { id, seqs } = offer;
      const text = textOf(id);
      if (this.fetches.has(text) || (offer !== this.#marker && isBusy(text))) continue;
      this.#unchecked.delete(offer);
      const table = this.#context.store.get(id);
      const isAhead = [...seqs].some(([writer, seq]) => seq > (table?.seqOf(writer) ?? 0));
      const isWhole = table?.unsureBeforeMs !== undefined;
      if (!isAhead && !isWhole && offer !== this.#marker) {
        if (this.#owed?.delete(offer)) this.#context.onProgress();
        continue;
      }
      // Leaving out a head is safe: its entries are sent again.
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

  /** Returns the whole delta with its last page. */
  onPage(page: MapFrame, now: number): Fetch | undefined {
    const { id, heads, entries } = page;
    const fetch = this.fetches.get(textOf(id));
    if (fetch === undefined) return undefined;
    this.onAnswered(now);
    for (const earlier of this.fetches.values()) {
      if (earlier === fetch) break;
      earlier.offer.wasDropped = true;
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
      this.#owed = new Set([...this.#unchecked, ...fetched]);
    } else this.#owed?.delete(fetch.offer);
    return fetch;
  }

  /** Gives up a transfer that does not fit, and tries again later. */
  refuse(id: MapId, now: number): void {
    const offer = this.#offers.get(textOf(id));
    if (offer !== undefined) this.#unchecked.add(offer);
    this.pausedUntilMs = now + REFUSED_MS;
    this.#context.onRefused(id);
  }

  /** Queues a transfer. It carries the state at the moment of its first page. */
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

  /** Forgets the offers for heads that the store has forgotten. */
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
    this.fetches.delete(textOf(id));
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

/** The size that a frame counts as. */
function bytesOf({ heads, entries }: Omit<MapDelta, "id">): number {
  return entries.reduce(
    (sum, entry) => sum + sizeOf(entry),
    TABLE_BYTES + HEAD_BYTES * heads.length,
  );
}
