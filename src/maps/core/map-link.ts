// Replication of maps over one link: what the other end holds, what it has not been told, and one transfer in
// each direction.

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

/** The wait for a page, after which another link may fetch the same map. */
const FETCH_TIMEOUT_MS = 1_000;
/** The pause after a transfer that did not fit. */
const REFUSED_MS = 60_000;
/** The announced heads that are remembered for one link, and the heads sent in one step. */
const MAX_OFFERED_BYTES = 64 * 1_024 * 1_024;
const MAX_ANNOUNCED_BYTES = 2 * 1_024 * 1_024;

/** What a link needs from its peer. */
export interface MapLinkContext {
  readonly store: MapStore;
  send(frame: MapFrame): void;
  onRefused(id: MapId): void;
}

interface Offer {
  readonly id: MapId;
  /** By writer. */
  readonly seqs: Map<number, number>;
}

interface Fetch extends MapDelta {
  readonly heads: MapHead[];
  readonly entries: MapEntry[];
  byteLength: number;
  deadlineMs: number;
}

/** One link in use. */
export class MapLink {
  readonly address: string;
  /** Our fetch under way. */
  fetch: Fetch | undefined;
  pausedUntilMs = Number.NEGATIVE_INFINITY;
  readonly #context: MapLinkContext;
  /** The heads that the other end has announced, by map. */
  readonly #offers = new Map<string, Offer>();
  #offeredBytes = 0;
  /** The offers that may be ahead of our tables. */
  readonly #unchecked = new Set<Offer>();
  /** The writers whose heads the other end has not been told. */
  readonly #unannounced = new Map<MapTable, Set<number>>();
  #pages: Iterator<MapFrame, undefined> | undefined;

  constructor(address: string, context: MapLinkContext) {
    this.address = address;
    this.#context = context;
  }

  get hasUnannounced(): boolean {
    return this.#unannounced.size > 0;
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
    if (this.#isAhead(id, heads)) this.#unchecked.add(offer);
  }

  /** Fetches the next map of which the other end has more, unless `isBusy` says that another link does. */
  fetchNext(isBusy: (id: MapId) => boolean, now: number): void {
    if (this.fetch !== undefined || now < this.pausedUntilMs) return;
    for (const offer of this.#unchecked) {
      const { id, seqs } = offer;
      if (isBusy(id)) continue;
      this.#unchecked.delete(offer);
      const table = this.#context.store.get(id);
      if (![...seqs].some(([writer, seq]) => seq > (table?.seqOf(writer) ?? 0))) continue;
      const deadlineMs = now + FETCH_TIMEOUT_MS;
      this.fetch = { id, heads: [], entries: [], byteLength: 0, deadlineMs };
      // Leaving out a head is safe: its entries are sent again.
      const heads = table?.heads(now).slice(0, MAX_HEADS) ?? [];
      return this.#context.send({ type: "map-fetch", id, heads, entries: [] });
    }
  }

  /** Returns the whole delta with its last page. */
  onPage({ id, heads, entries, hasMore }: MapFrame, now: number): MapDelta | undefined {
    const { fetch } = this;
    if (fetch === undefined || textOf(fetch.id) !== textOf(id)) return undefined;
    for (const head of heads) fetch.heads.push(head);
    fetch.byteLength += HEAD_BYTES * heads.length;
    for (const entry of entries) {
      fetch.entries.push(entry);
      fetch.byteLength += sizeOf(entry);
    }
    if (fetch.byteLength > this.#context.store.maxBytes) this.refuse(id, now);
    else if (hasMore === true) {
      fetch.deadlineMs = now + FETCH_TIMEOUT_MS;
      this.#context.send({ type: "map-next", id, heads: [], entries: [] });
    } else {
      this.fetch = undefined;
      return fetch;
    }
    return undefined;
  }

  /** Gives up a transfer that does not fit, and tries again later. */
  refuse(id: MapId, now: number): void {
    const offer = this.#offers.get(textOf(id));
    if (offer !== undefined) this.#unchecked.add(offer);
    this.fetch = undefined;
    this.pausedUntilMs = now + REFUSED_MS;
    this.#context.onRefused(id);
  }

  /** Begins a transfer of the state at this moment. Two pages travel at once, so that both ends work in parallel. */
  onFetch({ id, heads }: MapFrame, now: number): void {
    const delta = this.#context.store.get(id)?.since(heads, now);
    this.#pages = pagesOf(delta ?? { id, heads: [], entries: [] });
    this.sendPage();
    this.sendPage();
  }

  sendPage(): void {
    const page = this.#pages?.next().value;
    if (page?.hasMore !== true) this.#pages = undefined;
    if (page !== undefined) this.#context.send(page);
  }

  announceLater(table: MapTable, heads: readonly MapHead[]): void {
    const writers = this.#unannounced.get(table) ?? new Set();
    for (const { writer } of heads) writers.add(writer);
    this.#unannounced.set(table, writers);
  }

  announce(now: number): void {
    let bytes = 0;
    for (const [table, writers] of this.#unannounced) {
      if (bytes > MAX_ANNOUNCED_BYTES) return;
      this.#unannounced.delete(table);
      const heads = table.heads(now, writers);
      bytes += TABLE_BYTES + HEAD_BYTES * heads.length;
      for (const page of heads.length === 0 ? [] : pagesOf({ id: table.id, heads, entries: [] })) {
        this.#context.send({ ...page, type: "map-heads", hasMore: false });
      }
    }
  }

  /** Forgets the offers for heads that the store has forgotten. */
  prune(): void {
    for (const [text, offer] of this.#offers) {
      if (this.#unchecked.has(offer) || this.fetch !== undefined) continue;
      const table = this.#context.store.tables.get(text);
      for (const writer of offer.seqs.keys()) {
        if (!table?.seqOf(writer) && offer.seqs.delete(writer)) this.#offeredBytes -= HEAD_BYTES;
      }
      if (offer.seqs.size === 0 && this.#offers.delete(text)) this.#offeredBytes -= TABLE_BYTES;
    }
  }

  #isAhead(id: MapId, heads: readonly MapHead[]): boolean {
    const table = this.#context.store.get(id);
    return heads.some(({ writer, seq }) => seq > (table?.seqOf(writer) ?? 0));
  }
}
