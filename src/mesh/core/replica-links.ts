// The links over which a service keeps its copies up to date: which are in use, what is being fetched over each,
// and the pace of the pages that answer the other end's fetches.

import type { ReadyLink } from "../../membership/core/links/link-details.js";
import type { ServiceContext, ServiceFacts } from "./service.js";
import { TransferWindow } from "./transfer-window.js";

/**
 * The pages that a link gets in one turn of the event loop. More follow once it has taken them, so the network sets
 * the pace, and live traffic goes in between.
 */
const WINDOW_BYTES = 128 * 1_024;
const TURN_MS = 1;
/** After this long without a page, other links may fetch the same. */
const SILENCE_MS = 1_000;
const NEVER = Number.POSITIVE_INFINITY;

/** One link in use. A fetch needs no retry: it is answered, or the link ends. */
export class ReplicaLink<Fetch = unknown> {
  readonly linkId: number;
  readonly address: string;
  readonly window = new TransferWindow<number>(WINDOW_BYTES);
  /** Our fetches under way, oldest first. */
  readonly fetches = new Map<string, Fetch>();
  silentAtMs = NEVER;

  constructor({ linkId, address }: ReadyLink) {
    this.linkId = linkId;
    this.address = address;
  }

  addFetch(key: string, fetch: Fetch, now: number): void {
    if (this.fetches.size === 0) this.onAnswered(now);
    this.fetches.set(key, fetch);
  }

  onAnswered(now: number): void {
    this.silentAtMs = now + SILENCE_MS;
  }

  /** Each acknowledged page lets another go, so a transfer also advances over a link that is never empty. */
  onPageTaken(now: number): void {
    this.window.startNext(now);
  }
}

/** What the links need from their service. */
export interface LinksOwner<Link> {
  /** Begins with all heads, so that a change that was lost with an earlier link is noticed. */
  open(link: ReadyLink, now: number): Link;
  /** A link has begun or ended, or the neighbours have changed. */
  onChange(): void;
}

/** The links in use: those to neighbours, and those on which the other end has spoken first. */
export class ReplicaLinks<Link extends ReplicaLink> {
  readonly used = new Map<number, Link>();
  readonly #context: Pick<ServiceContext, "hasRoom">;
  readonly #owner: LinksOwner<Link>;
  readonly #unused = new Map<number, ReadyLink>();
  #neighbours: ReadonlySet<string> | undefined;
  #filledAtMs = 0;

  readonly facts: ServiceFacts = {
    "link-ready": ({ link }) => {
      this.#unused.set(link.linkId, link);
      this.#neighbours = undefined;
      this.#owner.onChange();
    },
    "link-room": ({ link }) => this.used.get(link.linkId)?.window.release(),
    "link-over": ({ link }) => {
      this.#unused.delete(link.linkId);
      this.used.delete(link.linkId);
      this.#owner.onChange();
    },
  };

  constructor(context: Pick<ServiceContext, "hasRoom">, owner: LinksOwner<Link>) {
    this.#context = context;
    this.#owner = owner;
  }

  use(linkId: number, now: number): Link | undefined {
    const link = this.#unused.get(linkId);
    if (link !== undefined) this.used.set(linkId, this.#owner.open(link, now));
    this.#unused.delete(linkId);
    return this.used.get(linkId);
  }

  follow(neighbours: ReadonlySet<string>, now: number): void {
    if (neighbours === this.#neighbours) return;
    this.#neighbours = neighbours;
    for (const [linkId, { address }] of this.#unused) {
      if (neighbours.has(address)) this.use(linkId, now);
    }
    this.#owner.onChange();
  }

  /** Whether a link that is not silent fetches this. */
  isFetching(key: string, now: number): boolean {
    for (const { fetches, silentAtMs } of this.used.values()) {
      if (silentAtMs > now && fetches.has(key)) return true;
    }
    return false;
  }

  sendPages(now: number): void {
    this.#filledAtMs = now;
    for (const { linkId, window } of this.used.values()) {
      if (window.hasWaiting && this.#context.hasRoom(linkId)) window.startWaiting(now);
    }
  }

  /** When more pages may be sent, or a link falls silent. */
  nextAtMs(): number {
    let atMs = NEVER;
    for (const { linkId, window, fetches, silentAtMs } of this.used.values()) {
      if (window.hasWaiting && this.#context.hasRoom(linkId)) return this.#filledAtMs + TURN_MS;
      if (fetches.size > 0 && silentAtMs > this.#filledAtMs) atMs = Math.min(atMs, silentAtMs);
    }
    return atMs;
  }

  /** A new turn has begun. */
  onTimeout(): void {
    for (const { window } of this.used.values()) window.release();
  }
}
