// Manages the links over which a service replicates its data. It tracks which links are in use and what is being
// fetched over each link. It also paces the pages (batches of entries) that we send in answer to the other end's
// fetches.

import type { ReadyLink } from "../../membership/core/links/link-details.js";
import type { ServiceContext, ServiceFacts } from "./service.js";
import { TransferWindow } from "./transfer-window.js";

/**
 * How many bytes of replicated data are sent on a link in one event-loop iteration. More data follows when the link has
 * flushed these bytes, so the network sets the pace and live traffic is interleaved.
 */
const WINDOW_BYTES = 128 * 1_024;
const TURN_MS = 1;
/** If a link with a pending fetch delivers no data for this long, the same data may be fetched over another link. */
const SILENCE_MS = 1_000;
const NEVER = Number.POSITIVE_INFINITY;

/**
 * A link over which a service replicates its data, with the fetches in flight on it. Fetches need no retries, because
 * each fetch is either answered or its link ends.
 */
export class ReplicationLink<Fetch = unknown> {
  readonly linkId: number;
  readonly address: string;
  readonly window = new TransferWindow<number>(WINDOW_BYTES);
  /** Our fetches in flight, oldest first. */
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

  /**
   * Called when the other end acknowledges a page (a batch of replicated entries). Sends one more page even if the send
   * window is full, so that a transfer also advances over a link whose send queue is never empty.
   */
  onPageTaken(now: number): void {
    this.window.startNext(now);
  }
}

/** The callbacks that `ReplicationLinks` needs from its service. */
export interface LinksOwner<Link> {
  /**
   * Starts replicating over a link. The service begins by sending the latest version numbers of all its data, so that
   * the other end detects any change that was lost with an earlier link.
   */
  open(link: ReadyLink, now: number): Link;
  /** Called when a link has opened or closed, or the neighbours have changed. */
  onChange(): void;
}

/** The links used for replication: links to neighbours, and links on which the other end has started replicating. */
export class ReplicationLinks<Link extends ReplicationLink> {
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

  /** Whether this key is being fetched over a link that has not gone silent. */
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

  /**
   * Returns when the next timer is needed: either to send more replicated data, or because a fetch will by then have
   * received no data for too long.
   */
  nextAtMs(): number {
    let atMs = NEVER;
    for (const { linkId, window, fetches, silentAtMs } of this.used.values()) {
      if (window.hasWaiting && this.#context.hasRoom(linkId)) return this.#filledAtMs + TURN_MS;
      if (fetches.size > 0 && silentAtMs > this.#filledAtMs) atMs = Math.min(atMs, silentAtMs);
    }
    return atMs;
  }

  /** Resets the send windows, because a new event-loop iteration has begun. */
  onTimeout(): void {
    for (const { window } of this.used.values()) window.release();
  }
}
